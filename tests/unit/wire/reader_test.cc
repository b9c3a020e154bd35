// The rules of reading, which must be the same whether our cursor or msgpack-c takes the bytes apart.
#include "wire/reader.h"

#include <gtest/gtest.h>

#include "base/random.h"
#include "unit/wire/recorded_samples.h"

namespace kvbus::wire {

struct ReaderSample {
    std::uint64_t required = 0;
    std::int64_t number = 5;
    std::string word = "none";
};
void fields(auto& io, Of<ReaderSample> auto& sample) {
    io("required", sample.required);
    io.optional();
    io("number", sample.number);
    io("word", text(sample.word), Size{4});
}

namespace {

using namespace std::string_view_literals;

template <class Source>
struct Reading : testing::Test {
    // The sample and the bytes behind it, or the error.
    static std::string of(std::string_view bytes, bool is_exact = false) {
        Reader<Source> reader("sample", bytes);
        ReaderSample sample;
        reader.array([&](auto& io) {
            if (is_exact) io.exactly();
            fields(io, sample);
        });
        if (!reader.ok()) return reader.take_error().message;
        return std::to_string(sample.required) + " " + std::to_string(sample.number) + " " + sample.word +
               "|" + std::string(reader.rest());
    }
};
using Sources = testing::Types<Cursor, Unpacker>;
TYPED_TEST_SUITE(Reading, Sources);

TYPED_TEST(Reading, MissingFieldsDefaultAndFurtherOnesAreSkipped) {
    EXPECT_EQ(this->of("\x91\x09rest"), "9 5 none|rest");
    EXPECT_EQ(this->of("\x96\x09\xff\xa1x\xc0\x81\x01\x92\x02\x03\xd4\x01\x02rest"), "9 -1 x|rest");
}

TYPED_TEST(Reading, AWrongFieldIsNamedWithItsPosition) {
    EXPECT_EQ(this->of("\x90\x01"), "sample: field 1, required, is missing or of the wrong type");
    EXPECT_EQ(this->of("\x92\x01\xc3"), "sample: field 2, number, is missing or of the wrong type");
    EXPECT_EQ(this->of("\x93\x01\x01\xa5words"), "word: 5 bytes, at most 4");
    EXPECT_EQ(this->of("\x01"), "sample: not a msgpack array");
    EXPECT_EQ(this->of("\x9f\x07"), "sample: not a msgpack array") << "its count cannot be true";
    EXPECT_EQ(this->of({}), "sample: not a msgpack array");
}

TYPED_TEST(Reading, ANumberCountsByItsValueWhateverItsFormat) {
    EXPECT_EQ(this->of("\x92\xd0\x07\xcc\x08"), "7 8 none|");
    EXPECT_EQ(this->of("\x91\xff"), "sample: field 1, required, is missing or of the wrong type");
    EXPECT_EQ(this->of("\x92\x01\xcf\x80\0\0\0\0\0\0\0"sv),
              "sample: field 2, number, is missing or of the wrong type");
}

TYPED_TEST(Reading, ExactlyNeitherSkipsNorDefaults) {
    EXPECT_EQ(this->of("\x93\x01\x02\xa1x", true), "1 2 x|");
    EXPECT_EQ(this->of("\x94\x01\x02\xa1x\x03", true), "array: more fields than this member knows");
    EXPECT_EQ(this->of("\x92\x01\x02", true), "sample: field 3, word, is missing or of the wrong type");
}

TYPED_TEST(Reading, NestingIsBounded) {
    const auto nested = [](int depth) { return "\x94\x01\x02\xa1x" + std::string(depth, '\x91') + "\x01"; };
    EXPECT_EQ(this->of(nested(Cursor::depth_max)), "1 2 x|");
    EXPECT_EQ(this->of(nested(Cursor::depth_max + 1)), "sample: not msgpack after its last known field");
}

TEST(Unpacker, HoldsABoundedNumberOfValues) {
    const std::string bytes =
        std::string("\xdd\x00\x20\x00\x00"sv) + std::string(2 * limits::unpacked_values_max, '\x01');
    Unpacker unpacker(bytes);
    EXPECT_EQ(unpacker.remaining(), limits::unpacked_values_max);
    unpacker.skip();
    EXPECT_FALSE(unpacker.ok());
}

TEST(Unpacker, FindsTheEndOfAValueWhereTheCursorDoes) {
    Random random(1);
    const auto samples = recorded_samples();
    for (int round = 0; round < 20'000; ++round) {
        std::string bytes = samples[random.below(samples.size())].second;
        bytes[random.below(bytes.size())] = static_cast<char>(random.next());
        Cursor cursor(bytes);
        Unpacker unpacker(bytes);
        cursor.skip();
        unpacker.skip();
        ASSERT_EQ(unpacker.ok(), cursor.ok()) << round;
        ASSERT_EQ(unpacker.rest(), cursor.rest()) << round;
    }
}

}  // namespace
}  // namespace kvbus::wire
