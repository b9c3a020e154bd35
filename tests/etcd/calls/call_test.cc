// The life of a call: its routing, its refusals, its deadline, and what is counted and logged of it.
#include "etcd/calls/api.h"

namespace kvbus::etcd {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::Not;

bool is_write(const wire::Request& request) {
    return std::holds_alternative<machine::Command>(request.body);
}

class Calls : public ::testing::Test, protected TestApi {
  protected:
    void lose_leader() {
        delays = [](const wire::Request& /*request*/) { return true; };
        gateway.cluster.note(LeaderState::cut_off);
    }
    void become_witness() {
        change_status = [](wire::NodeStatus& status) { status.role = "witness"; };
        advance(1s);
    }
    const MethodStats& stats_of(std::string_view method) {
        return shared.meter.of(*std::ranges::find(all_methods(), method, &Method::name));
    }
    // Returns the log of a call whose requests wait for that time.
    std::string log_of_call(std::string_view method, const Message& request, Duration time) {
        advance(2s);
        return log_of([&] {
            delays = [](const wire::Request& /*request*/) { return true; };
            start(method, request);
            advance(time);
            delays = nullptr;
            settle();
        });
    }

    const pb::Put write = put_of("key", "value");
    const RequestHead needs_leader{.is_grpc = true, .needs_leader = true};
};

TEST_F(Calls, EachPortServesItsOwnMethods) {
    const auto serves = [&](std::string_view method) {
        const TestCall& opened = open(method);
        return !opened.status || opened.status->code != GrpcCode::unimplemented;
    };
    for (const PortKind port : {PortKind::client, PortKind::peer, PortKind::monitoring}) {
        origin->port = port;
        for (const char* method : {"Cluster/MemberList", "Cluster/MemberAdd", "Auth/Authenticate"})
            EXPECT_EQ(serves(method), port != PortKind::monitoring) << method;
        for (const char* method : {"KV/Range", "Watch/Watch", "Auth/UserAdd", "Maintenance/Snapshot"})
            EXPECT_EQ(serves(method), port == PortKind::client) << method;
    }
}

TEST_F(Calls, JsonNeedsAPostThatIsNotFromAWebPage) {
    EXPECT_EQ(call("KV/Put", write, {.is_get = true}).http_status, 405);
    EXPECT_EQ(call("KV/Put", write, {.is_from_web_page = true}).http_status, 403);
    EXPECT_THAT(call("", write, {.target = "/v2/keys/a"}).body, HasSubstr("only etcd's API v3"));
    EXPECT_EQ(revision(), Revision{1});
    for (const char* target : {"/v3/kv/put?a=b", "/v3beta/kv/put", "/v3alpha/kv/put"})
        EXPECT_EQ(call("", write, {.target = target}).http_status, 200) << target;
    options.serves_json = false;
    EXPECT_EQ(call("KV/Put", write, {}).http_status, 404);
    EXPECT_EQ(call("KV/Put", write).status, Status{});
}

TEST_F(Calls, OnlyInJsonIsAnEmptyBodyARequest) {
    TestCall &json = open("Lease/LeaseLeases", {}), &grpc = open("Lease/LeaseLeases"),
             &cut = open("KV/Put", {});
    cut.receiver->receive(R"({"key":)");
    for (const TestCall* each : {&json, &grpc, &cut})
        each->receiver->end_of_body();
    settle();
    EXPECT_EQ(json.http_status, 200);
    EXPECT_EQ(grpc.status->code, GrpcCode::internal);
    EXPECT_EQ(cut.http_status, 400);
}

TEST_F(Calls, AUnaryCallRunsOnlyItsFirstMessage) {
    TestCall& twice = open("KV/Put");
    twice.send(write);
    twice.send(write);
    settle();
    EXPECT_EQ(twice.status, Status{});
    EXPECT_EQ(revision(), Revision{2});
    EXPECT_EQ(shared.quotas.request_bytes.used(), 0U);
}

TEST_F(Calls, AMalformedTimeoutIsRefused) {
    EXPECT_EQ(call("KV/Put", write, {.has_bad_timeout = true, .is_grpc = true}).status->code,
              GrpcCode::invalid_argument);
}

TEST_F(Calls, ADeadlineEndsACallAndCancelsItsWrite) {
    delays = is_write;
    const TestCall& late = start("KV/Put", write, {.timeout = 1s, .is_grpc = true});
    advance(950ms);
    EXPECT_EQ(late.status, std::nullopt);
    advance(350ms);
    EXPECT_EQ(late.status, Status(errors::past_deadline));
}

TEST_F(Calls, AClientThatLeavesCancelsItsWrite) {
    delays = is_write;
    TestCall& abandoned = start("KV/Put", write);
    settle();
    EXPECT_THAT(sent<wire::CancelRequest>(), ::testing::IsEmpty());
    abandoned.leave();
    advance(tick_interval);
    EXPECT_EQ(sent<wire::CancelRequest>().size(), 1U);
    EXPECT_EQ(stats_of("KV/Put").handled.at(static_cast<std::size_t>(GrpcCode::canceled)), 1U);
}

TEST(CallTimeout, IsFiveSecondsAndTwoElectionsButAtMostAMinute) {
    for (const auto& [election, timeout] : {std::pair{1s, 7s}, {5s, 15s}, {50s, 60s}}) {
        Options options = TestApi::usual_options();
        options.election_timeout = election;
        TestApi api(options);
        api.delays = is_write;
        const TestCall& call = api.start("KV/Put", put_of("key", "value"));
        api.advance(timeout - 100ms);
        EXPECT_EQ(call.status, std::nullopt);
        api.advance(500ms);
        EXPECT_EQ(call.status, Status(errors::timed_out));
    }
}

TEST_F(Calls, AWitnessServesOnlyWhatNeedsNoData) {
    become_witness();
    for (const char* method :
         {"Maintenance/Status", "Maintenance/Alarm", "Cluster/MemberList", "Health/Check", "Health/Watch"})
        EXPECT_EQ(open(method).status, std::nullopt) << method;
    for (const char* method : {"KV/Range", "KV/Put", "Cluster/MemberAdd", "Maintenance/Hash", "Lock/Lock"})
        EXPECT_EQ(open(method).status, Status(errors::call_at_witness)) << method;
    EXPECT_EQ(open("KV/Range", {.is_grpc = true, .is_from_client_3_5 = true}).status,
              Status(errors::call_at_witness_3_5));
    for (const char* method : {"Watch/Watch", "Lease/LeaseKeepAlive", "Maintenance/Snapshot"})
        EXPECT_EQ(open(method).status, Status(errors::stream_at_witness)) << method;
    options.is_in_process = false;  // A separate kvetcd has other members to ask.
    EXPECT_EQ(open("KV/Range").status, std::nullopt);
}

TEST_F(Calls, OnlyThoseThatRequireALeaderAreRefusedWithoutOne) {
    lose_leader();
    for (const char* method : {"KV/Put", "Watch/Watch"}) {
        EXPECT_EQ(open(method, needs_leader).status, Status(errors::no_leader));
        EXPECT_EQ(open(method).status, std::nullopt);
    }
}

TEST_F(Calls, AStreamThatRequiresALeaderOutlastsSixElectionTimeouts) {
    for (const auto& [election, patience] : {std::pair{100ms, 6s}, {2000ms, 12s}}) {
        options.election_timeout = election;
        delays = nullptr;
        gateway.cluster.note(LeaderState::known);
        advance(1s);
        const TestCall &strict = open("Watch/Watch", needs_leader), &lenient = open("Watch/Watch");
        lose_leader();
        advance(patience - 100ms);
        EXPECT_EQ(strict.status, std::nullopt);
        advance(500ms);
        EXPECT_EQ(strict.status, Status(errors::no_leader));
        EXPECT_EQ(lenient.status, std::nullopt);
    }
}

TEST_F(Calls, OnlyACallThatRequiresALeaderLearnsThatThereIsNone) {
    intercept = [](wire::Request& request) {
        return std::holds_alternative<wire::RangeRequest>(request.body)
                   ? std::optional(Error{Code::unavailable})
                   : std::nullopt;
    };
    const TestCall &strict = start("KV/Range", range_of("a"), needs_leader),
                   &other = start("KV/Range", range_of("a"));
    advance(8s);
    EXPECT_EQ(strict.status, Status(errors::no_leader));
    EXPECT_EQ(other.status, Status(errors::timed_out));
}

TEST_F(Calls, AShutdownEndsStreamsButAnswersUnaryCalls) {
    const TestCall &stream = open("Lease/LeaseKeepAlive"), &unary = start("KV/Put", write);
    gateway.end_long_lived_calls();
    EXPECT_EQ(stream.status, Status(errors::stopped));
    EXPECT_EQ(open("Watch/Watch").status, Status(errors::stopped));
    EXPECT_EQ(call("KV/Put", write).status, Status{});
    EXPECT_EQ(unary.status, Status{});
}

TEST_F(Calls, OnlyAGrpcStreamSendsItsHeadersAtOnce) {
    EXPECT_TRUE(open("Watch/Watch").has_begun);
    EXPECT_FALSE(open("Watch/Watch", {}).has_begun);
    EXPECT_FALSE(open("KV/Put").has_begun);
}

TEST_F(Calls, AStreamTakesNoRequestWhileItsClientDoesNotRead) {
    TestCall& stream = open("Watch/Watch");
    stream.window = 0;
    pb::WatchRequest progress;
    progress.mutable_progress_request();
    for (int count = 0; count < 3; ++count)
        stream.send(progress);
    settle();
    EXPECT_EQ(stream.replies<pb::WatchReply>().size(), 1U);
    EXPECT_FALSE(stream.receiver->wants_more());
    stream.read();
    settle();
    EXPECT_EQ(stream.replies<pb::WatchReply>().size(), 2U);
}

TEST_F(Calls, WithoutMemoryForRequestsAWatchStreamGetsAnErrorThatClientsResumeAfter) {
    Quota::Charge others(shared.quotas.request_bytes);
    others.set(shared.quotas.request_bytes.capacity());
    TestCall &unary = open("KV/Put"), &watch = open("Watch/Watch"), &renewals = open("Lease/LeaseKeepAlive");
    const std::string large = grpc_frame_of(put_of("key", std::string(100'000, 'v')));
    for (const TestCall* each : {&unary, &watch, &renewals})
        each->receiver->receive(std::string_view(large).substr(0, 90'000));
    EXPECT_EQ(unary.status, Status(errors::too_many_requests));
    EXPECT_EQ(watch.status, Status(errors::stream_overloaded));
    EXPECT_EQ(renewals.status, Status(errors::too_many_requests));
}

TEST_F(Calls, InAFloodOnlyTheFirstRefusalsOfATickAreExplained) {
    Quota::Charge own(shared.quotas.request_bytes, origin->account.request_bytes);
    const RequestHead head{.target = "/etcdserverpb.KV/Put", .is_post = true, .is_grpc = true};
    own.set(shared.quotas.request_bytes.capacity());
    EXPECT_EQ(open("KV/Put", {}).http_status, 429);
    for (std::size_t refused = 1; refused < admission::explained_refusals_max; ++refused) {
        ASSERT_FALSE(drops(gateway, head, *origin));
        ASSERT_EQ(open("KV/Put").status, Status(errors::too_many_requests));
    }
    EXPECT_TRUE(drops(gateway, head, *origin));
    EXPECT_EQ(stats_of("KV/Put").started, admission::explained_refusals_max + 1);
    EXPECT_FALSE(drops(gateway, {.target = head.target, .is_post = true}, *origin));
    EXPECT_FALSE(drops(gateway, {.target = "/etcdserverpb.Watch/Watch", .is_grpc = true}, *origin));
    Origin other;
    EXPECT_FALSE(drops(gateway, head, other));
    advance(tick_interval);
    EXPECT_FALSE(drops(gateway, head, *origin));
}

TEST_F(Calls, WritesWaitForTheCreditOfTheNode) {
    delays = is_write;
    shared.set_write_credit(3000, UINT64_MAX);
    for (int count = 0; count < 5; ++count)
        start("KV/Put", put_of("key", std::string(900, 'v')));
    advance(tick_interval);
    const std::size_t at_node = sent<machine::Command>().size();
    EXPECT_THAT(at_node, ::testing::AllOf(::testing::Ge(1U), ::testing::Le(4U)));
    EXPECT_EQ(shared.queued_calls.used(), 5 - at_node);
    EXPECT_EQ(call("KV/Range", range_of("key")).status, Status{});
    options.threads = 2;
    shared.set_write_credit(3000, 4000);
    EXPECT_EQ(shared.write_credit, 2000U);
}

TEST_F(Calls, AHeaderIsNeverOlderThanOneThatWasSent) {
    shared.note_revision_sent(Revision{90});
    shared.note_revision_sent(Revision{80});
    TestCall& stream = open("Watch/Watch");
    pb::WatchRequest progress;
    progress.mutable_progress_request();
    stream.send(progress);
    settle();
    const pb::Header header = stream.replies<pb::WatchReply>().at(0).header();
    EXPECT_EQ(header.revision(), 90);
    EXPECT_EQ(header.cluster_id(), 7U);
    EXPECT_EQ(header.member_id(), 1U);
    EXPECT_EQ(header.raft_term(), gateway.cluster.header().term);
}

TEST_F(Calls, TheConnectionsRecordAndTheMeterFollowThem) {
    const ClientRecord& record = origin->client;
    delays = is_write;
    const TestCall& unary = start("KV/Put", write);
    TestCall& stream = open("Watch/Watch");
    pb::WatchRequest watch;
    watch.mutable_create_request()->set_key("key");
    stream.send(watch);
    advance(300ms);
    EXPECT_EQ(record.calls, 1U);
    EXPECT_EQ(record.request_bytes, write.ByteSizeLong());
    EXPECT_EQ(record.watches, 1U);
    delays = nullptr;
    settle();
    stream.leave();
    EXPECT_EQ(record.calls + record.request_bytes + record.watches, 0U);
    EXPECT_EQ(record.bytes_in, write.ByteSizeLong() + watch.ByteSizeLong());
    EXPECT_EQ(shared.meter.received_bytes, record.bytes_in);
    EXPECT_EQ(shared.meter.sent_bytes, unary.body.size() + stream.body.size());
    EXPECT_EQ(shared.meter.sent_events, 1U);
    EXPECT_EQ(stats_of("KV/Put").duration_sum_us, 300'000U);
    EXPECT_EQ(stats_of("Watch/Watch").duration_sum_us, 0U);
    EXPECT_EQ(stats_of("Watch/Watch").messages_received, 1U);
    EXPECT_EQ(stats_of("Watch/Watch").messages_sent, 2U);
}

TEST_F(Calls, OnlyASlowRequestForKeysIsLogged) {
    EXPECT_EQ(log_of_call("KV/Put", write, slow_request_min), "");
    EXPECT_THAT(log_of_call("KV/Put", write, slow_request_min + 1ms),
                ::testing::ContainsRegex("a slow request took .* ms: KV/Put of .*key.*, by client 1 at "
                                         "192.0.2.1, reply of [0-9]+ bytes"));
    pb::Range future = range_of("a", "b");
    future.set_revision(99);
    EXPECT_THAT(log_of_call("KV/Range", future, 1s), HasSubstr(", gRPC code 11"));
    EXPECT_THAT(log_of_call("Cluster/MemberList", pb::MemberList(), 1s), Not(HasSubstr("slow")));
    EXPECT_THAT(log_of_call("KV/Put", put_of(std::string(logged_key_bytes, 'k') + "secret", ""), 1s),
                ::testing::AllOf(HasSubstr("slow"), Not(HasSubstr("secret"))));
}

TEST_F(Calls, ASlowTransactionIsKnownByItsFirstKey) {
    pb::Txn compares, puts, reads, deletes;
    compares.add_compare()->set_key("first");
    *puts.add_success()->mutable_request_put() = put_of("first", "");
    *reads.add_success()->mutable_request_range() = range_of("first");
    deletes.add_success()->mutable_request_delete_range()->set_key("first");
    for (pb::Txn* txn : {&compares, &puts, &reads, &deletes}) {
        *txn->add_success()->mutable_request_put() = put_of("second", "");
        EXPECT_THAT(log_of_call("KV/Txn", *txn, 1s), HasSubstr("first"));
    }
}

TEST(ClientRecords, NameTheirAddressAsAUrlDoes) {
    EXPECT_EQ((ClientRecord{.host = "192.0.2.1", .port = 5}.address()), "192.0.2.1:5");
    EXPECT_EQ((ClientRecord{.host = "2001:db8::1", .port = 5}.address()), "[2001:db8::1]:5");
    EXPECT_EQ((ClientRecord{.host = "unix"}.address()), "unix");
}

TEST(BufferShares, DivideTheMemoryAndAlwaysFitTheLargestRequest) {
    const auto in_mebibytes = [](std::uint64_t available, std::size_t request, std::size_t replies) {
        const BufferShares shares = divide_buffers(available << 20, request << 20, replies << 20);
        return std::vector{shares.sorting >> 20,  shares.unsent >> 20,       shares.held >> 20,
                           shares.admitted >> 20, shares.waiting >> 20,      shares.watch_keys >> 20,
                           shares.workers,        shares.password_hash >> 20};
    };
    using ::testing::ElementsAre;
    EXPECT_THAT(in_mebibytes(0, 0, 0), ElementsAre(4, 4, 4, 2, 4, 0, 1, 19));
    EXPECT_THAT(in_mebibytes(0, 10, 1), ElementsAre(40, 40, 40, 2, 16, 0, 1, 19));
    EXPECT_THAT(in_mebibytes(192, 1, 0), ElementsAre(48, 96, 48, 12, 12, 12, 2, 24));
    EXPECT_THAT(in_mebibytes(192, 1, 500), ElementsAre(192, 96, 48, 12, 12, 12, 2, 24));
    EXPECT_THAT(in_mebibytes(4096, 1, 100), ElementsAre(100, 2048, 512, 256, 16, 48, 4, 256));
}

}  // namespace
}  // namespace kvbus::etcd
