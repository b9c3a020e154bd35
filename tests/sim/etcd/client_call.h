// The client's side of one call of etcd's API, and the HTTP stream that carries it. One thread.
//
// Invariant: a reply is checked in the turn that sends it, however late the client reads it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "etcd/etcd.pb.h"
#include "etcd/gateway.h"
#include "etcd/http/framing.h"
#include "etcd/rpc/origin.h"
#include "etcd/rpc/router.h"
#include "scenario/violation.h"
#include "sim/cluster.h"

namespace kvbus::sim {

namespace pb = etcd::pb;

constexpr std::int64_t future_revisions_max = 3;  // A watch may start this far ahead of the store.

inline void require(bool holds, std::string_view violation) {
    if (!holds) throw scenario::Violation(std::string(violation));
}

// What all etcd clients of a run share.
struct EtcdClients {
    Cluster& cluster;
    std::map<std::string, std::uint64_t>& coverage;  // It counts each outcome.
    Random random{~cluster.plan().seed};
    std::int64_t highest_revision = 0;  // It covers all replies.

    [[nodiscard]] const oracle::ReferenceMachine& history() const {
        return cluster.checker().committed().reference();
    }
    [[nodiscard]] std::int64_t committed() const {
        return static_cast<std::int64_t>(history().revision().value);
    }
    [[nodiscard]] const std::vector<oracle::Change>& changes_at(std::int64_t revision) const {
        return history().changes_at(Revision{static_cast<std::uint64_t>(revision)});
    }
    // They are in the range from "e" to "f".
    [[nodiscard]] std::string any_key() { return "e" + std::to_string(random.below(4)); }
};

[[nodiscard]] bool is_same_record(const pb::KeyValue& received, const KeyValue& committed);

struct EtcdConnection {
    etcd::Gateway& gateway;
    std::int64_t& highest_revision;  // It covers all replies of this process.
    const std::shared_ptr<etcd::Origin> origin{new etcd::Origin{.client = {.host = "client"}}};
    etcd::Quota::Charge backlog{gateway.shared.unsent_bytes};  // It stands for other streams.
};

class ClientCall : private etcd::Responder {
  public:
    // `method` is a name such as "KV/Put".
    ClientCall(EtcdClients& clients, EtcdConnection& connection, std::string_view method);
    ~ClientCall() override;  // Abandons the call.

    void transfer();  // Moves bytes in both directions, between Gateway::receive() and send().
    void check_replies();
    void check_deadline() const;  // Call it after Gateway::tick().
    [[nodiscard]] bool has_input() const { return !has_ended() && !input_.empty() && !is_blocked_; }
    [[nodiscard]] bool has_ended() const { return status_.has_value(); }

    virtual void act() {}  // Sends a random request, if the call is a stream.
    // Is polled after the faults. Returns whether the call has received everything up to `revision`.
    [[nodiscard]] virtual bool settle(std::int64_t /*revision*/) { return has_ended(); }

  protected:
    void send(const etcd::Message& request);
    void close_requests();
    template <class Reply>
    [[nodiscard]] Reply parse(std::string_view bytes) {
        Reply reply;
        require(!(head_.is_grpc ? etcd::parse_binary(bytes, reply) : etcd::parse_json(bytes, reply)),
                "a reply is malformed");
        note_revision(reply.header().revision());
        return reply;
    }

    EtcdClients& clients_;
    EtcdConnection& connection_;

  private:
    enum class Body : std::uint8_t { open, closing, closed };

    virtual void check_reply(std::string_view bytes) = 0;
    [[nodiscard]] virtual bool may_succeed() const = 0;
    void note_revision(std::int64_t revision);

    void respond(int status, etcd::Content content, std::string_view body) override;
    void begin(etcd::Content content) override;
    void write(std::string_view piece) override;
    void end(const etcd::Status& status) override;
    void abort() override { end({etcd::GrpcCode::internal, "the response is incomplete"}); }
    [[nodiscard]] bool is_congested() override;
    [[nodiscard]] std::size_t unsent_on_connection() const override {
        return unread_bytes_ + connection_.backlog.amount();
    }
    void resume_reading() override { is_blocked_ = false; }

    etcd::RequestHead head_;
    std::shared_ptr<etcd::Receiver> receiver_;
    Instant deadline_ = never;

    std::string input_;
    Body body_ = Body::open;
    bool is_blocked_ = false;  // Flow control holds back the request.

    bool has_begun_ = false;
    etcd::MessageReader output_{true, 0};
    std::optional<etcd::Status> status_;
    std::size_t unread_bytes_ = 0;
    std::size_t window_bytes_ = etcd::stream_unsent_max;
    std::uint64_t read_pause_ms_max_ = 0;
    Instant next_read_{};
    bool is_drain_awaited_ = false;
};

using MakeCall = std::unique_ptr<ClientCall> (*)(EtcdClients&, EtcdConnection&);
[[nodiscard]] std::unique_ptr<ClientCall> make_put(EtcdClients& clients, EtcdConnection& connection);
[[nodiscard]] std::unique_ptr<ClientCall> make_delete(EtcdClients& clients, EtcdConnection& connection);
[[nodiscard]] std::unique_ptr<ClientCall> make_txn(EtcdClients& clients, EtcdConnection& connection);
[[nodiscard]] std::unique_ptr<ClientCall> make_range(EtcdClients& clients, EtcdConnection& connection);
[[nodiscard]] std::unique_ptr<ClientCall> make_grant(EtcdClients& clients, EtcdConnection& connection);
[[nodiscard]] std::unique_ptr<ClientCall> make_keep_alive(EtcdClients& clients, EtcdConnection& connection);
[[nodiscard]] std::unique_ptr<ClientCall> make_watch(EtcdClients& clients, EtcdConnection& connection);

}  // namespace kvbus::sim
