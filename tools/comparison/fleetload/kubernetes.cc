// kubeload: one thread plays the API servers of a Kubernetes cluster, whose objects are in the store already.
//
// Each line of stdin has a factor for the rates, and the seconds to run. The answer is a line of JSON.
// The load is open-loop: writes begin at random times whether or not earlier ones were answered, and their
// latencies, like those of their watch events, count from those times.
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <deque>
#include <iostream>
#include <random>
#include <sstream>
#include <stdexcept>

#include <CLI/CLI.hpp>

#include "comparison/fleetload/connection.h"
#include "comparison/fleetload/grpc_session.h"
#include "etcd/etcd.pb.h"

namespace kvbus::fleet {
namespace {

namespace pb = etcd::pb;
using Seconds = std::chrono::duration<double>;

struct Settings {
    std::vector<std::uint16_t> ports;
    std::vector<std::string> kinds;
    std::size_t connections = 3, idle_watches = 0;
    double gets = 0;
    bool has_tls = false;
};

struct Object {
    pb::KeyValue record;
    bool is_being_written = false;
};

struct Kind {
    std::string name;
    double rate = 0;
    std::size_t watchers = 0, writes = 0;
    std::vector<Object> objects{};
    std::int64_t written = 0;              // The revision of the last acknowledged write.
    std::deque<std::int64_t> delivered{};  // For each watcher, that of its last event.
};

// The end of a value, where an object has its status, says when its write was due.
void stamp(std::string& value, Instant due) {
    std::memcpy(value.data() + value.size() - sizeof due, &due, sizeof due);
}

Instant stamp_in(const std::string& value) {
    Instant due;
    std::memcpy(&due, value.data() + value.size() - sizeof due, sizeof due);
    return due;
}

bool lacks_events(const Kind& kind) {
    return std::ranges::any_of(kind.delivered,
                               [&](std::int64_t revision) { return revision < kind.written; });
}

void select_kind(auto& request, const std::string& name) {
    request.set_key("/registry/" + name + "/");
    request.set_range_end("/registry/" + name + "0");
}

class ApiServers {
  public:
    explicit ApiServers(const Settings& settings)
        : settings_(settings), sockets_(settings.has_tls), sessions_(settings.connections) {
        for (std::size_t index = 0; index < sessions_.size(); ++index)
            sockets_.open(settings.ports[index % settings.ports.size()], sessions_[index]);
        for (std::string text : settings.kinds) {
            std::ranges::replace(text, ':', ' ');
            Kind& kind = kinds_.emplace_back();
            std::size_t keys = 0, bytes = 0;
            std::istringstream(text) >> kind.name >> keys >> bytes >> kind.rate >> kind.watchers;
            list(kind);
            if (kind.objects.size() != keys || keys == 0 || bytes < sizeof(Instant))
                throw std::runtime_error("the store does not have the objects of " + text);
            for (std::size_t watcher = 0; watcher < kind.watchers; ++watcher)
                watch(kind.name, kind.delivered.emplace_back());
        }
        for (std::size_t number = 0; number < settings.idle_watches; ++number)
            watch("idle" + std::to_string(number), idle_delivered_);
        await_replies();
    }

    // Stops early once the store is a second behind, since the result is certain then.
    void run(double factor, double seconds) {
        calls = events = {};
        std::vector<double> rates;
        double total_rate = 0;
        for (const Kind& kind : kinds_)
            total_rate += rates.emplace_back(kind.rate * factor);
        std::discrete_distribution<std::size_t> choice(rates.begin(), rates.end());
        std::exponential_distribution pause(total_rate);
        const Instant began = monotonic_now();
        for (Seconds next{}; next.count() < seconds && static_cast<double>(awaited_calls_) < total_rate;) {
            const Instant due = began + std::chrono::duration_cast<Duration>(next), now = monotonic_now();
            if (due > now) {
                receive(due - now);
                continue;
            }
            update(kinds_[choice(random_)], due);
            next += Seconds(pause(random_));
        }
        await_replies();
    }

    Tally calls, events;  // Of the last run.

  private:
    // The callback of a reply may start a call but must not send, so the next flush() does.
    void start(const google::protobuf::Message& request, GrpcSession::Call call) {
        const std::size_t session = turn_++ % sessions_.size();
        ++awaited_calls_;
        sessions_[session].start(request.SerializeAsString(), std::move(call));
        unflushed_.push_back(session);
    }

    void flush() {
        for (const std::size_t session : std::exchange(unflushed_, {}))
            sockets_.flush(session);
    }

    void receive(Duration timeout) {
        flush();
        sockets_.receive(timeout, [this](std::size_t session) { sockets_.flush(session); });
        if (!failure_.empty()) throw std::runtime_error(failure_);
    }

    void await_replies() {
        const Instant deadline = monotonic_now() + std::chrono::minutes{1};
        while (awaited_calls_ > 0 || std::ranges::any_of(kinds_, lacks_events)) {
            if (monotonic_now() > deadline)
                throw std::runtime_error("calls or watch events are missing after a minute");
            receive(Duration::max());
        }
    }

    void finish(Instant began, const std::string& status) {
        --awaited_calls_;
        calls.latencies.push_back(monotonic_now() - began);
        calls.errors += status == GrpcSession::success ? 0 : 1;
    }

    void list(Kind& kind) {
        pb::Range page;
        select_kind(page, kind.name);
        page.set_limit(100);
        for (pb::RangeReply reply;;) {
            reply.Clear();
            start(page, {.path = "/etcdserverpb.KV/Range",
                         .on_message = [&](std::string_view message) { parse(reply, message); },
                         .on_end = [this](int, const std::string&) { --awaited_calls_; }});
            await_replies();
            for (const pb::KeyValue& record : reply.kvs())
                kind.objects.push_back({record});
            if (!reply.more()) return;
            page.set_key(kind.objects.back().record.key() + '\0');
        }
    }

