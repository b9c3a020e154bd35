// One stream of watches: the order of its replies, its progress notices, slow clients and large revisions.
#include "etcd/calls/api.h"
#include "wire/watch_limit.h"

namespace kvbus::etcd {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class WatchStreams : public ::testing::Test, protected TestApi {
  protected:
    // Watches the keys that begin with "k", unless `change` says otherwise.
    void create(const std::function<void(pb::WatchCreate&)>& change = [](pb::WatchCreate& /*watch*/) {}) {
        pb::WatchRequest request;
        request.mutable_create_request()->set_key("k");
        request.mutable_create_request()->set_range_end("l");
        change(*request.mutable_create_request());
        stream->send(request);
    }
    void create_from(std::int64_t start, bool notifies = false) {
        create([=](pb::WatchCreate& watch) {
            watch.set_start_revision(start);
            watch.set_progress_notify(notifies);
            watch.set_prev_kv(true);
        });
    }
    void cancel(std::int64_t id) {
        pb::WatchRequest request;
        request.mutable_cancel_request()->set_watch_id(id);
        stream->send(request);
    }
    void ask_for_progress() {
        pb::WatchRequest request;
        request.mutable_progress_request();
        stream->send(request);
    }
    void fail_watches_with(const Error& error) {
        intercept = [error](wire::Request& request) {
            return std::holds_alternative<wire::WatchRequest>(request.body) ? std::optional(error)
                                                                            : std::nullopt;
        };
    }

    // The replies since the last call, such as "0 created 1", "0 events 2 3" or "-1 progress 3".
    std::vector<std::string> news() {
        advance(50ms);
        std::vector<std::string> lines;
        const std::vector<pb::WatchReply> all = stream->replies<pb::WatchReply>();
        for (const pb::WatchReply& reply : std::span(all).subspan(std::exchange(seen_, all.size())))
            lines.push_back(std::to_string(reply.watch_id()) + " " + described(reply));
        return lines;
    }

