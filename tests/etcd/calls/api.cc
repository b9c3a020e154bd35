#include "etcd/calls/api.h"

#include <algorithm>
#include <map>
#include <thread>
#include <utility>

namespace kvbus::etcd {

void PrintTo(const Status& status, std::ostream* out) {
    *out << forms_of(status.code).name << ": " << status.text;
}

void TestCall::send(const Message& request) {
    receiver->receive(is_grpc_ ? grpc_frame_of(request) : json_of(request));
}

void TestCall::read() {
    const bool was_congested = is_congested();
    read_bytes_ = body.size();
    if (was_congested && !has_ended()) receiver->drained();
}

void TestCall::leave() {
    if (receiver) std::exchange(receiver, nullptr)->detach();
}

void TestCall::respond(int code, Content /*content*/, std::string_view whole) {
    http_status = code;
    body = whole;
    if (code == 200) status = Status{};
}

std::size_t TestCall::unsent_on_connection() const {
    return others_unread + (window == SIZE_MAX ? 0 : body.size() - read_bytes_);
}

Options TestApi::usual_options() {
    Options usual;
    usual.endpoints = {"tcp://n1:4370"};
    usual.is_in_process = true;
    usual.progress_interval = std::chrono::seconds{10};
    usual.election_timeout = std::chrono::seconds{1};
    return usual;
}

TestApi::TestApi(Options given)
    : options(std::move(given)),
      gateway(
          shared, {.as_gateway = [this](const std::string& /*url*/) { return pipe; }},
          [this] { return cluster.now(); }, 1) {
    pipe->accept();
    origin->client.host = "192.0.2.1";
    cluster.reply_port(1).take_frame = [this](const node::Route& route, const std::string& frame) {
        if (route.is_of_api) pipe->replies.push(frame);
        return route.is_of_api;
    };
    cluster.advance(std::chrono::seconds{2});
    gateway.cluster.note(LeaderState::known);
    settle();
    EXPECT_NE(gateway.cluster.own_status(), nullptr);
    forget_requests();
}

TestApi::~TestApi() {
    delays = nullptr;
    intercept = nullptr;
    change_status = nullptr;
    calls_.clear();
    settle_until([this] {
        cluster.skip(std::chrono::milliseconds{10});
        return gateway.calls.empty();
    });
    shared.workers.stop();
}

TestCall& TestApi::open(std::string_view method, RequestHead head) {
    const auto found = std::ranges::find(all_methods(), method, &Method::name);
    if (head.target.empty())
        head.target = head.is_grpc ? std::string(found->grpc_path) : "/v3" + std::string(found->json_path);
    head.is_post = !head.is_get;
    TestCall& call = calls_.emplace_back(head.is_grpc);
    call.receiver = route(gateway, std::move(head), origin, call);
    return call;
}

TestCall& TestApi::start(std::string_view method, const Message& request, RequestHead head) {
    TestCall& call = open(method, std::move(head));
    if (call.has_ended()) return call;
    call.send(request);
    call.receiver->end_of_body();
    return call;
}

TestCall& TestApi::call(std::string_view method, const Message& request, RequestHead head) {
    TestCall& started = start(method, request, std::move(head));
    settle_until([&] { return started.has_ended(); });
    return started;
}

// The order is that of ApiLoop.
bool TestApi::turn() {
    const Instant now = cluster.now();
    PollSet polled;
    gateway.poll_for(polled);
    polled.wait({});
    gateway.receive(now, polled);
    if (now >= next_tick_) {
        next_tick_ = now + tick_interval;
        gateway.tick(now);
    }
    gateway.send(now);
    take_requests();
    for (Pending& each : std::exchange(pending_, {})) {
        if (delays && delays(each.request)) {
            pending_.push_back(std::move(each));
        } else {
            forward(std::move(each));
        }
    }
    cluster.settle();
    return !pipe->replies.empty() || gateway.deadline() <= now;
}

void TestApi::take_requests() {
    while (std::optional<std::string> frame = pipe->requests.pop()) {
        std::string context;
        for (wire::RequestReader reader(frames_.emplace_back(std::move(*frame))); !reader.done();) {
            const auto request = std::get<wire::Request>(reader.next());
            sent_.push_back(request);
            const wire::RequestType type = wire::type_of(request);
            if (type == wire::RequestType::addressee || type == wire::RequestType::bearer) {
                wire::append_request(context, request);
            } else {
                pending_.push_back({context, request});
            }
        }
    }
}

void TestApi::forward(Pending pending) {
    const std::optional<Error> error = intercept ? intercept(pending.request) : std::nullopt;
    const wire::RequestType type = wire::type_of(pending.request);
    if (!error && (type != wire::RequestType::status || !change_status)) {
        wire::append_request(pending.context, pending.request);
        return cluster.node(1).client_frame(
            cluster.now(), {.address = Blob::copy_of("api"), .is_in_process = true, .is_of_api = true},
            pending.context);
    }
    wire::NodeStatus status = cluster.node(1).status(cluster.now());
    std::string reply;
    if (error) {
        wire::append_error_reply(reply, {pending.request.id, type, status.header}, error->code,
                                 error->message, Revision{error->first_revision});
    } else {
        change_status(status);
        wire::append_status_reply(reply, {pending.request.id, type, status.header}, status);
    }
    pipe->replies.push(std::move(reply));
}

void TestApi::settle() {
    for (int turns = 0; turn();)
        ASSERT_LT(++turns, 100'000) << "the API does not come to rest";
}

void TestApi::advance(Duration time) {
    settle();
    for (const Instant end = cluster.now() + time; cluster.now() < end; settle())
        cluster.skip(std::min<Duration>(end - cluster.now(), std::chrono::milliseconds{50}));
}

void TestApi::settle_until(const std::function<bool()>& is_done) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes{1};
    for (settle(); !is_done(); settle()) {
        KV_CHECK(std::chrono::steady_clock::now() < deadline, "a call hangs");
        std::this_thread::yield();
    }
}

void TestApi::read_to_end(TestCall& call) {
    settle_until([&] {
        call.read();
        return call.has_ended();
    });
}

void TestApi::apply(machine::Change change) {
    cluster.request(1, "test", {.id = 1, .body = machine::without_session(std::move(change))});
    cluster.settle();
    EXPECT_EQ(node::testing::error_in(cluster.replies(1, "test")).message, "");
}

bool TestApi::has_ended_pins() const {
    std::map<std::uint64_t, bool> has_ended;
    for (const wire::RangeRequest& request : sent<wire::RangeRequest>())
        if (request.paging && request.paging->hold != 0)
            has_ended[request.paging->hold] = request.paging->ends_hold;
    return std::ranges::all_of(has_ended, [](const auto& pin) { return pin.second; });
}

bool is_call_at_node(const wire::Request& request) {
    const auto* range = std::get_if<wire::RangeRequest>(&request.body);
    if (range != nullptr) return !range->paging || range->paging->hold == 0;
    return std::holds_alternative<machine::Command>(request.body);
}

const wire::RangePaging* page_read_in(const wire::Request& request) {
    const auto* range = std::get_if<wire::RangeRequest>(&request.body);
    if (range == nullptr || !range->paging) return nullptr;
    return range->paging->hold != 0 && !range->paging->only_holds ? range->paging.get() : nullptr;
}

pb::Put put_of(const std::string& key, const std::string& value) {
    pb::Put put;
    put.set_key(key);
    put.set_value(value);
    return put;
}

pb::Range range_of(const std::string& key, const std::string& range_end) {
    pb::Range range;
    range.set_key(key);
    range.set_range_end(range_end);
    return range;
}

std::string log_of(const std::function<void()>& run) {
    ::testing::internal::CaptureStderr();
    run();
    return ::testing::internal::GetCapturedStderr();
}

}  // namespace kvbus::etcd
