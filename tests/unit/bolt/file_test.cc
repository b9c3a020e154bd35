// What the writer makes, the reader reads. That etcd reads it too is shown by
// system/migration/snapshot_test.py.
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/random.h"
#include "bolt/format.h"
#include "bolt/reader.h"
#include "unit/bolt/buckets.h"

namespace kvbus::bolt {
namespace {

using Items = std::vector<std::pair<std::string, std::string>>;

Items some_items(Random& random, std::size_t count) {
    constexpr std::size_t value_sizes[] = {0, 30, 300, 4000, 4096, 9000};
    Items items;
    for (std::size_t number = 0; number < count; ++number)
        items.emplace_back(
            std::to_string(1'000'000 + number),
            std::string(value_sizes[random.below(std::size(value_sizes))], static_cast<char>(number)));
    return items;
}

std::string file_of(const std::map<std::string, Items>& contents) {
    Buckets buckets;
    for (const auto& [name, items] : contents) {
        std::vector<Item>& bucket = buckets[name];
        for (const auto& [key, value] : items)
            bucket.push_back({key, value});
    }
    Writer measuring(Writer::Mode::measures);
    const FileRoot root = add_buckets(measuring, buckets);
    std::string file = file_with(buckets);
    EXPECT_EQ(measuring.output(), "");
    EXPECT_EQ(file.size(), root.pages * usual_page_bytes);
    EXPECT_TRUE(file.starts_with(first_pages(root)));
    return file;
}

Result<Items> items_in(const std::string& file, const std::string& bucket) {
    const Result<Reader> reader = Reader::open(file);
    if (!reader) return reader.error();
    Items items;
    const Result<void> read = reader->for_each_in(bucket, [&](std::string_view key, std::string_view value) {
        items.emplace_back(key, value);
        return Result<void>{};
    });
    if (!read) return read.error();
    return items;
}

TEST(BoltFile, IsReadAsItWasWritten) {
    Random random(1);
    for (const std::size_t count : {0, 1, 2, 3, 50, 2000}) {
        const std::map<std::string, Items> contents{
            {"empty", {}}, {"key", some_items(random, count)}, {"meta", some_items(random, 2)}};
        const std::string file = file_of(contents);
        for (const auto& [name, items] : contents)
            EXPECT_TRUE(*items_in(file, name) == items) << name << ", " << count;
    }
}

// bbolt ends with an assertion when it removes a key below a branch with one child.
TEST(BoltFile, EachBranchHasTwoChildren) {
    for (std::size_t count = 290; count < 330; ++count) {
        const std::string file = file_of({{"key", Items(count, {"0123456789", std::string(2000, 'v')})}});
        int branches = 0;
        for (std::size_t page = 0; page < file.size(); page += usual_page_bytes) {
            if (file[page + 8] != branch_page) continue;
            ++branches;
            EXPECT_GE(static_cast<unsigned char>(file[page + 10]), 2) << count;
        }
        EXPECT_GE(branches, 1);
    }
}

TEST(BoltFile, LeavesLittleOfItsPagesEmpty) {
    for (const std::size_t bytes : {100, 1400, 2100, 4100, 10'300})
        EXPECT_LT(file_of({{"key", Items(2000, {"k", std::string(bytes, 'v')})}}).size(),
                  2000 * (bytes + element_bytes) * 11 / 10 + 5 * usual_page_bytes)
            << bytes;
}

TEST(BoltFile, DamageIsAnErrorOrUnseen) {
    Random random(2);
    const std::string whole = file_of({{"key", some_items(random, 20)}});
    int refused = 0;
    for (int round = 0; round < 5000; ++round) {
        std::string file = whole;
        const std::size_t page = random.below(file.size() / usual_page_bytes) * usual_page_bytes;
        file[page + random.below(64)] = static_cast<char>(random.below(256));
        const Result<Items> items = items_in(file, "key");
        if (items) continue;
        ++refused;
        EXPECT_EQ(items.error().code, Code::damaged);
    }
    EXPECT_GT(refused, 100);
}

}  // namespace
}  // namespace kvbus::bolt
