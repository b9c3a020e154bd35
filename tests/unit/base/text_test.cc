#include "base/text.h"

#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "base/escaping.h"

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

TEST(Escaping, Utf8EndsAtOverlongFormsSurrogatesAndTheLastPlane) {
    for (const char* valid : {"\xe0\xa0\x80", "\xed\x9f\xbf", "\xf0\x90\x80\x80", "\xf4\x8f\xbf\xbf"})
        EXPECT_TRUE(is_utf8(valid)) << hex_bytes(valid);
    for (const char* invalid : {"\xe0\x9f\xbf", "\xed\xa0\x80", "\xf0\x8f\xbf\xbf", "\xf4\x90\x80\x80"})
        EXPECT_FALSE(is_utf8(invalid)) << hex_bytes(invalid);
}

TEST(Escaping, ExactlyTheCharactersThatReorderOrBreakTextAreShown) {
    std::vector<unsigned> shown;
    for (unsigned code = 0x2000; code < 0x2080; ++code) {
        const std::string character{'\xe2', static_cast<char>(0x80 | (code >> 6 & 0x3f)),
                                    static_cast<char>(0x80 | (code & 0x3f))};
        if (printable(character) != character) shown.push_back(code);
    }
    EXPECT_EQ(shown, (std::vector<unsigned>{0x200e, 0x200f, 0x2028, 0x2029, 0x202a, 0x202b, 0x202c, 0x202d,
                                            0x202e, 0x2066, 0x2067, 0x2068, 0x2069}));
    EXPECT_EQ(printable(std::string{'\xd8', '\x9c'}), "\\u061c");
}

}  // namespace
}  // namespace kvbus
