// Replies that are sent in pages: their pace, their pins, and how they fail.
#include "etcd/calls/api.h"
#include "etcd/replies/pacer.h"

namespace kvbus::etcd {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

// Each test has 3 MB in 30 keys, which take several pages.
class LargeReplies : public ::testing::Test, protected TestApi {
  protected:
    LargeReplies() {
        for (int key = 10; key < 40; ++key)
            put("k" + std::to_string(key), std::string(100'000, 'v'));
        sorted.set_sort_order(pb::Range::DESCEND);
    }

    // The client does not read, so the reply stops after its first page.
    TestCall& begin(std::string_view method, const Message& request, RequestHead head = {.is_grpc = true}) {
        TestCall& call = start(method, request, std::move(head));
        call.window = 0;
        settle();
        EXPECT_FALSE(call.body.empty());
        EXPECT_FALSE(call.has_ended());
        return call;
    }
    void fail_pages_with(Code code) {
        intercept = [code](wire::Request& request) {
            return page_read_in(request) != nullptr ? std::optional(Error{code, "failed"}) : std::nullopt;
        };
    }
    [[nodiscard]] std::vector<wire::RangePaging> pin_requests(bool only_holds) const {
        std::vector<wire::RangePaging> all;
        for (const wire::RangeRequest& request : sent<wire::RangeRequest>())
            if (request.paging && request.paging->hold != 0 && request.paging->only_holds == only_holds)
                all.push_back(*request.paging);
        return all;
    }
    static int keys_in_stream(const TestCall& call) {
        int keys = 0;
        for (const pb::RangeStreamReply& message : call.replies<pb::RangeStreamReply>())
            keys += message.range_response().kvs_size();
        return keys;
    }

    const pb::Range all = range_of("k", "l");
    pb::Range sorted = all;
};

class LargeRanges : public LargeReplies, public ::testing::WithParamInterface<const char*> {};
INSTANTIATE_TEST_SUITE_P(Methods, LargeRanges, ::testing::Values("KV/Range", "KV/RangeStream"));

TEST_P(LargeRanges, WaitForTheirClientAndPinOnlyWhatIsLeft) {
    TestCall& call = begin(GetParam(), all);
    EXPECT_LT(call.body.size(), page_bytes_max + 110'000);
    forget_requests();
    advance(10'100ms);
    EXPECT_THAT(pin_requests(false), ::testing::IsEmpty());
    const std::vector<wire::RangePaging> renewals = pin_requests(true);
    ASSERT_EQ(renewals.size(), 10U);
    EXPECT_GT(renewals.back().hold_key, "k10");
    EXPECT_EQ(renewals.back().hold_range_end, "l");
    EXPECT_EQ(renewals.back().hold_first, revision());
    EXPECT_EQ(renewals.back().hold_last, revision());
    read_to_end(call);
    EXPECT_EQ(call.status, Status{});
    EXPECT_TRUE(has_ended_pins());
}

TEST_P(LargeRanges, AStalledClientLosesItsPinButNotItsReply) {
    TestCall& call = begin(GetParam(), all);
    advance(58s);
    forget_requests();
    advance(1s);
    EXPECT_EQ(pin_requests(true).size(), 1U);
    advance(2s);
    forget_requests();
    advance(5s);
    EXPECT_THAT(pin_requests(true), ::testing::IsEmpty());
    read_to_end(call);
    EXPECT_EQ(call.status, Status{});
}

TEST_P(LargeRanges, ASlowClientThatKeepsReadingKeepsItsPin) {
    TestCall& call = begin(GetParam(), all);
    put("k39", "later");
    compact();
    for (int reads = 0; reads < 3; ++reads) {
        advance(50s);
        call.read();
    }
    read_to_end(call);
    EXPECT_EQ(call.status, Status{});
}

TEST_P(LargeRanges, ANodeKeepsAPinForFifteenSecondsWithoutARenewal) {
    for (const auto pause : {14s, 17s}) {
        intercept = nullptr;
        TestCall& call = begin(GetParam(), all);
        intercept = [](wire::Request& request) {
            const bool renews =
                wire::type_of(request) == wire::RequestType::range && page_read_in(request) == nullptr;
            return renews ? std::optional(Error{Code::internal}) : std::nullopt;
        };
        put("k39", "later");
        compact();
        advance(pause);
        read_to_end(call);
        EXPECT_EQ(call.status, pause < 15s ? Status{} : Status(errors::compacted));
    }
}

TEST_P(LargeRanges, AClientThatLeavesEndsItsPin) {
    begin(GetParam(), all).leave();
    settle();
    EXPECT_TRUE(has_ended_pins());
    EXPECT_EQ(shared.unsent_bytes.used(), 0U);
}

TEST_P(LargeRanges, ADeadlineEndsThePin) {
    const TestCall& call = begin(GetParam(), all, {.timeout = 2s, .is_grpc = true});
    advance(2300ms);
    EXPECT_EQ(call.status, Status(errors::past_deadline));
    EXPECT_TRUE(has_ended_pins());
}

TEST_P(LargeRanges, AShutdownLetsThemFinish) {
    TestCall& call = begin(GetParam(), all);
    gateway.end_long_lived_calls();
    read_to_end(call);
    EXPECT_EQ(call.status, Status{});
}

TEST_P(LargeRanges, OnceBegunTheyOutwaitANodeThatIsBusyOrAway) {
    for (const Code code : {Code::overloaded, Code::unavailable, Code::timeout}) {
        TestCall& call = begin(GetParam(), all);
        fail_pages_with(code);
        call.read();
        advance(30s);
        EXPECT_EQ(call.status, std::nullopt);
        intercept = nullptr;
        advance(10s);
        read_to_end(call);
        EXPECT_EQ(call.status, Status{});
    }
}

TEST_P(LargeRanges, ButNotForEver) {
    TestCall& call = begin(GetParam(), all);
    fail_pages_with(Code::unavailable);
    call.read();
    advance(59s);
    EXPECT_EQ(call.status, std::nullopt);
    advance(2s);
    EXPECT_EQ(call.status, Status(errors::timed_out));
}

TEST_P(LargeRanges, BeforeTheirFirstByteAFailureIsAPlainError) {
    fail_pages_with(Code::unavailable);
    const TestCall& call = start(GetParam(), all);
    advance(8s);
    EXPECT_EQ(call.status, Status(errors::timed_out));
    EXPECT_EQ(call.body, "");
    EXPECT_TRUE(has_ended_pins());
}

TEST_P(LargeRanges, OnlyThoseThatHaveNotBegunWaitForMemory) {
    TestCall& begun = begin(GetParam(), all);
    Quota::Charge others(shared.unsent_bytes);
    others.set(shared.unsent_bytes.capacity() + 1);
    const TestCall& waiting = start(GetParam(), all);
    forget_requests();
    read_to_end(begun);
    EXPECT_EQ(begun.status, Status{});
    for (const wire::RangePaging& page : pin_requests(false))
        EXPECT_EQ(page.bytes_max, 32U << 10);
    EXPECT_EQ(waiting.body, "");
    others.set(0);
    advance(tick_interval);
    EXPECT_EQ(waiting.status, Status{});
}

TEST_P(LargeRanges, TheyWaitWhileTheirConnectionHasMuchUnread) {
    TestCall& call = start(GetParam(), all);
    call.others_unread = shared.unsent_bytes.capacity() * 3 / 4 + 1;
    advance(1s);
    EXPECT_EQ(call.body, "");
    --call.others_unread;
    advance(tick_interval);
    EXPECT_EQ(call.status, Status{});
}

TEST_P(LargeRanges, APageInFlightCountsAsUnsent) {
    delays = [](const wire::Request& request) { return page_read_in(request) != nullptr; };
    start(GetParam(), all);
    advance(1s);
    EXPECT_EQ(pin_requests(false).size(), 1U);
    EXPECT_EQ(shared.unsent_bytes.used(), page_bytes_max);
}

TEST_P(LargeRanges, ASerializableOneIsNoOlderThanWhatWasSent) {
    pb::Range local = all;
    local.set_serializable(true);
    intercept = [this](wire::Request& request) -> std::optional<Error> {
        const auto* range = std::get_if<wire::RangeRequest>(&request.body);
        if (page_read_in(request) != nullptr && !range->serializable) put("k99", "acknowledged");
        return std::nullopt;
    };
    shared.note_revision_sent(Revision{revision().value + 1});
    EXPECT_THAT(call(GetParam(), local).body, HasSubstr("acknowledged"));
}

TEST_F(LargeReplies, ManyAtOnceOnOneConnectionTakeTurns) {
    std::vector<TestCall*> calls;
    for (std::size_t count = 0; count < admission::initial_reads + 8; ++count) {
        calls.push_back(&start("KV/Range", all));
        calls.back()->window = 0;
    }
    advance(1s);
    EXPECT_TRUE(calls.back()->body.empty());
    EXPECT_EQ(call("KV/Range", range_of("k10")).reply<pb::RangeReply>().kvs_size(), 1);
    for (TestCall* each : calls)
        read_to_end(*each);
    EXPECT_EQ(calls.back()->reply<pb::RangeReply>().kvs_size(), 30);
}

TEST_F(LargeReplies, AReplyThatBreaksOffIsAnErrorAndIsLogged) {
    for (const bool is_grpc : {true, false}) {
        intercept = nullptr;
        advance(2s);
        TestCall& call = begin("KV/Range", all, {.is_grpc = is_grpc});
        fail_pages_with(Code::compacted);
        EXPECT_THAT(log_of([&] { read_to_end(call); }), HasSubstr("a reply breaks off: KV/Range of "));
        EXPECT_EQ(call.status, is_grpc ? std::optional<Status>(errors::compacted) : std::nullopt);
        EXPECT_EQ(call.is_aborted, !is_grpc);
        EXPECT_TRUE(has_ended_pins());
    }
}

TEST_F(LargeReplies, RecordsThatDifferFromTheMeasuredOnesAreNotSent) {
    for (const char* value : {"shorter", ""}) {
        TestCall& call = begin("KV/Range", all);
        if (*value == '\0') {
            apply(machine::Delete{.key = "k38"});
        } else {
            put("k39", value);
        }
        intercept = [](wire::Request& request) -> std::optional<Error> {
            if (page_read_in(request) != nullptr)
                std::get<wire::RangeRequest>(request.body).query.revision = {};
            return std::nullopt;
        };
        read_to_end(call);
        EXPECT_EQ(call.status, (Status{GrpcCode::internal, "kvbus: the records of the reply have changed"}));
        intercept = nullptr;
    }
}

TEST_F(LargeReplies, TheFirstPassReadsNoValuesUnlessTheNodeGivesNoSizes) {
    for (const bool gives_sizes : {true, false}) {
        int passes_with_values = 0;
        intercept = [&](wire::Request& request) -> std::optional<Error> {
            if (page_read_in(request) == nullptr) return std::nullopt;
            auto& range = std::get<wire::RangeRequest>(request.body);
            if (range.query.key == "k" && !range.query.keys_only) ++passes_with_values;
            wire::RangePaging paging = *range.paging;
            paging.with_sizes = paging.with_sizes && gives_sizes;
            range.paging = std::make_shared<wire::RangePaging>(paging);
            return std::nullopt;
        };
        EXPECT_EQ(call("KV/Range", all).reply<pb::RangeReply>().kvs_size(), 30);
        EXPECT_EQ(passes_with_values, gives_sizes ? 1 : 2);
    }
}

TEST_F(LargeReplies, AFailureAfterTheWriteSaysThatItWasApplied) {
    pb::Txn txn;
    *txn.add_success()->mutable_request_range() = all;
    for (const bool writes : {false, true}) {
        if (writes) *txn.add_success()->mutable_request_put() = put_of("other", "v");
        intercept = [is_refused = false](wire::Request& request) mutable -> std::optional<Error> {
            if (is_call_at_node(request) && !std::exchange(is_refused, true)) return Error{Code::too_large};
            return page_read_in(request) != nullptr ? std::optional(Error{Code::compacted}) : std::nullopt;
        };
        const Status status = *call("KV/Txn", txn).status;
        EXPECT_EQ(status.code, writes ? GrpcCode::unknown : GrpcCode::out_of_range);
        EXPECT_EQ(status.text.starts_with("kvbus: the write was applied at revision 32,"), writes);
    }
}

TEST_F(LargeReplies, ADeleteWhoseRecordsCannotBeMeasuredDeletesNothing) {
    pb::Delete removal;
    removal.set_key("k");
    removal.set_range_end("l");
    removal.set_prev_kv(true);
    intercept = [is_refused = false](wire::Request& request) mutable -> std::optional<Error> {
        if (is_call_at_node(request) && !std::exchange(is_refused, true)) return Error{Code::too_large};
        return page_read_in(request) != nullptr ? std::optional(Error{Code::permission_denied})
                                                : std::nullopt;
    };
    EXPECT_NE(call("KV/DeleteRange", removal).status, Status{});
    EXPECT_EQ(cluster.node(1).machine().key_count(), 30U);
    EXPECT_TRUE(has_ended_pins());
}

class SortedReplies : public LargeReplies {
  protected:
    SortedReplies() {
        intercept = [](wire::Request& request) {
            return is_call_at_node(request) ? std::optional(Error{Code::too_large}) : std::nullopt;
        };
    }
};

TEST_F(SortedReplies, TheirKeysNeedMemory) {
    shared.sort_bytes.set_capacity(2000);
    EXPECT_THAT(call("KV/Range", sorted).status->text, HasSubstr("exceed max-reply-memory"));
    sorted.set_limit(3);
    EXPECT_EQ(call("KV/Range", sorted).reply<pb::RangeReply>().kvs(0).key(), "k39");
    Quota::Charge others(shared.sort_bytes);
    others.set(3000);
    EXPECT_EQ(call("KV/Range", all).status, Status{});
}

TEST_F(SortedReplies, AStalledOneEndsOnlyIfOthersNeedItsMemory) {
    const TestCall &stalled = begin("KV/Range", sorted), &unsorted = begin("KV/Range", all);
    advance(70s);
    EXPECT_EQ(stalled.status, std::nullopt);
    Quota::Charge others(shared.sort_bytes);
    others.set(shared.sort_bytes.capacity() / 2);
    advance(tick_interval);
    EXPECT_EQ(stalled.status, Status(errors::timed_out));
    EXPECT_EQ(unsorted.status, std::nullopt);
}

TEST_F(LargeReplies, OnlyTheLastMessageOfAStreamHasTheSummary) {
    for (const int limit : {0, 1, 5, 6, 12, 29, 30, 31}) {
        pb::Range limited = all;
        limited.set_limit(limit);
        const TestCall& stream = call("KV/RangeStream", limited);
        EXPECT_EQ(keys_in_stream(stream), limit == 0 ? 30 : std::min(limit, 30));
        std::vector<pb::RangeStreamReply> messages = stream.replies<pb::RangeStreamReply>();
        const pb::RangeReply last = messages.back().range_response();
        EXPECT_GT(last.kvs_size(), 0) << limit;
        EXPECT_EQ(last.more(), limit > 0 && limit < 30) << limit;
        EXPECT_EQ(last.count(), 30);
        EXPECT_EQ(last.header().revision(), 31);
        EXPECT_EQ(last.header().cluster_id(), 7U);
        messages.pop_back();
        for (const pb::RangeStreamReply& message : messages)
            EXPECT_FALSE(message.range_response().has_header() || message.range_response().count() != 0);
    }
}

TEST_F(LargeReplies, AStreamSplitsThePagesOfANodeThatDoesNotCutThem) {
    intercept = [](wire::Request& request) -> std::optional<Error> {
        if (page_read_in(request) != nullptr) std::get<wire::RangeRequest>(request.body).paging = nullptr;
        return std::nullopt;
    };
    const TestCall& stream = call("KV/RangeStream", all);
    EXPECT_EQ(keys_in_stream(stream), 30);
    EXPECT_EQ(stream.replies<pb::RangeStreamReply>().size(), 3U);
}

TEST_F(LargeReplies, AStreamNeitherSortsNorFilters) {
    pb::Range filtered = all;
    filtered.set_min_mod_revision(5);
    for (const pb::Range& range : {sorted, filtered})
        EXPECT_EQ(call("KV/RangeStream", range).status->code, GrpcCode::unimplemented);
    EXPECT_EQ(call("KV/RangeStream", range_of("")).status, Status(errors::no_key));
}

}  // namespace
}  // namespace kvbus::etcd
