#include "etcd/replies/layout.h"

#include <google/protobuf/util/message_differencer.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "etcd/http/framing.h"
#include "etcd/services/translation.h"

namespace kvbus::etcd {
namespace {

// Builds a random reply twice: whole, and with gaps.
struct LaidOutReply {
    Random& random;
    bool is_grpc;
    std::vector<Gap> gaps{};
    std::vector<std::string> fillings{};

    std::uint64_t any_number() { return random.below(2) == 0 ? 0 : std::uint64_t{1} << random.below(64); }

    void add_records(const Message& owner, int field, std::uint64_t count, const auto& add_to_whole) {
        std::vector<KeyValue> records;
        std::size_t bytes = 0;
        while (records.size() < count) {
            KeyValue copy = records.emplace_back(KeyValue{"k", std::string(random.below(3) * 100, '\xff'),
                                                          Revision{any_number()}, Revision{any_number()},
                                                          any_number(), LeaseId{any_number()}});
            bytes += grpc_bytes_of(copy, copy.value.size());
            *add_to_whole() = message_of(copy);
        }
        fillings.push_back(encode_elements(records, field, is_grpc).substr(is_grpc || count == 0 ? 0 : 1));
        gaps.push_back({&owner, field, count, bytes});
    }

    void fill(pb::TxnReply& bare, pb::TxnReply& whole, int depth) {
        bare.mutable_header()->set_revision(7);
        bare.set_succeeded(random.below(2) == 0);
        whole = bare;
        for (std::uint64_t count = random.below(5); count > 0; --count) {
            pb::OperationReply &left = *bare.add_responses(), &right = *whole.add_responses();
            const std::uint64_t kind = random.below(depth > 0 ? 3 : 2);
            if (kind == 0) {
                pb::RangeReply* range = right.mutable_response_range();
                add_records(*left.mutable_response_range(), pb::RangeReply::kKvsFieldNumber, random.below(4),
                            [&] { return range->add_kvs(); });
            } else if (kind == 1) {
                pb::PutReply* put = right.mutable_response_put();
                add_records(*left.mutable_response_put(), pb::PutReply::kPrevKvFieldNumber, random.below(2),
                            [&] { return put->mutable_prev_kv(); });
            } else {
                fill(*left.mutable_response_txn(), *right.mutable_response_txn(), depth - 1);
            }
        }
    }
};

TEST(Layout, TheTextsAndTheirGapsAreTheWholeMessage) {
    Random random(1);
    for (int round = 0; round < 600; ++round) {
        LaidOutReply reply{random, round % 2 == 0};
        pb::TxnReply bare, whole, decoded;
        reply.fill(bare, whole, 3);
        const Layout layout = lay_out(bare, reply.gaps, reply.is_grpc);
        std::string bytes = layout.texts.front();
        for (std::size_t gap = 0; gap < reply.gaps.size(); ++gap)
            bytes += reply.fillings[gap] + layout.texts.at(gap + 1);
        MessageReader reader(reply.is_grpc, 1 << 20);
        reader.append(bytes);
        ASSERT_TRUE(reader.front()) << round;
        ASSERT_FALSE(reply.is_grpc ? parse_binary(*reader.front(), decoded) : parse_json(bytes, decoded))
            << bytes;
        ASSERT_TRUE(google::protobuf::util::MessageDifferencer::Equals(decoded, whole)) << round;
    }
}

TEST(Layout, AnEventHasTheBytesThatLibprotobufWrites) {
    Random random(1);
    LaidOutReply numbers{random, true};
    const auto any_record = [&] {
        return KeyValue{std::string(1 + random.below(200), 'k'),
                        std::string(random.below(3) * 9000, '\xff'),
                        Revision{numbers.any_number()},
                        Revision{numbers.any_number()},
                        numbers.any_number(),
                        LeaseId{numbers.any_number()}};
    };
    for (int round = 0; round < 600; ++round) {
        WatchEvent event{.is_put = random.below(2) == 0, .kv = any_record()};
        if (random.below(2) == 0) event.previous = any_record();
        const std::string encoded = encode_event(event);

        if (!event.is_put) event.kv = {.key = event.kv.key, .mod_revision = event.kv.mod_revision};
        pb::WatchReply reply;
        pb::Event& expected = *reply.add_events();
        expected.set_type(event.is_put ? pb::Event::PUT : pb::Event::DELETE);
        *expected.mutable_kv() = message_of(event.kv);
        if (event.previous) *expected.mutable_prev_kv() = message_of(*event.previous);
        ASSERT_EQ(encoded, reply.SerializeAsString()) << round;
    }
}

}  // namespace
}  // namespace kvbus::etcd
