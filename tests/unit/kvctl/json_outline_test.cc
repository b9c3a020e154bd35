#include "kvctl/text/json_outline.h"

#include <gtest/gtest.h>

namespace kvbus::kvctl {
namespace {

TEST(JsonOutline, HasTheDepthAndARepeatedName) {
    EXPECT_EQ(outline_of("7").depth, 0U);
    EXPECT_EQ(outline_of(R"({"a": 1, "b": "{["})").depth, 1U);
    EXPECT_EQ(outline_of(R"({"a": [{}], "b": {})").depth, 3U);
    EXPECT_EQ(outline_of(R"({"a": {"a": 1}, "b": {"a": 2}})").repeated, std::nullopt);
    EXPECT_EQ(outline_of(R"({"a": {"b": 1, "b": 2}})").repeated, "b");
}

}  // namespace
}  // namespace kvbus::kvctl
