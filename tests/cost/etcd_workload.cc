// One gRPC client of etcd's API at the leader, with one call in flight. The cost is that of the members from
// the bytes of HTTP/2 on: without the client, the sockets and TLS.
#include <utility>

#include "comparison/fleetload/grpc_session.h"
#include "cost/workload.h"
#include "etcd/etcd.pb.h"
#include "etcd/rpc/router.h"

namespace kvbus::cost {
namespace {

namespace pb = etcd::pb;

constexpr std::uint64_t api_memory = 1 << 30;
constexpr std::size_t pod_bytes = 8000;
constexpr std::uint64_t pods = 16;  // Their updates fit into the history of the cluster.
constexpr std::uint64_t watchers = 4;

etcd::Options api_options() {
    etcd::Options options;
    options.endpoints = {"tcp://leader:4370"};
    options.is_in_process = true;
    options.progress_interval = std::chrono::minutes{10};
    options.election_timeout = std::chrono::seconds{1};
    return options;
}

// Both ends of one connection.
class ApiConnection {
  public:
    explicit ApiConnection(Cluster& cluster) : cluster_(cluster) {
        gateway_.cluster.note(etcd::LeaderState::known);
        run_server({});
        gateway_.tick(cluster_.now());
        exchange();
        KV_CHECK(gateway_.cluster.own_status() != nullptr, "the API has not reached its node");
    }

    template <class Reply>
    Reply call(std::string_view path, const google::protobuf::Message& request) {
        Reply reply;
        bool has_succeeded = false;
        client_.start(request.SerializeAsString(),
                      {.path = path,
                       .on_message = [&](std::string_view bytes) { parse(reply, bytes); },
                       .on_end =
                           [&](int /*id*/, const std::string& status) {
                               has_succeeded = status == fleet::GrpcSession::success;
                           }});
        exchange();
        KV_CHECK(has_succeeded, "a call has failed, or waits for a timer");
        return reply;
    }

    // With the options of kube-apiserver. `events` counts what the watch receives.
    void watch(const std::string& key, const std::string& range_end, std::uint64_t& events) {
        pb::WatchRequest request;
        pb::WatchCreate& create = *request.mutable_create_request();
        create.set_key(key);
        create.set_range_end(range_end);
        create.set_prev_kv(true);
        create.set_progress_notify(true);
        const auto count = [&events](std::string_view bytes) {
            pb::WatchReply reply;
            parse(reply, bytes);
            events += static_cast<std::uint64_t>(reply.events_size());
        };
        client_.start(request.SerializeAsString(), {"/etcdserverpb.Watch/Watch", true, count});
        exchange();
    }

    bool is_measured = false;

  private:
    static void parse(google::protobuf::Message& reply, std::string_view bytes) {
        KV_CHECK(reply.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())));
    }

    void exchange() {
        std::string input = client_.produce();
        do {
            if (is_measured) {
                measured_part([&] { run_server(input); });
            } else {
                run_server(input);
            }
            client_.consume(output_);
            output_.clear();
            input = client_.produce();
        } while (!input.empty());
    }

    // Each iteration has the order of etcd::ApiLoop, and then runs the nodes.
    void run_server(std::string_view input) {
        const Instant now = cluster_.now();
        do {
            polled_.clear();
            gateway_.poll_for(polled_);
            gateway_.receive(now, {});
            if (!input.empty()) server_->consume(std::exchange(input, {}));
            is_due_ = false;
            server_->produce(output_, SIZE_MAX);
            gateway_.send(now);
            while (const std::optional<std::string> frame = cluster_.leader().api_pipe->requests.pop())
                cluster_.serve(route_, *frame);
        } while (is_due_ || gateway_.deadline() <= now);
    }

    std::shared_ptr<FramePipe> dial() {
        const auto pipe = std::make_shared<FramePipe>();
        pipe->accept();
        return cluster_.leader().api_pipe = pipe;
    }

    Cluster& cluster_;
    const node::Route route_{.address = Blob::copy_of("api"), .is_in_process = true, .is_of_api = true};
    const etcd::Options options_ = api_options();
    etcd::SharedState shared_{options_, api_memory};
    etcd::Gateway gateway_{shared_,
                           {.as_gateway = [this](const std::string& /*url*/) { return dial(); }},
                           [this] { return cluster_.now(); },
                           1};
    const std::shared_ptr<etcd::Origin> origin_ = std::make_shared<etcd::Origin>();
    bool is_due_ = false;  // The server has output to produce.
    const std::unique_ptr<etcd::Protocol> server_ =
        etcd::make_http2({.route =
                              [this](etcd::RequestHead head, etcd::Responder& responder) {
                                  return etcd::route(gateway_, std::move(head), origin_, responder);
                              },
                          .wake = [this] { is_due_ = true; }});
    PollSet polled_;
    std::string output_;
    fleet::GrpcSession client_;
};

void put(ApiConnection& api, std::uint64_t number) {
    pb::Put request;
    request.set_key(key_of(number));
    request.set_value(std::string(value_bytes, 'v'));
    api.call<pb::PutReply>("/etcdserverpb.KV/Put", request);
}

void get(ApiConnection& api, std::uint64_t number) {
    pb::Range request;
    request.set_key(key_of(number));
    KV_CHECK(api.call<pb::RangeReply>("/etcdserverpb.KV/Range", request).kvs_size() == 1);
}

// kube-apiserver's update. Returns the new revision of the Pod.
std::int64_t update_pod(ApiConnection& api, const std::string& key, std::int64_t revision) {
    pb::Txn request;
    pb::Compare& compare = *request.add_compare();
    compare.set_key(key);
    compare.set_target(pb::Compare::MOD);
    compare.set_mod_revision(revision);
    pb::Put& update = *request.add_success()->mutable_request_put();
    update.set_key(key);
    update.set_value(std::string(pod_bytes, 'v'));
    request.add_failure()->mutable_request_range()->set_key(key);
    const auto reply = api.call<pb::TxnReply>("/etcdserverpb.KV/Txn", request);
    KV_CHECK(reply.succeeded());
    return reply.header().revision();
}

}  // namespace

// An event cannot be measured without its write, so it bears a share of the transaction.
std::uint64_t run_etcd_load(Cluster& cluster, std::string_view load) {
    ApiConnection api(cluster);
    std::uint64_t events = 0;
    // Equal watches would share their work, so each has a range of its own.
    for (std::uint64_t watcher = 0; load == "event" && watcher < watchers; ++watcher)
        api.watch("pods/", "pods" + std::to_string(watcher), events);
    std::vector<std::int64_t> revisions(pods);
    const auto operate = [&](std::uint64_t number) {
        if (load == "put") return put(api, number);
        if (load == "get") return get(api, number);
        KV_CHECK(load == "txn" || load == "event", "there is no such load");
        std::int64_t& revision = revisions[number % pods];
        revision = update_pod(api, "pods/" + std::to_string(number % pods), revision);
    };
    for (std::uint64_t number = 0; number < 2 * operations; ++number) {
        api.is_measured = number >= operations;  // The first half lets the buffers grow.
        operate(number);
    }
    if (load != "event") return operations;
    KV_CHECK(events == 2 * operations * watchers, "not all events were delivered");
    return operations * watchers;
}

}  // namespace kvbus::cost
