// Compares the index of watched ranges with a linear search.
#include "node/reads/range_index.h"

#include <set>

#include <gtest/gtest.h>

namespace kvbus::node {
namespace {

TEST(RangeIndex, FindsWhatASearchOfAllFinds) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        Random random(seed);
        const auto draw = [&](std::uint64_t length_min) {
            std::string key(random.between(length_min, 3), ' ');
            for (char& byte : key)
                byte = "\0abc\xff"[random.below(5)];
            return key;
        };
        RangeIndex<int> index;
        std::map<std::pair<std::string, std::string>, int> all;
        for (int step = 1; step <= 600; ++step) {
            const std::pair range{draw(1), draw(0)};
            if (random.chance(step < 300 ? 0.8 : 0.2)) {
                int& value = index[{range.first, range.second}];
                ASSERT_EQ(value, all[range]) << "seed " << seed;
                value = all[range] = step;
            } else if (const auto gone = all.lower_bound(range); gone != all.end()) {
                index.erase({gone->first.first, gone->first.second});
                all.erase(gone);
            }
            if (step % 40 == 0) {
                const auto goes = [every = 1 << random.below(7)](int value) { return value % every == 0; };
                std::vector<machine::KeySpan> ranges;
                for (const auto& [span, value] : all)
                    if (goes(value)) ranges.push_back({span.first, span.second});
                index.erase(ranges, goes);
                std::erase_if(all, [&](const auto& each) { return goes(each.second); });
            }
            const std::string key = draw(1);
            std::multiset<int> found, expected;
            index.visit(key, [&](int value) { found.insert(value); });
            for (const auto& [span, value] : all) {
                if (machine::KeySpan{span.first, span.second}.contains(key)) expected.insert(value);
            }
            ASSERT_EQ(found, expected) << "seed " << seed << ", step " << step;
        }
    }
}

TEST(RangeIndex, NeedsFewProbesAmongRangesThatCameInOrder) {
    RangeIndex<int> index;
    for (int i = 10'000; i < 20'000; ++i)
        index[{std::to_string(i) + "a", std::to_string(i) + "x"}] = i;
    for (int i = 10'000; i < 20'000; i += 7) {
        int found = 0;
        ASSERT_LE(index.visit(std::to_string(i) + "m", [&](int value) { found += value; }), 40U);
        ASSERT_EQ(found, i);
    }
}

}  // namespace
}  // namespace kvbus::node
