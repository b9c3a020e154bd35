// etcd's API in front of one real node, without sockets or a clock. A test sees each request on its way to
// the node, and may change, refuse or delay it. One thread, apart from the API's workers.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "etcd/etcd.pb.h"
#include "etcd/http/framing.h"
#include "etcd/rpc/errors.h"
#include "etcd/rpc/router.h"
#include "unit/node/fake_ports.h"

namespace kvbus::etcd {

void PrintTo(const Status& status, std::ostream* out);

// The client's side of one call.
class TestCall final : public Responder {
  public:
    explicit TestCall(bool is_grpc) : is_grpc_(is_grpc) {}
    ~TestCall() override { leave(); }
    TestCall(const TestCall&) = delete;
    TestCall& operator=(const TestCall&) = delete;

    void send(const Message& request);
    void read();  // Takes all that the server has written, which ends a congestion.
    void leave();

    // The complete messages of a gRPC response.
    template <class Reply>
    [[nodiscard]] std::vector<Reply> replies() const {
        std::vector<Reply> all;
        MessageReader reader(is_grpc_, 1 << 30);
        for (reader.append(body); reader.front(); reader.pop())
            EXPECT_EQ((is_grpc_ ? parse_binary : parse_json)(*reader.front(), all.emplace_back(), SIZE_MAX),
                      std::nullopt);
        return all;
    }
    // The only message of a call that has succeeded.
    template <class Reply>
    [[nodiscard]] Reply reply() const {
        EXPECT_EQ(status, Status{});
        const std::vector<Reply> all = replies<Reply>();
        EXPECT_EQ(all.size(), 1U);
        return all.empty() ? Reply() : all.front();
    }
    [[nodiscard]] bool has_ended() const { return status || http_status != 0 || is_aborted; }

    std::shared_ptr<Receiver> receiver;
    std::size_t window = SIZE_MAX;  // More unread bytes than this are a congestion.
    std::size_t others_unread = 0;  // of the connection's other calls
    std::string body;
    std::optional<Status> status;
    int http_status = 0;  // of a response that was sent whole
    bool has_begun = false;
    bool is_aborted = false;

  private:
    void respond(int code, Content content, std::string_view whole) override;
    void begin(Content /*content*/) override { has_begun = true; }
    void write(std::string_view piece) override { body += piece; }
    void end(const Status& given) override { status = given; }
    void abort() override { is_aborted = true; }
    bool is_congested() override { return body.size() - read_bytes_ > window; }
    [[nodiscard]] std::size_t unsent_on_connection() const override;
    void resume_reading() override {}

    bool is_grpc_;
    std::size_t read_bytes_ = 0;
};

class TestApi {
  public:
    static constexpr std::uint64_t memory = 256 << 20;
    [[nodiscard]] static Options usual_options();

    explicit TestApi(Options given = usual_options());
    ~TestApi();
    TestApi(const TestApi&) = delete;
    TestApi& operator=(const TestApi&) = delete;

    // `method` is a name such as "KV/Put". Neither function lets the API run.
    TestCall& open(std::string_view method, RequestHead head = {.is_grpc = true});
    TestCall& start(std::string_view method, const Message& request, RequestHead head = {.is_grpc = true});
    // Also waits for the end of the call, and for a worker, but lets no time pass on a worker's behalf.
    TestCall& call(std::string_view method, const Message& request, RequestHead head = {.is_grpc = true});

    void settle();
    void advance(Duration time);
    void settle_until(const std::function<bool()>& is_done);  // for what a worker does
    void read_to_end(TestCall& call);

    // These go straight to the node.
    void apply(machine::Change change);
    void put(std::string_view key, std::string_view value) { apply(machine::Put{key, value}); }
    void compact() { apply(machine::Compact{.revision = revision()}); }
    [[nodiscard]] Revision revision() { return cluster.node(1).machine().revision(); }

    // The requests of that kind that the API has sent since forget_requests().
    template <class Body>
    [[nodiscard]] std::vector<Body> sent() const {
        std::vector<Body> all;
        for (const wire::Request& request : sent_)
            if (const auto* body = std::get_if<Body>(&request.body)) all.push_back(*body);
        return all;
    }
    void forget_requests() { sent_.clear(); }
    // Whether the API has ended each pin that it has begun.
    [[nodiscard]] bool has_ended_pins() const;

    std::function<bool(const wire::Request&)> delays;               // for as long as it returns true
    std::function<std::optional<Error>(wire::Request&)> intercept;  // An error replaces the node's reply.
    std::function<void(wire::NodeStatus&)> change_status;

    Options options;
    node::testing::Cluster cluster{1, node::Config{.write_batch_wait_max = {}}};
    SharedState shared{options, memory};
    const std::shared_ptr<FramePipe> pipe = std::make_shared<FramePipe>();
    Gateway gateway;
    const std::shared_ptr<Origin> origin = std::make_shared<Origin>();

  private:
    struct Pending {
        std::string context;  // The requests that say whose this one is, and whom it is for.
        wire::Request request;
    };

    [[nodiscard]] bool turn();
    void take_requests();
    void forward(Pending pending);

    std::deque<std::string> frames_;  // Decoded requests refer to these.
    std::vector<wire::Request> sent_;
    std::deque<Pending> pending_;
    std::deque<TestCall> calls_;
    Instant next_tick_{};
};

// Whether the request is a whole call, rather than a step of a reply in pages.
[[nodiscard]] bool is_call_at_node(const wire::Request& request);
// Returns the paging of a request that reads a page for a pin, or null.
[[nodiscard]] const wire::RangePaging* page_read_in(const wire::Request& request);

[[nodiscard]] pb::Put put_of(const std::string& key, const std::string& value);
[[nodiscard]] pb::Range range_of(const std::string& key, const std::string& range_end = {});

// Returns what `run` writes to the log.
[[nodiscard]] std::string log_of(const std::function<void()>& run);

}  // namespace kvbus::etcd