    // Revision 42 deletes 4 MB in 40 keys.
    void delete_much() {
        for (int key = 10; key < 50; ++key)
            put("k" + std::to_string(key), std::string(100'000, 'v'));
        apply(machine::Delete{.key = "k", .range_end = "l"});
    }
    void read_all() {
        for (int reads = 0; reads < 30; ++reads) {
            stream->read();
            advance(50ms);
        }
    }

    TestCall* stream = &open("Watch/Watch");

  private:
    static std::string described(const pb::WatchReply& reply) {
        const std::string at = std::to_string(reply.header().revision());
        if (reply.compact_revision() != 0) return "compacted " + std::to_string(reply.compact_revision());
        if (reply.canceled()) return (reply.created() ? "refused " : "canceled ") + reply.cancel_reason();
        if (reply.created()) return "created " + at;
        if (reply.events().empty()) return "progress " + at;
        if (reply.events_size() > 9) return std::to_string(reply.events_size()) + " events";
        std::string text = "events";
        for (const pb::Event& event : reply.events())
            text += " " + std::to_string(event.kv().mod_revision()) + (event.has_prev_kv() ? "p" : "");
        return text;
    }

    std::size_t seen_ = 0;
};

TEST_F(WatchStreams, RequestsAreAnsweredInTheirOrder) {
    create([](pb::WatchCreate& watch) { watch.set_watch_id(1); });
    create();
    create([](pb::WatchCreate& watch) { watch.set_watch_id(1); });
    create();
    cancel(7);
    cancel(0);
    create([](pb::WatchCreate& watch) { watch.set_range_end("k"); });
    create_from(-1);
    EXPECT_THAT(news(), ElementsAre("1 created 1", "0 created 1", HasSubstr("-1 refused mvcc: duplicate"),
                                    "2 created 1", "0 canceled ", HasSubstr("-1 refused mvcc: watcher range"),
                                    HasSubstr("has been compacted")));
    EXPECT_EQ(shared.watches.used(), 2U);
}

TEST_F(WatchStreams, FiltersLeaveOutTheirKindOfEvent) {
    create([](pb::WatchCreate& watch) { watch.add_filters(pb::WatchCreate::NOPUT); });
    create([](pb::WatchCreate& watch) { watch.add_filters(pb::WatchCreate::NODELETE); });
    news();
    put("k", "v");
    EXPECT_THAT(news(), ElementsAre("1 events 2"));
    apply(machine::Delete{.key = "k"});
    EXPECT_THAT(news(), ElementsAre("0 events 3"));
}

TEST_F(WatchStreams, OnlyLongKeysAreRefusedForMemory) {
    Quota::Charge others(shared.watch_key_bytes);
    others.set(gateway.shares.watch_keys - 2 * wire::short_watch_bytes);
    for (const std::size_t bytes : {2 * wire::short_watch_bytes + 1, 2 * wire::short_watch_bytes,
                                    wire::short_watch_bytes + 1, wire::short_watch_bytes})
        create([=](pb::WatchCreate& watch) { watch.set_key(std::string(bytes - 1, 'k')); });
    EXPECT_THAT(news(), ElementsAre(HasSubstr("too many requests"), "0 created 1",
                                    HasSubstr("too many requests"), "1 created 1"));
}

TEST_F(WatchStreams, ANewWatchGetsNoWriteThatWasAcknowledgedBefore) {
    shared.note_revision_sent(Revision{2});  // as after a reply of another member
    intercept = [this](wire::Request& request) -> std::optional<Error> {
        const auto* watch = std::get_if<wire::WatchRequest>(&request.body);
        if (watch != nullptr && watch->from && revision() == Revision{1}) put("k", "acknowledged");
        return std::nullopt;
    };
    create();
    settle();
    put("k", "new");
    EXPECT_THAT(news(), ElementsAre("0 created 2", "0 events 3"));
}

// A separate kvetcd has outlived the rollback of all members to older disks.
TEST_F(WatchStreams, AWatchBeginsAlthoughTheClusterHasLostARevisionThatWasSent) {
    shared.note_revision_sent(Revision{2});
    intercept = [this](wire::Request& /*request*/) -> std::optional<Error> {
        if (sent<wire::WatchRequest>().size() < 20) return std::nullopt;
        return Error{Code::invalid_argument, "the API repeats its request without end"};
    };
    create();
    create_from(3);
    EXPECT_THAT(news(), ElementsAre("0 created 1", "1 created 1"));
    put("k", "2");
    EXPECT_THAT(news(), ElementsAre("0 events 2"));
}

TEST_F(WatchStreams, AWatchOfAFutureRevisionIsSilentUntilThen) {
    create_from(4, true);
    ask_for_progress();
    advance(25s);
    put("k", "2");
    EXPECT_THAT(news(), ElementsAre("0 created 1"));
    put("k", "3");
    EXPECT_THAT(news(), ElementsAre("0 progress 3"));
    ask_for_progress();
    EXPECT_THAT(news(), ElementsAre("-1 progress 3"));
    put("k", "4");
    EXPECT_THAT(news(), ElementsAre("0 events 4p"));
}

TEST_F(WatchStreams, AWatchMayBeginAtTheCompactedRevisionButNotBefore) {
    for (int count = 0; count < 4; ++count)
        put("k", "v");
    apply(machine::Compact{.revision = Revision{4}});
    create_from(4);
    EXPECT_THAT(news(), ElementsAre("0 created 5", "0 events 4 5p"));
    create_from(2);
    EXPECT_THAT(news(), ElementsAre("1 created 5", "1 compacted 4"));
}

TEST_F(WatchStreams, ANoticeFollowsAWholeIntervalWithoutEvents) {
    create_from(0, true);
    create([](pb::WatchCreate& watch) { watch.set_key("kz"); });
    news();
    put("k", "v");
    put("other", "v");
    advance(19s);
    EXPECT_THAT(news(), ElementsAre("0 events 2"));
    advance(2s);
    EXPECT_THAT(news(), ElementsAre("0 progress 3"));
    advance(10s);
    EXPECT_THAT(news(), ElementsAre("0 progress 3"));
}

TEST_F(WatchStreams, AShutdownSendsALastNoticeToThoseWhoWantOne) {
    create_from(0, true);
    create();
    news();
    put("other", "v");
    const TestCall& other = open("Watch/Watch");
    gateway.end_long_lived_calls();
    EXPECT_EQ(other.status, Status(errors::stopped));
    EXPECT_THAT(news(), ElementsAre("0 progress 2"));
    advance(tick_interval);
    EXPECT_EQ(stream->status, Status(errors::stopped));
}

TEST_F(WatchStreams, AShutdownWaitsForThatNoticeForASecond) {
    create_from(0, true);
    news();
    delays = [](const wire::Request& /*request*/) { return true; };
    gateway.end_long_lived_calls();
    advance(950ms);
    EXPECT_EQ(stream->status, std::nullopt);
    advance(350ms);
    EXPECT_EQ(stream->status, Status(errors::stopped));
}

TEST_F(WatchStreams, AProgressReplyFollowsAllEventsUpToItsRevisionAndNoLaterOne) {
    create();
    news();
    delays = [](const wire::Request& request) {
        return std::holds_alternative<wire::WatchRequest>(request.body);
    };
    put("k", "2");
    news();
    put("k", "3");
    ask_for_progress();
    EXPECT_THAT(news(), IsEmpty());
    put("k", "4");
    delays = nullptr;
    EXPECT_THAT(news(), ElementsAre("0 events 3", "-1 progress 3", "0 events 4"));
}

TEST_F(WatchStreams, TheEventsOfASlowClientWaitInTheHistory) {
    create();
    news();
    stream->window = 0;
    stream->read();
    for (int count = 0; count < 3; ++count) {
        put("k", "v");
        advance(tick_interval);
    }
    EXPECT_THAT(news(), ElementsAre("0 events 2"));
    EXPECT_EQ(shared.paused_watches.used(), 1U);
    stream->read();
    EXPECT_THAT(news(), ElementsAre("0 events 3", "0 events 4"));
}

TEST_F(WatchStreams, WithoutMemoryOnlySmallBatchesAreSent) {
    create();
    news();
    Quota::Charge others(shared.unsent_bytes);
    others.set(shared.unsent_bytes.capacity() + 1);
    put("k", std::string(30'000, 'v'));
    EXPECT_THAT(news(), ElementsAre("0 events 2"));
    put("k", std::string(40'000, 'v'));
    advance(1s);
    EXPECT_THAT(news(), IsEmpty());
    others.set(0);
    advance(tick_interval);
    EXPECT_THAT(news(), ElementsAre("0 events 3"));
    EXPECT_EQ(shared.unsent_bytes.used(), 0U);
}

TEST_F(WatchStreams, AFailureEndsTheWatchOnlyIfAnotherMemberWouldFailToo) {
    create();
    news();
    fail_watches_with({Code::too_large, "failed"});
    put("k", "v");
    EXPECT_THAT(news(), ElementsAre("0 events 2", HasSubstr("0 canceled kvbus: ")));
    for (const auto& [code, text] :
         {std::pair{Code::damaged, "failed"}, {Code::permission_denied, "log in"}}) {
        intercept = nullptr;
        stream = &open("Watch/Watch");
        create();
        settle();
        fail_watches_with({code, "failed"});
        put("k", "v");
        advance(20s);
        EXPECT_EQ(stream->status->code, GrpcCode::unavailable);
        EXPECT_THAT(stream->status->text, HasSubstr(text));
    }
}

TEST_F(WatchStreams, ALargeRevisionIsOneMessageAtThePaceOfItsClient) {
    delete_much();
    put("k", "after");
    stream->window = 1000;
    create_from(42);
    advance(1s);
    EXPECT_THAT(stream->body.size(), ::testing::AllOf(::testing::Gt(100'000U), ::testing::Lt(700'000U)));
    EXPECT_THAT(shared.unsent_events.used(), ::testing::AllOf(::testing::Gt(30U), ::testing::Lt(40U)));
    cancel(0);
    compact();
    advance(20s);
    read_all();
    EXPECT_THAT(news(), ElementsAre("0 created 43", "0 40 events", "0 canceled "));
    EXPECT_EQ(shared.meter.sent_events, 40U);
}

TEST_F(WatchStreams, OtherWatchesWaitForALargeRevision) {
    delete_much();
    create([](pb::WatchCreate& watch) { watch.set_key("a"), watch.set_range_end("b"); });
    stream->window = 1000;
    create_from(42);
    advance(1s);
    put("a", "meanwhile");
    advance(1s);
    read_all();
    EXPECT_THAT(news(), ElementsAre("0 created 42", "1 created 42", "1 40 events", "0 events 43"));
}

TEST_F(WatchStreams, ALargeRevisionComesInFragmentsIfTheClientAsks) {
    delete_much();
    create([](pb::WatchCreate& watch) {
        watch.set_start_revision(42);
        watch.set_prev_kv(true);
        watch.set_fragment(true);
    });
    advance(1s);
    const std::vector<pb::WatchReply> replies = stream->replies<pb::WatchReply>();
    ASSERT_GT(replies.size(), 3U);
    int events = 0;
    for (const pb::WatchReply& reply : std::span(replies).subspan(1)) {
        EXPECT_EQ(reply.fragment(), &reply != &replies.back());
        events += reply.events_size();
    }
    EXPECT_EQ(events, 40);
}

TEST_F(WatchStreams, ALargeRevisionIsOneLineOfJson) {
    delete_much();
    stream = &open("Watch/Watch", {});
    create_from(42);
    advance(1s);
    const std::string_view opening = R"({"result":)", body = stream->body;
    std::string_view line = body.substr(body.find('\n') + 1);
    ASSERT_TRUE(line.starts_with(opening) && line.ends_with("}\n"));
    pb::WatchReply reply;
    EXPECT_EQ(parse_json(line.substr(opening.size(), line.size() - opening.size() - 2), reply), std::nullopt);
    EXPECT_EQ(reply.events_size(), 40);
}

TEST_F(WatchStreams, ALargeRevisionThatBreaksOffEndsTheStream) {
    delete_much();
    const std::function<std::optional<Error>(wire::Request&)> faults[] = {
        [](wire::Request& request) {
            return std::holds_alternative<wire::WatchRequest>(request.body)
                       ? std::optional(Error{Code::compacted, "gone"})
                       : std::nullopt;
        },
        [](wire::Request& request) -> std::optional<Error> {
            if (auto* watch = std::get_if<wire::WatchRequest>(&request.body)) watch->prev_kv = false;
            return std::nullopt;
        }};
    for (const auto& fault : faults) {
        intercept = nullptr;
        stream = &open("Watch/Watch");
        stream->window = 1000;
        create_from(42);
        advance(1s);
        intercept = fault;
        read_all();
        EXPECT_EQ(stream->status->code, GrpcCode::unavailable);
        EXPECT_THAT(stream->status->text, HasSubstr("a large revision is cut short"));
    }
}

}  // namespace
}  // namespace kvbus::etcd
