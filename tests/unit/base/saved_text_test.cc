#include "base/saved_text.h"

#include <cstddef>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace kvbus {
namespace {

using namespace std::string_view_literals;

template <class Unit>
std::string saved_as(std::basic_string_view<Unit> text, bool big_endian) {
    std::string bytes;
    for (const Unit unit : text) {
        for (std::size_t i = 0; i < sizeof unit; ++i)
            bytes += static_cast<char>(unit >> 8 * (big_endian ? sizeof unit - 1 - i : i));
    }
    return bytes;
}

std::string decoded_in_pieces(std::string_view bytes, std::size_t piece_size) {
    SavedTextDecoder decoder;
    std::string text;
    for (std::size_t at = 0; at < bytes.size(); at += piece_size)
        text += *decoder.decode(bytes.substr(at, piece_size));
    return text + *decoder.finish();
}

TEST(SavedText, EveryEncodingGivesTheSameTextInPiecesOfEverySize) {
    for (const bool big_endian : {false, true}) {
        for (const std::string& bytes :
             {saved_as("aü\r\n東🙂"sv, big_endian), saved_as("\uFEFFaü\r\n東🙂"sv, big_endian),
              saved_as(u"aü\r\n東🙂"sv, big_endian), saved_as(u"\uFEFFaü\r\n東🙂"sv, big_endian),
              saved_as(U"aü\r\n東🙂"sv, big_endian), saved_as(U"\uFEFFaü\r\n東🙂"sv, big_endian)}) {
            for (std::size_t size = 1; size <= bytes.size(); ++size)
                EXPECT_EQ(decoded_in_pieces(bytes, size), "aü\r\n東🙂") << testing::PrintToString(bytes);
        }
    }
}

TEST(SavedText, OtherBytesPassUnchanged) {
    for (const auto bytes : {""sv, "a"sv, "\xEF\xBB"sv, "Z\xFCrich"sv, "ab\0c"sv, "a\uFEFF"sv})
        EXPECT_EQ(*decode_saved_text(bytes), bytes);
}

TEST(SavedText, AMarkAloneIsAnEmptyText) {
    for (const auto bytes : {"\xEF\xBB\xBF"sv, "\xFF\xFE"sv, "\xFE\xFF"sv})
        EXPECT_EQ(*decode_saved_text(bytes), "");
}

TEST(SavedText, AShortFirstLineIsNotHeldBack) {
    for (const auto line : {"\n"sv, "a\n"sv})
        EXPECT_EQ(*SavedTextDecoder().decode(line), line);
}

TEST(SavedText, DamageIsNamedWithItsLineAfterTheTextBeforeIt) {
    SavedTextDecoder decoder;
    EXPECT_EQ(*decoder.decode(saved_as(u"a\n\xD800z"sv, false)), "a\n");
    EXPECT_EQ(decoder.finish().error().message,
              "line 2: the text begins as UTF-16LE but has a damaged character; save it again, as UTF-8");
    EXPECT_EQ(decode_saved_text("\xFE\xFF\0a\0"sv).error().message,
              "line 1: the text begins as UTF-16BE but ends within a character; save it again, as UTF-8");
}

}  // namespace
}  // namespace kvbus
