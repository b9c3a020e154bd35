// Reads of compacted revisions from a real history on disk.
#include "kvctl/history/old_state.h"

#include <gmock/gmock.h>

#include <kvbus/backup.h>

#include "base/random.h"
#include "base/text.h"
#include "kvctl/change_history.h"
#include "kvctl/range_pages.h"
#include "kvctl/served_nodes.h"
#include "kvctl/undo/past.h"
#include "machine/past_ttl.h"
#include "storage/history/history_thread.h"
#include "storage/support.h"

namespace kvbus::kvctl {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class OldStates : public testing::Test {
  protected:
    static std::string text_of(const KeyValue& record) {
        return record.key + "=" + record.value + "@" + std::to_string(record.mod_revision.value);
    }
    static std::string text_of(const Result<GetResult>& got) {
        if (!got) return got.error().message;
        return joined_by(got->kvs, " ", [](const KeyValue& record) { return text_of(record); }) + " of " +
               std::to_string(got->count) + (got->more ? " and more" : "");
    }
    // Each read has a source of its own, as each command has.
    std::string get(const std::string& key, const GetOptions& options) {
        HistorySource source(nodes.globals, *nodes.client);
        return text_of(get_at(source, key, options));
    }
    std::vector<std::string> replaced(const KeyFilter& filter, Revision at, Revision until) {
        HistorySource source(nodes.globals, *nodes.client);
        std::vector<std::string> records;
        EXPECT_TRUE(visit_replaced(source, filter, at, until,
                                   [&](KeyValue&& record) { records.push_back(text_of(record)); }));
        std::ranges::sort(records);
        return records;
    }
    std::string changes(HistoryRange range) {
        HistorySource source(nodes.globals, *nodes.client);
        range.patience = history_timeout;
        std::string text;
        const Result<void> read = read_history(source, range, [&](const std::vector<WatchEvent>& events) {
            for (const WatchEvent& event : events)
                text += text_of(event.kv) + (event.previous ? "<" + text_of(*event.previous) : "") + " ";
            return true;
        });
        return read ? text : read.error().message;
    }

    std::unique_ptr<Past> past_of_new_backup() {
        const std::string path = dir.path() / "backup.kvb";
        nodes.let_clock_run();
        EXPECT_TRUE(save_backup(*nodes.client, path, {}));
        return std::move(*past_of_backup(path));
    }

    std::string random_key() { return {"abc"[random.below(3)], "xyz"[random.below(3)]}; }
    Revision write_randomly(int count) {
        for (int each = 0; each < count; ++each) {
            const std::string key = random_key();
            random.chance(0.3) ? nodes.remove(key) : nodes.put(key, std::to_string(random.below(1000)));
        }
        return nodes.status().header.revision;
    }
    Revision random_up_to(Revision last) { return Revision{random.between(1, last.value)}; }
    // Expects that each read gives the same from memory, from both and from the disk alone.
    void expect_alike(const std::vector<std::function<std::string()>>& reads, Revision last) {
        std::vector<std::string> expected;
        expected.reserve(reads.size());
        for (const auto& read : reads)
            expected.push_back(read());
        for (const Revision through : {Revision{last.value / 2}, last}) {
            nodes.apply(machine::Compact{.revision = through});
            for (std::size_t each = 0; each < reads.size(); ++each)
                EXPECT_EQ(reads[each](), expected[each]) << "read " << each << " after " << through.value;
        }
    }

