#include "kvctl/served_nodes.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "base/check.h"
#include "base/clock.h"
#include "client/extensions.h"

namespace kvbus::kvctl {
namespace {

constexpr std::chrono::milliseconds server_step{1};

node::Config without_batch_wait(node::Config config) {
    config.write_batch_wait_max = {};
    return config;
}

}  // namespace

ServedNodes::ServedNodes(int size, node::Config config)
    : cluster_(size, without_batch_wait(std::move(config))) {
    for (int node = 1; node <= size; ++node) {
        globals.endpoints.push_back("tcp://n" + std::to_string(node) + ":4370");
        cluster_.reply_port(node).take_frame = [this](const node::Route& route, const std::string& frame) {
            if (route.connection != 0) connections_[route.connection - 1].pipe->replies.push(frame);
            return route.connection != 0;
        };
    }
    cluster_.elect(1);
    cluster_.advance(std::chrono::seconds{2});
    server_ = std::jthread([this](const std::stop_token& stop) { serve(stop); });
    globals.timeout = std::chrono::minutes{1};
    client = client::make_hosted({.endpoints = globals.endpoints, .timeout = std::chrono::minutes{1}},
                                 {.dial = [this](const std::string& url) { return dial(url); }});
}

ServedNodes::~ServedNodes() {
    client.reset();
}

Revision ServedNodes::apply(machine::Change change) {
    const std::lock_guard lock(mutex_);
    cluster_.request(1, "test", {.id = 1, .body = machine::without_session(std::move(change))});
    for (cluster_.settle(); cluster_.reply_port(1).by_address["test"].empty();)
        cluster_.advance(server_step);
    EXPECT_EQ(node::testing::error_in(cluster_.replies(1, "test")).message, "");
    return cluster_.node(1).machine().revision();
}

// In longer steps, the nodes would take themselves for paused.
void ServedNodes::pass(Duration time) {
    const std::lock_guard lock(mutex_);
    for (const Instant end = cluster_.now() + time; cluster_.now() < end; cluster_.settle())
        cluster_.skip(std::min<Duration>(end - cluster_.now(), std::chrono::milliseconds{50}));
}

void ServedNodes::intercept(Intercept given) {
    const std::lock_guard lock(mutex_);
    intercept_ = std::move(given);
}

wire::NodeStatus ServedNodes::status() {
    const std::lock_guard lock(mutex_);
    return cluster_.node(1).status(cluster_.now());
}

std::uint64_t ServedNodes::state_hash() {
    const std::lock_guard lock(mutex_);
    return cluster_.node(1).machine().state_hash();
}

std::shared_ptr<FramePipe> ServedNodes::dial(const std::string& url) {
    const std::lock_guard lock(mutex_);
    const auto pipe = std::make_shared<FramePipe>(wake_);
    pipe->accept();
    connections_.push_back({std::stoi(url.substr(url.find('n') + 1)), pipe});
    return pipe;
}

void ServedNodes::serve(const std::stop_token& stop) {
    while (!stop.stop_requested()) {
        PollSet polled;
        polled.add(wake_->fd());
        polled.wait(server_step);  // The thread of a history on disk does not wake this one.
        wake_->clear();
        const std::lock_guard lock(mutex_);
        for (std::size_t each = 0; each < connections_.size(); ++each)
            while (const std::optional<std::string> frame = connections_[each].pipe->requests.pop())
                pass_on(each, *frame);
        if (is_clock_running_) cluster_.skip(server_step);
        cluster_.settle();
        for (const Connection& each : connections_)
            each.pipe->replies.flush();
    }
}

void ServedNodes::pass_on(std::size_t connection, const std::string& frame) {
    const auto& [number, pipe] = connections_[connection];
    node::Node& node = cluster_.node(number);
    std::string accepted, refusals;
    for (wire::RequestReader reader(frame); !reader.done();) {
        const auto request = std::get<wire::Request>(reader.next());
        if (const std::optional<Error> error = intercept_ ? intercept_(number, request) : std::nullopt) {
            wire::append_error_reply(refusals,
                                     {request.id, wire::type_of(request), node.status(cluster_.now()).header},
                                     error->code, error->message);
        } else {
            wire::append_request(accepted, request);
        }
    }
    if (!refusals.empty()) pipe->replies.push(std::move(refusals));
    const auto id = static_cast<std::uint32_t>(connection + 1);
    if (!accepted.empty())
        node.client_frame(cluster_.now(), {.address = Blob::copy_of(std::to_string(id)), .connection = id},
                          accepted);
}

void await(const std::function<bool()>& is_done) {
    for (const Instant deadline = monotonic_now() + std::chrono::minutes{1}; !is_done();) {
        KV_CHECK(monotonic_now() < deadline, "a condition has not come true");
        PollSet().wait(server_step);
    }
}

}  // namespace kvbus::kvctl
