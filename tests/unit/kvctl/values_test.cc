#include <random>

#include <gmock/gmock.h>

#include "bolt/etcd/protobuf.h"
#include "unit/kvctl/value_checks.h"

namespace kvbus::kvctl::values {
namespace {

using namespace std::string_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

std::string varint(std::uint64_t number) {
    std::string bytes;
    bolt::append_varint(bytes, number);
    return bytes;
}
std::string number(std::uint64_t id, std::int64_t value) {
    return varint(id << 3) + varint(static_cast<std::uint64_t>(value));
}
std::string field(std::uint64_t id, const std::string& bytes) {
    return varint(id << 3 | 2) + varint(bytes.size()) + bytes;
}
std::string pair_of(const std::string& key, const std::string& value) {
    return field(1, key) + field(2, value);
}
std::string stored(const std::string& kind, const std::string& body, const std::string& version = "v1") {
    return "k8s\0"s + pair_of(pair_of(version, kind), body);
}
std::string secret(const std::string& password) {
    return stored("Secret", pair_of(field(1, "db") + field(12, pair_of("applied", password)),
                                    pair_of("password", password)));
}

class Values : public testing::Test {
  protected:
    [[nodiscard]] std::vector<std::string> diff(const std::string& before, const std::string& after) const {
        return difference_lines(decoder_.decode(before), decoder_.decode(after), 3);
    }

