// A machine that removes and reads in small parts, against one that does everything at once. The keys fill
// many zones, and several removals are unswept most of the time.
#include <string>

#include <gtest/gtest.h>

#include "base/random.h"
#include "machine/range_scan.h"
#include "oracle/describe.h"
#include "oracle/difference.h"
#include "unit/machine/recorded_image.h"

namespace kvbus::oracle {
namespace {

class InParts : public ::testing::TestWithParam<std::uint32_t> {
  protected:
    static constexpr std::uint64_t keys = 120;
    static constexpr std::uint64_t leases = 3;

    InParts() {
        for (std::uint64_t i = 0; i <= keys; ++i)
            names_.push_back(std::to_string(1000 + i));
    }

    void change() {
        const auto [key, range_end] = some_span();
        const machine::Delete remove{key, range_end, random_.chance(0.2)};
        const std::uint64_t kind = random_.below(100);
        if (kind < 40) return put_neighbours();
        if (kind < 50) return apply(machine::Append{key, "+"});
        if (kind < 55) return apply(machine::Delete{.key = key});
        if (kind < 65) return apply(remove);
        if (kind < 75) return apply(some_txn(remove));
        if (kind < 85) return apply(machine::LeaseRevoke{some_lease()});
        if (kind < 86) return apply(machine::Compact{some_revision()});
        const auto time = whole_.time() + std::chrono::milliseconds{random_.below(1500)};
        whole_.advance(time);
        parted_.advance(time);
    }

    void compare_state() {
        ASSERT_EQ(parted_.replica_hash(), whole_.replica_hash());
        ASSERT_EQ(parted_.history_bytes(), whole_.history_bytes());
        ASSERT_EQ(parted_.memory_bytes(), whole_.memory_bytes());
        ASSERT_LE(parted_.next_expiry(), whole_.next_expiry());
        const LeaseId lease = some_lease();
        ASSERT_TRUE(lease_of(parted_, lease) == lease_of(whole_, lease));
        const machine::RangeQuery query = some_query();
        ASSERT_EQ(differing(describe(query), range_of(parted_, query), range_of(whole_, query)),
                  std::nullopt);
    }

    void compare_events() {
        const Revision first = some_revision();
        const auto expected = events_of(whole_, first, ~std::size_t{0});
        std::size_t at = 0;
        const auto on_event = [&](const machine::Event& event) {
            const machine::Event& other = expected.at(at++);
            EXPECT_TRUE(owned(event.record) == owned(other.record));
            EXPECT_TRUE(owned(event.previous.value_or(machine::Record{})) ==
                        owned(other.previous.value_or(machine::Record{})));
            return !HasFailure();
        };
        parted_.visit_events(first, on_event, 0, [&](const machine::Gap& gap) {
            ++gaps_;
            for (std::uint64_t i = 0; i < gap.events; ++i) {
                const machine::Event& other = expected.at(at++);
                EXPECT_TRUE(!other.is_put && other.record.mod_revision == gap.revision &&
                            gap.touches({other.record.key, {}}));
            }
            return true;
        });
        EXPECT_EQ(at, expected.size());
    }

    void advance_scan() {
        if (!scan_ || scan_->revision() < parted_.compacted()) {
            scanned_ = some_query();
            scan_ = parted_.scan(scanned_);
            expected_ = range_of(whole_, scanned_);
        }
        if (!scan_->advance(random_.between(1, 12))) return;
        const machine::RangeResult& result = scan_->result();
        RangeOutcome found{result.code, {{}, result.count, result.more}};
        for (const machine::Record& record : result.records)
            found.answer.kvs.push_back(owned(record));
        EXPECT_EQ(differing(describe(scanned_), found, expected_), std::nullopt);
        scan_.reset();
    }

