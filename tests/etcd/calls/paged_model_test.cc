// Random calls give the same reply in pages as in one piece.
#include "base/random.h"
#include "etcd/calls/api.h"

namespace kvbus::etcd {
namespace {

// Draws calls on the keys "a" to "l".
class RandomCalls {
  public:
    explicit RandomCalls(std::uint64_t seed) : random(seed) {}

    std::string key() { return std::string(1, static_cast<char>('a' + random.below(12))); }
    std::string value() {
        return std::string(random.below(4) * 50, static_cast<char>('p' + random.below(3)));
    }

    pb::Range range(Revision oldest, Revision newest) {
        const auto revision = [&] {
            return static_cast<std::int64_t>(random.between(oldest.value, newest.value));
        };
        pb::Range range = range_of(key(), range_end());
        if (random.chance(0.4)) range.set_limit(static_cast<std::int64_t>(random.between(1, 5)));
        if (random.chance(0.2)) range.set_revision(revision());
        if (random.chance(0.4)) range.set_sort_order(static_cast<pb::Range::Order>(random.below(3)));
        if (random.chance(0.4)) range.set_sort_target(static_cast<pb::Range::Target>(random.below(5)));
        if (random.chance(0.15)) range.set_min_mod_revision(revision());
        range.set_keys_only(random.chance(0.2));
        range.set_count_only(random.chance(0.05));
        return range;
    }

    pb::Delete removal() {
        pb::Delete removal;
        removal.set_key(key());
        removal.set_range_end(range_end());
        removal.set_prev_kv(true);
        return removal;
    }

    // Some of these write a key twice, and are refused.
    void fill(pb::Txn& txn, Revision oldest, Revision newest, int depth = 1) {
        const bool fails = random.chance(0.3);
        if (fails) {
            txn.add_compare()->set_key("absent");
            txn.mutable_compare(0)->set_version(1);
        }
        for (std::uint64_t count = random.between(1, 4); count > 0; --count) {
            pb::Operation& operation = fails ? *txn.add_failure() : *txn.add_success();
            const std::uint64_t kind = random.below(depth > 0 ? 7 : 6);
            if (kind < 3) {
                *operation.mutable_request_range() = range(oldest, newest);
            } else if (kind < 5) {
                *operation.mutable_request_put() = put_of(key(), value());
                operation.mutable_request_put()->set_prev_kv(random.chance(0.5));
            } else if (kind == 5) {
                *operation.mutable_request_delete_range() = removal();
                operation.mutable_request_delete_range()->set_prev_kv(random.chance(0.7));
            } else {
                fill(*operation.mutable_request_txn(), oldest, newest, depth - 1);
            }
        }
    }

    Random random;

  private:
    std::string range_end() {
        if (random.chance(0.2)) return {};
        return random.chance(0.3) ? open_end() : std::string(1, static_cast<char>('f' + random.below(8)));
    }
};

void overwrite_and_compact(TestApi& api) {
    for (const char key : std::string_view("bdfhjl"))
        api.put(std::string(1, key), "later");
    api.compact();
}

// The node of `paged` finds each answer too large, and gives one or two records a page. In half of the
// calls, the records are overwritten and compacted as soon as the reply has its revision.
TEST(PagedReplies, EqualWholeOnes) {
    RandomCalls draw(1);
    TestApi whole, paged;
    Revision oldest{1};
    int pages = 0, compactions = 0;
    for (int round = 0; round < 400; ++round) {
        for (int count = 0; count < 4; ++count) {
            const std::string key = draw.key(), value = draw.value();
            whole.put(key, value);
            paged.put(key, value);
        }
        pb::Range range = draw.range(oldest, whole.revision());
        pb::Delete removal = draw.removal();
        pb::Txn txn;
        draw.fill(txn, oldest, whole.revision());
        const std::pair<std::string_view, const Message*> calls[] = {
            {"KV/Range", &range}, {"KV/DeleteRange", &removal}, {"KV/Txn", &txn}, {"KV/Txn", &txn}};
        const auto [method, request] = calls[round % 4];
        SCOPED_TRACE(request->ShortDebugString());

        const bool compacts = draw.random.chance(0.5);
        bool is_refused = false, has_revision = false, has_compacted = false;
        paged.intercept = [&](wire::Request& sent) -> std::optional<Error> {
            if (is_call_at_node(sent)) {
                has_revision = std::exchange(is_refused, true);
                return has_revision ? std::nullopt : std::optional(Error{Code::too_large, "too large"});
            }
            if (page_read_in(sent) == nullptr) return std::nullopt;
            if (compacts && has_revision && !std::exchange(has_compacted, true)) overwrite_and_compact(paged);
            has_revision = has_revision || round % 4 == 0;
            wire::RangePaging small = *page_read_in(sent);
            small.bytes_max = 300;
            std::get<wire::RangeRequest>(sent.body).paging = std::make_shared<wire::RangePaging>(small);
            ++pages;
            return std::nullopt;
        };
        const RequestHead head{.is_grpc = draw.random.chance(0.7)};
        const TestCall &expected = whole.call(method, *request, head),
                       &got = paged.call(method, *request, head);
        ASSERT_EQ(got.status, expected.status);
        const auto as_text = [&](const TestCall& call) {
            if (call.status != Status{}) return call.body;
            if (request == &range) return call.reply<pb::RangeReply>().DebugString();
            if (request == &removal) return call.reply<pb::DeleteReply>().DebugString();
            return call.reply<pb::TxnReply>().DebugString();
        };
        ASSERT_EQ(as_text(got), as_text(expected));
        ASSERT_TRUE(paged.has_ended_pins());
        ASSERT_EQ(paged.shared.sort_bytes.used(), 0U);
        paged.forget_requests();
        if (!has_compacted) continue;
        overwrite_and_compact(whole);
        oldest = whole.revision();
        ++compactions;
    }
    EXPECT_GT(pages, 1500);
    EXPECT_GT(compactions, 50);
}

}  // namespace
}  // namespace kvbus::etcd