    void watch(const std::string& name, std::int64_t& delivered) {
        pb::WatchRequest request;
        pb::WatchCreate& create = *request.mutable_create_request();
        select_kind(create, name);
        create.set_prev_kv(true);
        create.set_progress_notify(true);
        const auto on_reply = [this, &delivered](std::string_view message) {
            parse(watch_reply_, message);
            if (watch_reply_.canceled()) failure_ = "a watch has ended: " + watch_reply_.cancel_reason();
            if (watch_reply_.created()) --awaited_calls_;
            const Instant now = monotonic_now();
            for (const pb::Event& event : watch_reply_.events()) {
                events.latencies.push_back(now - stamp_in(event.kv().value()));
                delivered = event.kv().mod_revision();
            }
        };
        start(request, {"/etcdserverpb.Watch/Watch", true, on_reply,
                        [this](int, const std::string&) { failure_ = "a watch has ended"; }});
    }

    // kube-apiserver's transaction.
    void update(Kind& kind, Instant due) {
        Object& object = kind.objects[kind.writes++ % kind.objects.size()];
        // The store has not answered while all other objects of the kind had their turn.
        if (std::exchange(object.is_being_written, true)) {
            ++calls.errors;
            return;
        }
        pb::Txn txn;
        pb::Compare& compare = *txn.add_compare();
        compare.set_key(object.record.key());
        compare.set_target(pb::Compare::MOD);
        compare.set_mod_revision(object.record.mod_revision());
        pb::Put& put = *txn.add_success()->mutable_request_put();
        put.set_key(object.record.key());
        put.set_value(object.record.value());
        stamp(*put.mutable_value(), due);
        txn.add_failure()->mutable_request_range()->set_key(object.record.key());
        const auto on_reply = [this, &kind, &object](std::string_view message) {
            pb::TxnReply reply;
            parse(reply, message);
            if (reply.succeeded()) {
                object.record.set_mod_revision(reply.header().revision());
                kind.written = std::max(kind.written, reply.header().revision());
            } else {
                // An earlier write was applied, although its call had failed.
                object.record.set_mod_revision(reply.responses(0).response_range().kvs(0).mod_revision());
            }
        };
        const auto on_end = [this, &object, due](int, const std::string& status) {
            object.is_being_written = false;
            finish(due, status);
            if (std::bernoulli_distribution(settings_.gets)(random_)) get(object.record.key());
        };
        start(txn, {"/etcdserverpb.KV/Txn", false, on_reply, on_end});
    }

    void get(const std::string& key) {
        pb::Range range;
        range.set_key(key);
        start(range, {.path = "/etcdserverpb.KV/Range",
                      .on_end = [this, began = monotonic_now()](int, const std::string& status) {
                          finish(began, status);
                      }});
    }

    void parse(google::protobuf::Message& reply, std::string_view bytes) {
        if (!reply.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
            failure_ = "a reply is malformed";
    }

    const Settings& settings_;
    Sockets sockets_;
    std::deque<GrpcSession> sessions_;
    std::deque<Kind> kinds_;
    std::vector<std::size_t> unflushed_;
    std::size_t turn_ = 0;
    std::int64_t awaited_calls_ = 0;
    std::int64_t idle_delivered_ = 0;
    pb::WatchReply watch_reply_;  // Reused, so that it keeps its buffers.
    std::string failure_;
    std::mt19937_64 random_{std::random_device{}()};
};

void answer_lines(const Settings& settings) {
    ApiServers servers(settings);
    for (double factor = 0, seconds = 0; std::cin >> factor >> seconds;) {
        const Instant began = monotonic_now();
        servers.run(factor, seconds);
        std::printf(
            R"({"seconds":%.3f,"calls":%zu,"errors":%llu,"p99_us":%.0f,"events":%zu,"event_p99_us":%.0f})"
            "\n",
            Seconds(monotonic_now() - began).count(), servers.calls.latencies.size(),
            static_cast<unsigned long long>(servers.calls.errors), servers.calls.microseconds_at(0.99),
            servers.events.latencies.size(), servers.events.microseconds_at(0.99));
        std::fflush(stdout);
    }
}

}  // namespace
}  // namespace kvbus::fleet

int main(int argc, char** argv) try {
    kvbus::fleet::Settings settings;
    CLI::App app("Plays the API servers of a Kubernetes cluster against etcd's API on loopback.");
    app.add_option("--ports", settings.ports, "Connections are spread over these")
        ->required()
        ->delimiter(',');
    app.add_flag("--tls", settings.has_tls, "Connect by TLS, and accept any certificate");
    app.add_option("--connections", settings.connections)->check(CLI::PositiveNumber);
    app.add_option("--kinds", settings.kinds,
                   "NAME:KEYS:BYTES:WRITES_PER_SECOND:WATCHERS, as workload.go has loaded them")
        ->required()
        ->delimiter(',');
    app.add_option("--idle-watches", settings.idle_watches, "Watches of distinct prefixes that never change");
    app.add_option("--gets", settings.gets, "Linearizable gets per write")->check(CLI::Range(0.0, 1.0));
    CLI11_PARSE(app, argc, argv);
    std::signal(SIGPIPE, SIG_IGN);
    kvbus::fleet::answer_lines(settings);
} catch (const std::exception& error) {
    std::fprintf(stderr, "kubeload: %s\n", error.what());
    return 1;
}
