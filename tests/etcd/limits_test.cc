#include <list>

#include <gtest/gtest.h>

#include "base/random.h"
#include "etcd/etcd.pb.h"
#include "etcd/limits/quota.h"
#include "etcd/limits/request_shape.h"

namespace kvbus::etcd {
namespace {

using namespace std::string_literals;

std::string copies_of(const std::string& part, std::size_t count) {
    std::string all;
    while (count-- > 0)
        all += part;
    return all;
}

TEST(Quota, GreedyConnectionsLeaveRoomAndGiveAllBack) {
    Quota quota(4000);
    std::list<std::size_t> accounts;
    std::list<Quota::Charge> charges;
    for (int connection = 0; connection < 30; ++connection) {
        std::size_t& account = accounts.emplace_back();
        do {
            charges.emplace_back(quota, account).set(1);
        } while (!charges.back().is_excessive());
        charges.pop_back();
        EXPECT_GE(account, connection == 0 ? 3000U : 10U);
    }
    EXPECT_LT(quota.used(), 4000U);
    charges.clear();
    EXPECT_EQ(quota.used(), 0U);
}

TEST(RequestShape, CountsEveryKindOfListInBothEncodings) {
    for (const std::size_t count : {request_elements_max, request_elements_max + 1}) {
        pb::Txn flat, nested;
        pb::WatchRequest packed;
        pb::MemberAdd strings;
        pb::Txn& inner = *nested.add_success()->mutable_request_txn();
        for (std::size_t i = 0; i < count; ++i) {
            flat.add_compare();
            if (i > 0) inner.add_failure();
            packed.mutable_create_request()->add_filters(pb::WatchCreate::NOPUT);
            strings.add_peerurls(R"(",[{'\)");
        }
        for (const Message* each : std::initializer_list<const Message*>{&flat, &nested, &packed, &strings}) {
            EXPECT_EQ(check_binary_shape(each->SerializeAsString(), *each).has_value(),
                      count > request_elements_max);
            EXPECT_EQ(check_json_shape(json_of(*each), *each).has_value(), count > request_elements_max);
        }
    }
}

TEST(RequestShape, CountsUnknownFields) {
    for (const std::size_t count : {request_fields_max, request_fields_max + 1}) {
        const std::string in_group = '\x7b' + copies_of("\x08\x01", count - 1) + '\x7c';
        for (const std::string& bytes : {copies_of("\x7a\0"s, count), in_group})
            EXPECT_EQ(check_binary_shape(bytes, pb::Put()).has_value(), count > request_fields_max);
        EXPECT_EQ(check_json_shape('{' + copies_of(R"('"':1,)", count) + '}', pb::Put()).has_value(),
                  count > request_fields_max);
    }
}

TEST(RequestShape, PassesAllThatLibprotobufCanDecode) {
    pb::Txn padding;
    padding.add_compare()->set_key(std::string(request_elements_max, 'k'));
    Random random(1);
    int decoded = 0;
    for (int round = 0; round < 50'000; ++round) {
        std::string bytes = padding.SerializeAsString();
        for (std::uint64_t left = random.below(10); left > 0; --left)
            bytes += static_cast<char>(random.below(random.below(4) == 0 ? 256 : 24));
        const bool is_refused = check_binary_shape(bytes, padding).has_value();
        if (!pb::Txn().ParseFromString(bytes)) continue;
        ++decoded;
        ASSERT_FALSE(is_refused) << round;
    }
    EXPECT_GT(decoded, 5000);
}

}  // namespace
}  // namespace kvbus::etcd