    void advance_image() {
        if (!images_ && random_.chance(0.01)) {
            images_.emplace();
            EXPECT_EQ(parted_.begin_image(images_->first), whole_.begin_image(images_->second));
            EXPECT_TRUE(whole_.continue_image(~std::size_t{0}));
        }
        if (!images_ || !parted_.continue_image(random_.below(10))) return;
        EXPECT_EQ(images_->first.parts(), images_->second.parts());
        images_.reset();
    }

    Random random_{GetParam()};
    const machine::HistoryLimits history_{.bytes_max = GetParam() % 3 == 0 ? 8'000U : 200'000U};
    machine::Machine whole_{{.history = history_}};
    machine::Machine parted_{{.history = history_, .keys_per_part = GetParam()}};
    int gaps_ = 0;

  private:
    void apply(machine::Change change) {
        const machine::Command command = machine::without_session(std::move(change));
        ASSERT_EQ(differing(describe(command), parted_.apply(command), whole_.apply(command)), std::nullopt);
    }

    // A stride of 0 gives one key a long chain.
    void put_neighbours() {
        machine::Put put;
        if (random_.chance(0.5)) {
            put.lease = some_lease();
            apply(machine::LeaseGrant{put.lease, std::chrono::seconds{3}});
        } else if (random_.chance(0.5)) {
            put.ttl = std::chrono::milliseconds{random_.between(1, 3000)};
        }
        const std::uint64_t first = random_.below(keys), stride = random_.below(4);
        for (std::uint64_t i = random_.below(50); i > 0; --i) {
            put.key = names_[(first + i * stride) % keys];
            put.value = std::string_view(names_[random_.below(keys)]).substr(random_.below(4));
            apply(put);
        }
    }

    machine::Txn some_txn(const machine::Delete& remove) {
        const auto compared = some_span(), other = some_span();
        return {.compares = {{compared.key,
                              compared.range_end,
                              CompareTarget::mod_revision,
                              random_.chance(0.5) ? Relation::greater : Relation::less,
                              some_revision().value,
                              {}}},
                .success = {
                    {remove}, {some_query()}, {machine::Delete{other.key, other.range_end}}, {some_query()}}};
    }

    machine::RangeQuery some_query() {
        const auto [key, range_end] = some_span();
        return {.key = key,
                .range_end = range_end,
                .limit = random_.chance(0.5) ? 0 : random_.below(20),
                .revision = random_.chance(0.6) ? Revision{} : some_revision(),
                .sort_order = static_cast<SortOrder>(random_.below(3)),
                .sort_target = static_cast<SortTarget>(random_.below(5)),
                .count_only = random_.chance(0.2),
                .mod_revision_min = random_.chance(0.8) ? Revision{} : some_revision()};
    }

    machine::KeySpan some_span() {
        const std::uint64_t first = random_.below(keys);
        return {names_[first], random_.chance(0.1) ? all_keys : names_[random_.between(first, keys)]};
    }
    LeaseId some_lease() { return LeaseId{random_.between(1, leases)}; }
    Revision some_revision() {
        const std::uint64_t now = whole_.revision().value;
        return Revision{now - random_.below(std::min<std::uint64_t>(now, 300))};
    }

    std::vector<std::string> names_;
    machine::RangeQuery scanned_;
    std::unique_ptr<machine::RangeScan> scan_;
    RangeOutcome expected_;
    std::optional<std::pair<machine::RecordedImage, machine::RecordedImage>> images_;
};

TEST_P(InParts, NothingDiffers) {
    for (int step = 0; step < 4000 && !HasFailure(); ++step) {
        SCOPED_TRACE(step);
        change();
        while (random_.chance(0.4))
            parted_.sweep();
        compare_state();
        if (step % 8 == 0) compare_events();
        advance_scan();
        advance_image();
    }
    EXPECT_GT(gaps_, 50);
}
INSTANTIATE_TEST_SUITE_P(KeysPerPart, InParts, ::testing::Values(1, 2, 3, 4, 6, 10));

}  // namespace
}  // namespace kvbus::oracle