    Decoder decoder_{*parse_proto_text(sample_proto)}, without_schema_{Schema{}};
    std::string toy_ =
        stored("Toy", field(1, field(1, "top") + field(17, "managed")) + number(2, 0) +
                          field(3, number(2, -1) + field(4, "a\nb\n")) + field(3, "") + field(4, "") +
                          field(5, number(1, 86'400) + number(2, 5000)) + field(6, number(2, 80)) +
                          field(6, number(1, 1) + field(3, "80")) + field(7, number(9, 1)) +
                          field(8, field(1, R"({"a":"no"})")) + field(99, "newer"));
};

TEST_F(Values, AnObjectLooksAsInKubectl) {
    EXPECT_EQ(decoder_.decode(toy_).title, "Toy top");
    EXPECT_EQ(decoder_.decode(toy_).text(), R"(apiVersion: v1
kind: Toy
metadata:
  name: top
count: 0
parts:
  - count: -1
    label: |
      a
      b
  - {}
made: "1970-01-02T00:00:00.000005Z"
ports:
  - 80
  - "80"
isNew: true
extra:
  a: "no"
"99": newer
)");
}

TEST_F(Values, WithoutItsSchemaAnObjectHasMetadataAndNumbers) {
    const std::string bytes =
        stored("Toy", pair_of(field(1, "web") + field(3, "shop"), number(1, 3)), "core.example.com/v1");
    for (const Decoder& decoder : {decoder_, without_schema_}) {
        EXPECT_THAT(json_of(*decoder.decode(bytes).tree),
                    HasSubstr(R"("metadata":{"name":"web","namespace":"shop"},"2":{"1":3}})"));
        EXPECT_THAT(decoder.decode(bytes).note, HasSubstr("the schemas lack"));
    }
}

TEST_F(Values, NoFormOfASecretShowsItsData) {
    const std::string
        whole = secret("hunter"),
        json = R"({"kind":"Secret","apiVersion":"v1","data":{"a":"aHVudGVy"},"stringData":{"a":"hunter"}})";
    for (const Decoder& decoder : {decoder_, without_schema_}) {
        for (const std::string& bytes : {whole, whole + "\xff", whole.substr(0, whole.size() - 1), json}) {
            const Decoded value = decoder.decode(bytes);
            std::string shown = value.text() + summary(value);
            for (const std::string& other : {secret("other"), "text"s, "{}"s, R"({"data":1,"data":2})"s})
                for (const std::string& line : difference_lines(value, decoder.decode(other), 99))
                    shown += line;
            const auto has_data = testing::ContainsRegex("hunte|aHVudGV");
            EXPECT_THAT(shown, Not(has_data));
            EXPECT_THAT(decoder.decode(bytes, Secrets::shown).text(), has_data);
        }
    }
    EXPECT_THAT(diff(whole, secret("other")), testing::Contains("data.password: (hidden) -> (hidden)"));
}

TEST_F(Values, EncryptedAndOtherBinaryValues) {
    EXPECT_EQ(decoder_.decode("k8s:enc:aescbc:v1:key1:\xff:x").text(),
              "(encrypted by the API server with aescbc:v1:key1, 26 B)\n");
    EXPECT_EQ(decoder_.decode("caf\xe9\n\x1b[2J").text(), "caf\\xe9\n\\x1b[2J\n");
    EXPECT_FALSE(decoder_.decode("{}\0more"s).tree);
}

TEST_F(Values, JsonDiffersByField) {
    EXPECT_THAT(
        diff(R"({"a.b":18446744073709551616,"c":[1,3]})", R"({"c":[1,2,3],"a.b":18446744073709551617})"),
        ElementsAre(R"(["a.b"]: 18446744073709551616 -> 18446744073709551617)", "c[1]: (none) -> 2"));
    EXPECT_THAT(diff(R"([{"name":"a"},{"name":"b","n":1}])", R"([{"name":"b","n":"1"}])"),
                ElementsAre(R"([a].name: "a" -> (none))", R"([b].n: 1 -> "1")"));
    EXPECT_THAT(diff(R"([{"name":"a"},{"name":"b"}])", R"([{"name":"b"},{"name":"a"}])"),
                ElementsAre(R"([0].name: "a" -> "b")", R"([1].name: "b" -> "a")"));
    EXPECT_THAT(diff("[1]", "[ 1]"), ElementsAre(R"("[1]" -> "[ 1]")"));
    EXPECT_EQ(diff("[]", "[1,2,3,4,5]").back(), "and 2 more");
}

TEST_F(Values, TextAndBytesDifferInAStretchWithContext) {
    EXPECT_THAT(diff("a\nb\nc\nd\n", "new\na\nb\nC\nd\n"),
                ElementsAre(R"(line 1: (none) -> "new")", R"(line 4: "c" -> "C")"));
    const std::string same(500, 'x'), context(30, 'x');
    EXPECT_THAT(diff(same + "\xfe", same + "\xff"),
                ElementsAre("byte 500: ...\"" + context + "\\xfe\" -> ...\"" + context + "\\xff\""));
}

TEST_F(Values, DecodingIsBounded) {
    std::string deep, wide;
    for (int level = 0; level < 2000; ++level)
        deep = field(3, deep);
    for (std::size_t count = 0; count <= nodes_max; ++count)
        wide += "\x10\x01";
    for (const std::string& body : {deep, wide})
        EXPECT_THAT(decoder_.decode(stored("Toy", body)).note, HasSubstr("too large"));
    EXPECT_FALSE(decoder_.decode(std::string(100'000, '[') + std::string(100'000, ']')).tree);
}

TEST_F(Values, AWrongSchemaIsRefused) {
    EXPECT_THAT(
        parse_proto_text("message A {\noptional int32 a = 1\noptional int32 b = 2; }").error().message,
        HasSubstr("line 3"));
    EXPECT_FALSE(parse_proto_text("message A {"));
    EXPECT_FALSE(parse_descriptor_set(sample_proto));
}

TEST_F(Values, RandomDamageBreaksNothing) {
    std::mt19937 random(1);
    for (const std::string& sample :
         {toy_, secret("x"), json_of(*decoder_.decode(toy_).tree), std::string(sample_proto)}) {
        for (int round = 0; round < 1000; ++round) {
            std::string bytes = sample;
            for (int change = 0; change <= round % 3; ++change)
                bytes[random() % bytes.size()] = static_cast<char>(random());
            if (round % 10 == 0) bytes.resize(random() % bytes.size());
            check_any_values(round % 4 == 1 ? without_schema_ : decoder_, sample, bytes);
            if (const Result<Schema> schema = parse_proto_text(bytes))
                check_any_values(Decoder(*schema), secret("x"), toy_);
        }
    }
}

}  // namespace
}  // namespace kvbus::kvctl::values