    Random random{1};
    storage::TempDir dir;
    storage::HistoryThread history{std::move(*storage::HistoryFiles::open(dir.path())),
                                   {.age_max = std::chrono::hours{1}, .bytes_max = 64 << 20}};
    ServedNodes nodes{1,
                      {.history_store = &history, .records_history = true, .unrecorded_prefixes = {"skip/"}}};
};

TEST_F(OldStates, ACompactionChangesNoGet) {
    const Revision last = write_randomly(80);
    const auto sometimes = [&] { return random.chance(0.2) ? random_up_to(last) : Revision{}; };
    std::vector<std::function<std::string()>> reads;
    for (int each = 0; each < 200; ++each) {
        GetOptions options;
        options.range_end = random.chance(0.3) ? "" : random.chance(0.5) ? "d" : random_key();
        options.revision = random_up_to(last);
        options.limit = random.below(4);
        options.keys_only = random.chance(0.3);
        options.count_only = random.chance(0.1);
        options.sort_target = random.chance(0.5) ? SortTarget::key : SortTarget::value;
        options.sort_order = random.chance(0.5) ? SortOrder::ascend : SortOrder::descend;
        options.mod_revision_min = sometimes();
        options.mod_revision_max = sometimes();
        options.create_revision_min = sometimes();
        options.create_revision_max = sometimes();
        reads.emplace_back(
            [this, key = random.chance(0.5) ? "ax" : random_key(), options] { return get(key, options); });
    }
    expect_alike(reads, last);
}

TEST_F(OldStates, ACompactionChangesNoListOfChangesOrOfReplacedRecords) {
    const Revision last = write_randomly(80);
    std::vector<std::function<std::string()>> reads;
    for (int each = 0; each < 40; ++each) {
        const Revision until = random_up_to(last), at = random_up_to(until);
        const KeyFilter filter{
            {random_key(), "cz"}, random.chance(0.5) ? "" : "x", {random.chance(0.5) ? "b" : "z"}};
        reads.emplace_back([=, this] { return joined_by(replaced(filter, at, until), " "); });
        const HistoryRange range{.keys = filter.range,
                                 .first = at,
                                 .last = until,
                                 .keys_only = random.chance(0.3),
                                 .deletions_only = random.chance(0.3)};
        reads.emplace_back([=, this] { return changes(range); });
    }
    expect_alike(reads, last);
}

TEST_F(OldStates, AReplacedRecordIsOneOfThatVeryRevision) {
    nodes.put("a", "older");
    nodes.put("b", "stays");
    const Revision at = nodes.put("a", "wanted");
    nodes.put("a", "newer");
    nodes.put("c", "created later");
    const Revision until = nodes.remove("a");
    nodes.remove("b");
    EXPECT_THAT(replaced({{"a", "z"}}, at, until), ElementsAre("a=wanted@4"));
    EXPECT_THAT(replaced({{"a", "z"}}, at, Revision{at.value + 1}), ElementsAre("a=wanted@4"));
}

TEST_F(OldStates, ACompactionBetweenTwoPagesLosesNoKey) {
    const auto key_of = [](std::size_t number) { return "k" + std::to_string(100'000 + number); };
    const std::size_t keys = 3 * page_keys + 10;
    Revision at;
    for (std::size_t number = 0; number < keys; ++number)
        at = nodes.put(key_of(number), "old");
    nodes.put(key_of(page_keys), "new");
    nodes.put(key_of(page_keys + 1) + "-added", "new");
    nodes.apply(machine::Delete{.key = key_of(2 * page_keys), .range_end = "l"});

    HistorySource source(nodes.globals, *nodes.client);
    const PageSource pages = pages_at(source, "k", {.range_end = "l", .revision = at});
    std::size_t count = 0;
    for (std::vector<KeyValue> page; !(page = *pages()).empty();) {
        if (count == 0) nodes.compact();
        for (const KeyValue& record : page)
            ASSERT_EQ(record.key + record.value, key_of(count++) + "old");
    }
    EXPECT_EQ(count, keys);
}

TEST_F(OldStates, AnUnrecordedKeyIsKnownOnlyWhileItHasNotChanged) {
    nodes.put("skip/changed", "1");
    nodes.put("skip/deleted", "1");
    const Revision at = nodes.put("skip/same", "1");
    nodes.put("skip/changed", "2");
    nodes.remove("skip/deleted");
    nodes.compact();
    EXPECT_EQ(get("skip/same", {.revision = at}), "skip/same=1@4 of 1");
    for (const char* key : {"skip/changed", "skip/deleted", "skip/never"})
        EXPECT_THAT(get(key, {.revision = at}), HasSubstr("disk-history-skip")) << key;
    EXPECT_THAT(get("skip/", {.range_end = "skip0", .revision = at}), HasSubstr("disk-history-skip"));
}

TEST_F(OldStates, AnErasedKeyIsKnownAgainByAChangeAfterTheErasure) {
    const Revision erased = nodes.put("a", "secret");
    const Revision at = nodes.put("a", "harmless");
    nodes.apply(machine::Erase{.keys = {{"a"}}, .compacts = true});
    nodes.put("a", "later");
    nodes.compact();
    EXPECT_THAT(get("a", {.revision = erased}), HasSubstr("were erased"));
    EXPECT_EQ(get("a", {.revision = at}), "a=harmless@3 of 1");
}

TEST_F(OldStates, RecordsKeepThePlacesOfTheirKeysOverSeveralRounds) {
    std::vector<std::string> keys;
    Revision at;
    for (std::size_t number = 0; number < 2 * keys_per_round + 2; ++number) {
        keys.push_back(std::to_string(number));
        if (number % 3 == 1) at = nodes.put(keys.back(), "old");
    }
    nodes.put("0", "new");
    const Records records = *records_at(*nodes.client, keys, at);
    ASSERT_EQ(records.size(), keys.size());
    for (std::size_t number = 0; number < keys.size(); ++number)
        EXPECT_EQ(records[number] ? records[number]->key : "", number % 3 == 1 ? keys[number] : "");
}

TEST_F(OldStates, ABackupHasTheSamePastAsItsCluster) {
    const Revision oldest = write_randomly(20);
    nodes.compact();
    const Revision last = write_randomly(40);
    const std::unique_ptr<Past> past = past_of_new_backup();
    EXPECT_EQ(past->backup()->oldest, oldest);
    EXPECT_EQ(past->backup()->newest, last);
    EXPECT_FALSE(past->backup()->is_converted);
    for (Revision at = oldest; at <= last; ++at.value) {
        const std::vector<KeyValue> records = *past->pages({"ay", "cy"}, at)();
        EXPECT_EQ(text_of(GetResult{.kvs = records, .count = records.size()}),
                  get("ay", {.range_end = "cy", .revision = at}));
        std::map<std::string, std::string> visited;
        ASSERT_TRUE(past->visit({{"ay", "cy"}}, at, last, [&](KeyValue&& record) {
            visited[record.key] = text_of(record);
            if (record.version == 0) visited.erase(record.key);
        }));
        EXPECT_EQ(visited.size(), records.size());
        for (const KeyValue& record : records)
            EXPECT_EQ(visited[record.key], text_of(record));
    }
}

TEST_F(OldStates, ABackupKnowsTheTtlOnlyOfItsNewestRecords) {
    using namespace std::chrono_literals;
    nodes.put("permanent", "1");
    nodes.put("replaced", "1");
    const Revision at = nodes.apply(machine::Put{.key = "timed", .value = "1", .ttl = 1h});
    nodes.pass(1min);
    nodes.apply(machine::Put{.key = "replaced", .value = "2", .ttl = 1h});
    const std::vector<KeyValue> records = *past_of_new_backup()->pages({"a", "z"}, at)();
    ASSERT_EQ(records.size(), 3U);
    EXPECT_EQ(records[0].ttl, 0ms);
    EXPECT_EQ(records[1].ttl, machine::ttl_unknown);
    EXPECT_THAT(records[2].ttl, testing::AllOf(testing::Gt(58min), testing::Le(59min)));
}

}  // namespace
}  // namespace kvbus::kvctl
