// What the uploader of an off-site copy claims and sends while its store and its members fail.
#include "kvctl/offsite/upload/uploader.h"

#include <gmock/gmock.h>

#include "base/random.h"
#include "client/extensions.h"
#include "kvctl/faulty_store.h"
#include "kvctl/offsite/age/keys.h"
#include "kvctl/offsite/restore/state.h"
#include "kvctl/served_nodes.h"
#include "storage/support.h"

namespace kvbus::kvctl::offsite {
namespace {

using namespace std::chrono_literals;

class Uploads : public testing::Test {
  protected:
    Uploads() {
        nodes.let_clock_run();
        nodes.put("first", "value");
    }

    void start() {
        uploader.reset();
        options.id = new_uploader_id(options.recipients);
        uploader.emplace(
            *nodes.client, [this] { return nodes.globals.endpoints; }, options, cluster.header.cluster,
            founding, [this](auto&&...) { return std::shared_ptr<Store>(store); });
    }
    [[nodiscard]] bool is_complete_at(Instant time) const {
        return uploader->standing().complete_until >= time;
    }
    void await_copied() {
        await([this, now = monotonic_now()] { return is_complete_at(now); });
    }
    void write_and_await_copied() {
        nodes.put("key", "value");
        await_copied();
    }
    void await_requests(const std::string& verb, const std::string& folder, std::size_t more) {
        const std::size_t count = store->requests(verb, folder).size() + more;
        await([&] { return store->requests(verb, folder).size() >= count; });
    }
    void await_bases(std::size_t count) {
        await([&] { return bases().size() >= count; });
    }
    // The thread for bases decides ten times in each interval.
    void write_for_a_while() {
        for (int round = 0; round < 5; ++round)
            write_and_await_copied();
    }

    // Those that are complete.
    [[nodiscard]] std::vector<Base> bases() const {
        std::vector<Base> all = *repository.bases();
        std::erase_if(all, [](const Base& base) { return !base.is_complete; });
        return all;
    }
    [[nodiscard]] std::vector<Segment> segments() const { return *repository.segments({}); }
    [[nodiscard]] std::filesystem::path path_of(const Base& base) const {
        return dir.path() / repository.folder() / base_folder / name_of(base, 1, true);
    }
    [[nodiscard]] std::filesystem::path path_of(const Segment& segment) const {
        return dir.path() / repository.folder() / log_folder / name_of(segment);
    }
    void move_base_in_time(Moment later) {
        const Base base = bases().at(0);
        Base moved = base;
        moved.time += later;
        std::filesystem::rename(path_of(base), path_of(moved));
    }
    void stop_after_one_segment() {
        start();
        await_copied();
        write_and_await_copied();
        uploader.reset();
    }
    void expect_restores() {
        const Result<LoadedBackup> state = load_state(dir.path(), {});
        ASSERT_TRUE(state) << state.error().message;
        EXPECT_EQ(state->machine.state_hash(), nodes.state_hash());
    }

    // The nodes with these numbers refuse to continue the log from a place up to `through`.
    void refuse_log(Code code, const std::set<int>& refusing = {1, 2, 3}, Index through = Index{UINT64_MAX}) {
        nodes.intercept([=, this](int node, const wire::Request& request) -> std::optional<Error> {
            const auto* read = std::get_if<wire::LogRequest>(&request.body);
            if (read == nullptr || !refusing.contains(node) || read->after.index > through) return {};
            ++refusals;
            return Error{code, "the member refuses"};
        });
    }
    void count_log_reads_after_a_snapshot() {
        nodes.intercept([this](int, const wire::Request& request) -> std::optional<Error> {
            if (std::holds_alternative<wire::SnapshotChunkRequest>(request.body)) has_read_snapshot = true;
            if (has_read_snapshot && std::holds_alternative<wire::LogRequest>(request.body)) ++log_reads;
            return {};
        });
    }
    void await_refusals(int more) {
        await([this, count = refusals + more] { return refusals >= count; });
    }

