// Clients with keys, in a plan that has users: root changes users and roles all the time, and the others
// write, read and watch keys of their own, at any node, once each. One thread.
//
// Writes are judged where all are: a node's state must be the model's (sim/committed.h). Here each answer is:
// it must fit the permissions of some moment that it can stem from. Findings are thrown as Violations.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "oracle/random_auth.h"
#include "sim/cluster.h"
#include "wire/client_frames.h"

namespace kvbus::sim {

class Users {
  public:
    explicit Users(Cluster& cluster);  // `cluster` must outlive this object.

    void start();
    [[nodiscard]] std::uint64_t allowed() const { return allowed_; }
    [[nodiscard]] std::uint64_t denied() const { return denied_; }

  private:
    struct Read {
        std::string public_key;
        std::string key, range_end;
        std::size_t first_state = 0;  // Indexes Committed::auth_states() at the time of sending.
        bool is_serializable = false;
    };

    void act();
    void change_users();
    void send(NodeId node, const std::string& public_key, const wire::RequestBody& body,
              const std::optional<wire::Bearer>& bearer = {});
    [[nodiscard]] NodeId any_node();
    [[nodiscard]] std::size_t last_state_in_log_of(NodeId node) const;
    void read(const std::string& public_key, const machine::RangeQuery& query, bool watches);
    void judge(const wire::Reply& reply);
    [[nodiscard]] bool is_so_since(std::size_t state, const Read& read, bool is_allowed) const;

    Cluster& cluster_;
    Random random_;
    oracle::RandomAuth changes_;
    oracle::RandomCommands commands_;
    std::map<std::uint64_t, Read> reads_;  // by request id
    std::uint64_t requests_ = 0;
    std::uint64_t allowed_ = 0;
    std::uint64_t denied_ = 0;
};

}  // namespace kvbus::sim
