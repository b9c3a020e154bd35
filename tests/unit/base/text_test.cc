#include "base/text.h"

#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

namespace kvbus {
namespace {

TEST(BaseText, OnlyAsciiLettersChangeCase) {
    EXPECT_EQ(lower_case("@AZ[`az{Ä"), "@az[`az{Ä");
    EXPECT_EQ(upper_case("@AZ[`az{ä"), "@AZ[`AZ{ä");
}

TEST(BaseText, SeparatorsStandBetweenAllItems) {
    EXPECT_EQ(joined_by(std::vector<std::string>{}, ","), "");
    EXPECT_EQ(joined_by(std::vector<std::string>{"", "a", ""}, ","), ",a,");
    EXPECT_EQ(joined_by(std::vector{1, 2}, ", ", [](int item) { return std::to_string(item); }), "1, 2");
}

TEST(BaseText, ANumberMustFillTheTextAndFitItsType) {
    EXPECT_EQ(parse_whole<int>("-12"), -12);
    EXPECT_EQ(parse_whole<int>("fF", 16), 255);
    EXPECT_EQ(parse_whole<std::uint64_t>("007"), 7U);
    EXPECT_EQ(parse_whole<std::uint64_t>("18446744073709551615"), UINT64_MAX);
    for (const char* word : {"", " 1", "1 ", "-1", "+1", "1.5", "0x10", "one", "18446744073709551616"})
        EXPECT_FALSE(parse_whole<std::uint64_t>(word)) << word;
    for (const char* text : {"", " 1", "1 ", "+1", "-1", "1x", "256"})
        EXPECT_FALSE(parse_whole<std::uint8_t>(text)) << text;
}

}  // namespace
}  // namespace kvbus