    storage::TempDir dir;
    std::atomic<int> refusals = 0, log_reads = 0;
    std::atomic<bool> has_read_snapshot = false;
    ServedNodes nodes{3, {.founding_id = 1}};
    const wire::LogPiece cluster = *client::read_log(*nodes.client, "", {});
    std::uint64_t founding = cluster.founding;
    const std::shared_ptr<FaultyStore> store = std::make_shared<FaultyStore>(dir.path());
    const Repository repository{directory_store(dir.path()), folder_of(cluster.header.cluster, founding)};
    UploadOptions options{.url = dir.path(), .interval = 20ms, .keep = {}};
    std::optional<Uploader> uploader;
};

TEST_F(Uploads, ACopyWithoutABaseIsNotComplete) {
    store->fail("put", base_folder);
    start();
    await_requests("put", base_folder, 1);
    nodes.put("key", "value");
    await_requests("put", base_folder, 2);
    await([&] { return uploader->standing().is_failing; });
    EXPECT_EQ(uploader->standing().complete_until, std::nullopt);
    store->heal();
    await_copied();
    EXPECT_FALSE(uploader->standing().is_failing);
    EXPECT_TRUE(bases().at(0).starts_chain);
    expect_restores();
}

TEST_F(Uploads, NoBaseIsBegunWhileTheStoreCannotBeListed) {
    store->fail("list", "");
    start();
    await_requests("list", base_folder, 3);
    EXPECT_TRUE(uploader->standing().is_failing);
    EXPECT_THAT(store->requests("put", ""), testing::IsEmpty());
    store->heal();
    await_copied();
}

TEST_F(Uploads, AQueuedWriteIsNotCopiedYet) {
    start();
    await_copied();
    store->fail("put", log_folder);
    nodes.put("key", "value");
    const Instant written = monotonic_now();
    await_requests("put", log_folder, 4);
    EXPECT_FALSE(is_complete_at(written));
    EXPECT_TRUE(uploader->standing().is_failing);
    EXPECT_TRUE(uploader->standing().has_queue);
    EXPECT_THAT(store->requests("put", log_folder), testing::Each(store->requests("put", log_folder).at(0)));
    store->heal();
    await_copied();
    EXPECT_FALSE(uploader->standing().is_failing);
    EXPECT_FALSE(uploader->standing().has_queue);
    expect_restores();
}

TEST_F(Uploads, AWriteThatWaitsForTheIntervalIsNotCopiedYet) {
    options.interval = 500ms;
    start();
    await_copied();
    const Instant began = monotonic_now();
    for (int round = 0; round < 3; ++round) {
        write_and_await_copied();
        expect_restores();
    }
    EXPECT_GE(monotonic_now() - began, 2 * 450ms) << "each interval has one segment";
}

TEST_F(Uploads, AfterATimeoutASegmentGetsAnotherNameWithTheSameKeys) {
    options.recipients = {recipient_of(age::new_identity())};
    start();
    await_copied();
    store->fail("put", log_folder, Code::timeout);
    nodes.put("key", "value");
    await_requests("put", log_folder, 3);
    store->heal();
    await_copied();
    const std::vector<std::string> names = store->requests("put", log_folder);
    EXPECT_EQ(std::set(names.begin(), names.end()).size(), names.size());
    EXPECT_EQ(segments().at(0).uploader >> 32, options.id >> 32);
}

TEST_F(Uploads, SilentMembersProveNothing) {
    start();
    await_copied();
    refuse_log(Code::io);
    const Instant silent = monotonic_now();
    await_refusals(20);
    EXPECT_FALSE(is_complete_at(silent));
    EXPECT_EQ(uploader->standing().fatal, std::nullopt);
    nodes.intercept({});
    write_and_await_copied();
    EXPECT_EQ(bases().size(), 1U);
}

TEST_F(Uploads, WhatWasReadIsSentAfterTheClusterHasDied) {
    options.interval = 500ms;
    start();
    await_copied();
    write_and_await_copied();
    nodes.put("last", "value");
    nodes.intercept([last = Index{nodes.status().applied}](int, const wire::Request& request) {
        const auto* read = std::get_if<wire::LogRequest>(&request.body);
        return read != nullptr && read->after.index >= last ? std::optional(Error{Code::io, "dead"})
                                                            : std::nullopt;
    });
    await([&] { return segments().size() == 2; });
    expect_restores();
}

TEST_F(Uploads, AnyMemberThatHasTheEntriesContinuesTheChain) {
    stop_after_one_segment();
    for (const std::set<int>& lacking : {std::set{1, 2}, {2, 3}, {1, 3}}) {
        refuse_log(Code::compacted, lacking);
        start();
        write_and_await_copied();
        uploader.reset();
    }
    EXPECT_EQ(bases().size(), 1U);
    expect_restores();
}

TEST_F(Uploads, AfterLostEntriesTheCopyIsAsOldAsItsLastChainUntilTheNextBase) {
    start();
    await_copied();
    const Instant before = monotonic_now();
    write_and_await_copied();
    store->fail("put", base_folder);
    refuse_log(Code::compacted, {1, 2, 3}, Index{nodes.status().applied});
    nodes.put("lost", "value");
    const Instant written = monotonic_now();
    await_requests("put", base_folder, 3);
    EXPECT_TRUE(is_complete_at(before));
    EXPECT_FALSE(is_complete_at(written));
    store->heal();
    write_and_await_copied();
    EXPECT_TRUE(bases().at(1).starts_chain);
    expect_restores();
}

TEST_F(Uploads, NoBaseIsSentThatNoLogContinues) {
    refuse_log(Code::compacted);
    start();
    await_refusals(10);
    EXPECT_THAT(store->requests("put", ""), testing::IsEmpty());
    nodes.intercept({});
    await_copied();
}

TEST_F(Uploads, AStoreThatComesBackIsCheckedForItsNewestSegment) {
    start();
    await_copied();
    write_and_await_copied();
    store->fail("put", log_folder);
    nodes.put("key", "value");
    await_requests("put", log_folder, 1);
    std::filesystem::remove(path_of(segments().back()));
    store->heal();
    await_bases(2);
    EXPECT_TRUE(bases().at(1).starts_chain);
    write_and_await_copied();
    expect_restores();
}

TEST_F(Uploads, ADeletedBaseIsReplaced) {
    options.keep = 10s;
    start();
    await_copied();
    std::filesystem::remove(path_of(bases().at(0)));
    await_bases(1);
    await_copied();
    expect_restores();
}

TEST_F(Uploads, ARestartGoesOnAfterTheLastSegment) {
    stop_after_one_segment();
    nodes.put("meanwhile", "value");
    start();
    await_copied();
    ASSERT_EQ(segments().size(), 2U);
    EXPECT_EQ(segments()[1].after, segments()[0].last);
    EXPECT_EQ(bases().size(), 1U);
    expect_restores();
}

TEST_F(Uploads, OneSegmentForOtherKeysEndsTheChain) {
    stop_after_one_segment();
    Segment segment = segments().at(0);
    const std::filesystem::path before = path_of(segment);
    segment.uploader ^= std::uint64_t{1} << 32;
    std::filesystem::rename(before, path_of(segment));
    start();
    await_copied();
    EXPECT_TRUE(bases().at(1).starts_chain);
}

TEST_F(Uploads, ABaseIsRenewedAfterADayEvenIfTheUploaderWasRestarted) {
    stop_after_one_segment();
    move_base_in_time(-23h);
    start();
    write_for_a_while();
    ASSERT_EQ(bases().size(), 1U);
    uploader.reset();
    move_base_in_time(-1h);
    start();
    await_bases(2);
    write_for_a_while();
    ASSERT_EQ(bases().size(), 2U);
    EXPECT_FALSE(bases()[1].starts_chain);
    expect_restores();
}

TEST_F(Uploads, ABaseWaitsForTheLogBeforeItUnlessThatFails) {
    stop_after_one_segment();
    move_base_in_time(-24h);
    nodes.put("key", "another value");
    store->hold(log_folder);
    count_log_reads_after_a_snapshot();
    start();
    await([&] { return log_reads >= 200; });  // A base that did not wait would be complete by now.
    EXPECT_EQ(bases().size(), 1U);
    store->fail("put", log_folder);
    store->hold("nothing");
    await_bases(2);
    store->heal();
    await_copied();
    EXPECT_EQ(verify_copy(dir.path(), {}).errors, std::vector<std::string>());
}

TEST_F(Uploads, AnOldBaseOfAnUnchangedStateIsNotRenewed) {
    options.keep = 200ms;
    start();
    await_copied();
    await_requests("list", base_folder, 200);
    EXPECT_EQ(store->requests("put", "").size(), 1U);
}

TEST_F(Uploads, NoBaseIsBegunWhileSegmentsFail) {
    options.keep = 200ms;
    start();
    await_copied();
    store->fail("put", log_folder);
    nodes.put("key", "value");
    await_requests("put", log_folder, 2);
    await_requests("list", base_folder, 10);  // A base that has begun ends first.
    const std::size_t sent = store->requests("put", base_folder).size();
    nodes.put("key", "another value");
    await_requests("list", base_folder, 200);
    EXPECT_EQ(store->requests("put", base_folder).size(), sent);
}

TEST_F(Uploads, ABaseFollowsAsMuchLogAsTheLastOneHadButAtLeast32MiB) {
    stop_after_one_segment();
    const auto restart_with = [&](std::uint64_t base_mib, std::uint64_t log_mib) {
        uploader.reset();
        std::filesystem::resize_file(path_of(bases().at(0)), base_mib << 20);
        std::filesystem::resize_file(path_of(segments().at(0)), log_mib << 20);
        start();
        write_for_a_while();
    };
    restart_with(1, 31);
    restart_with(40, 39);
    ASSERT_EQ(bases().size(), 1U);
    restart_with(1, 32);
    await_bases(2);
    write_for_a_while();
    ASSERT_EQ(bases().size(), 2U);
    EXPECT_GT(bases()[1].place.index, bases()[0].place.index);
    EXPECT_FALSE(bases()[1].starts_chain);
}

TEST_F(Uploads, ANewBaseIsTheNewestAlsoAfterTheClockWentBack) {
    stop_after_one_segment();
    move_base_in_time(100h);
    refuse_log(Code::compacted, {1, 2, 3}, Index{nodes.status().applied});
    const Revision lost = nodes.put("lost", "value");
    start();
    await_copied();
    EXPECT_EQ(bases().at(1).revision, lost);
}

TEST_F(Uploads, TheBaseBeforeTheRetentionStaysAndWithoutRetentionAllDo) {
    const auto ancient_bases = [&] { return std::ranges::count(bases(), std::uint64_t{1}, &Base::uploader); };
    for (const Moment age : {180min, 61min, 59min})
        ASSERT_TRUE(repository.put(
            base_folder +
                name_of({.place = {Index{1}, 1}, .time = time_of_day() - age, .uploader = 1}, 1, true),
            ""));
    start();
    await_copied();
    EXPECT_EQ(ancient_bases(), 3);
    options.keep = 1h;
    start();
    await([&] { return ancient_bases() < 3; });
    uploader.reset();
    EXPECT_EQ(ancient_bases(), 2);
}

TEST_F(Uploads, ALargeStateIsSentInParts) {
    Random random(1);
    std::string value(200'000, '\0');
    for (int key = 0; key < 20; ++key) {
        std::ranges::generate(value, [&] { return static_cast<char>(random.next()); });
        nodes.put(std::to_string(key), value);
    }
    start();
    await_copied();
    EXPECT_GT(bases().at(0).parts, 1U);
    expect_restores();
}

TEST(UploadedParts, TakeBetweenTwoAndFourSeconds) {
    constexpr std::size_t mib = 1 << 20;
    EXPECT_EQ(next_part_bytes(mib, 1999ms), 2 * mib);
    EXPECT_EQ(next_part_bytes(mib, 2s), mib);
    EXPECT_EQ(next_part_bytes(mib, 4s), mib);
    EXPECT_EQ(next_part_bytes(mib, 4001ms), mib / 2);
    EXPECT_EQ(next_part_bytes(8 * mib, 0s), 8 * mib);
    EXPECT_EQ(next_part_bytes(mib / 4, 1min), mib / 4);
}

TEST_F(Uploads, ABaseOfAnotherFoundingIsNeverSent) {
    ++founding;
    start();
    await([&] { return uploader->standing().fatal.has_value(); });
    EXPECT_EQ(uploader->standing().fatal->code, Code::wrong_cluster);
    EXPECT_THAT(store->requests("put", ""), testing::IsEmpty());
}

TEST_F(Uploads, AnotherClusterAtTheEndpointsEndsTheCopy) {
    start();
    await_copied();
    refuse_log(Code::wrong_cluster);
    await([&] { return uploader->standing().fatal.has_value(); });
    EXPECT_EQ(uploader->standing().fatal->code, Code::wrong_cluster);
}

}  // namespace
}  // namespace kvbus::kvctl::offsite
