#include "client/paging/pager.h"

#include <set>
#include <vector>

#include <gtest/gtest.h>

#include "wire/limits.h"

namespace kvbus::client {
namespace {

// Answers with the page that the pager asks for, and returns the limit of its next request.
std::uint64_t limit_after_page(Pager& pager, std::size_t value_bytes) {
    const KeyValue record{.key = "key", .value = std::string(value_bytes, 'v')};
    EXPECT_TRUE(pager.accept(GetResult{.header = {.revision = Revision{7}},
                                       .kvs = std::vector(pager.options().limit, record),
                                       .more = true}));
    return pager.options().limit;
}

struct PagedKeys {
    std::set<std::string> keys;

    [[nodiscard]] Result<GetResult> get(const std::string& from, const GetOptions& options) const {
        if (from.size() > wire::limits::key_bytes_max) return Error{Code::too_large};
        GetResult page;
        auto key = keys.lower_bound(from);
        for (; key != keys.end() && page.kvs.size() < options.limit; ++key)
            page.kvs.push_back({.key = *key});
        page.more = key != keys.end();
        return page;
    }
};

TEST(Pager, ComesToAMebibyteAPage) {
    Pager pager("a", {.range_end = "z"});
    EXPECT_EQ(limit_after_page(pager, 64 << 10), 15U);
    EXPECT_EQ(limit_after_page(pager, 2 << 20), 1U);
}

TEST(Pager, GrowsStepByStepOverSmallKeys) {
    Pager pager("a", {.range_end = "z"}, {.bytes = 64 << 20});
    EXPECT_EQ(limit_after_page(pager, 10), 4096U);
    EXPECT_EQ(limit_after_page(pager, 10), 16'384U);
}

TEST(Pager, ShrinksToOneKeyBeforeItFails) {
    Pager pager("a", {.range_end = "z"});
    for (const std::uint64_t keys : {64, 16, 4, 1}) {
        EXPECT_FALSE(pager.accept(Error{Code::too_large}));
        EXPECT_EQ(pager.options().limit, keys);
    }
    EXPECT_TRUE(pager.accept(Error{Code::too_large}));
}

TEST(Pager, PassesKeysOfTheLargestSize) {
    const std::string stem(wire::limits::key_bytes_max - 1, 'a'), ones(stem.size(), '\xff');
    const PagedKeys store{
        {stem, stem + '\0', stem + '\1', stem + '\xff', 'a' + ones, "b", ones, ones + '\xff'}};
    Pager pager("a", {.range_end = open_end()}, {.keys_max = 1});
    for (const std::string& key : store.keys) {
        const auto page = pager.next(store);
        ASSERT_TRUE(page && page->size() == 1 && page->front().key == key);
    }
    EXPECT_TRUE(pager.next(store)->empty());
}

TEST(Pager, ReadsInKeyOrderAtOneRevisionEvenIfANodeIsBehind) {
    Pager pager("a", {.range_end = "z", .sort_target = SortTarget::value});
    EXPECT_EQ(pager.options().sort_target, SortTarget::key);
    limit_after_page(pager, 1);
    EXPECT_FALSE(pager.accept(Error{Code::future_revision}));
    EXPECT_EQ(pager.options().revision, Revision{7});
    EXPECT_FALSE(pager.options().serializable);
    EXPECT_TRUE(pager.accept(Error{Code::future_revision}));
}

TEST(Pager, DropsOnlyAnOptionalTtl) {
    EXPECT_TRUE(Pager("a", {.with_ttl = true}).accept(Error{Code::unsupported}));
    Pager pager("a", {.with_ttl = true}, {.is_ttl_optional = true});
    EXPECT_FALSE(pager.accept(Error{Code::unsupported}));
    EXPECT_FALSE(pager.options().with_ttl);
    EXPECT_TRUE(pager.accept(Error{Code::unsupported}));
}

TEST(Pager, EndsWhenItSkipsPastTheRange) {
    for (const std::string& end : {std::string("y"), std::string("z"), open_end()}) {
        Pager pager("a", {.range_end = "z"});
        pager.skip_to(end, 1);
        EXPECT_EQ(pager.is_done(), end != "y");
    }
}

}  // namespace
}  // namespace kvbus::client
