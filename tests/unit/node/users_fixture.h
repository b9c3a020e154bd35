// Nodes with keys and users.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/secrets.h"
#include "machine/auth.h"
#include "node/auth/logins.h"
#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {

inline std::string key_named(char letter) {
    return std::string(40, letter);
}

inline Config config_with_keys(std::vector<std::string>* audited = nullptr) {
    Config config{.in_flight_requests_max = 8};
    config.keys = {.name = "n1",
                   .public_key = key_named('1'),
                   .server_key = key_named('c'),
                   .server_secret_key = key_named('s'),
                   .nodes = {{"n1", key_named('1')}, {"n2", key_named('2')}},
                   .root_key = key_named('r')};
    config.audits_writes = true;
    if (audited == nullptr) return config;
    config.audit = [audited](const AuditRecord& record) {
        audited->push_back(std::string(record.user) + "@" + std::string(record.host) + " " +
                           std::string(record.action) + ": " + record.target +
                           (record.left_out > 0 ? " +" + std::to_string(record.left_out) : ""));
    };
    return config;
}

inline wire::KeyFile keys_of_three_nodes() {
    wire::KeyFile keys = config_with_keys().keys.value_or(wire::KeyFile{});
    keys.nodes.push_back({"n3", key_named('3')});
    return keys;
}

// Makes the file that node's own.
inline void restart_with(Cluster& cluster, int node, wire::KeyFile keys) {
    keys.name = "n" + std::to_string(node);
    keys.public_key = key_named(static_cast<char>('0' + node));
    cluster.config().keys = std::move(keys);
    cluster.restart(node);
}

inline void send_with_key(Cluster& cluster, int node, char who, const wire::RequestBody& body,
                          const wire::Bearer& bearer = {}) {
    std::string frame;
    if (!bearer.token.empty() || !bearer.host.empty()) wire::append_request(frame, {.body = bearer});
    wire::append_request(frame, {.id = 1, .body = body});
    cluster.node(node).client_frame(cluster.now(), {Blob::copy_of(key_named(who) + "host"), false, 40, 4},
                                    frame);
}

inline void change_as_root(Cluster& cluster, int node, const AuthChange& change) {
    const machine::ChangeAuth command{std::make_shared<const AuthChange>(change)};
    send_with_key(cluster, node, 'r', machine::without_session(command));
    cluster.advance(std::chrono::milliseconds{100});
    EXPECT_EQ(error_in(cluster.replies(node, key_named('r') + "host")).message, "");
}

// Root has the key r. Alice (a) and Bob (b) may read and write "app/".
class NodeWithUsers : public ::testing::Test {
  protected:
    using enum AuthChangeKind;

    NodeWithUsers() {
        cluster_.advance(std::chrono::seconds{2});
        change({.kind = add_role, .role = "app"});
        change(grant_);
        for (const auto& [name, letter] : {std::pair{"alice", 'a'}, {"bob", 'b'}}) {
            change({.kind = add_user, .name = name, .public_key = key_named(letter)});
            change({.kind = grant_role, .name = name, .role = "app"});
        }
        audited_.clear();
    }

    void send(char who, const wire::RequestBody& body, const wire::Bearer& bearer = {}) {
        send_with_key(cluster_, 1, who, body, bearer);
    }
    std::vector<wire::Reply> replies_to(char who) {
        cluster_.settle();
        return cluster_.replies(1, key_named(who) + "host");
    }
    wire::Reply ask(char who, const wire::RequestBody& body, std::string_view token = {}) {
        return ask_as(who, {token}, body);
    }
    wire::Reply ask_as(char who, const wire::Bearer& bearer, const wire::RequestBody& body) {
        send(who, body, bearer);
        return replies_to(who).at(0);
    }
    static Code code_of(const wire::Reply& reply) { return error_in(reply).code; }
    static machine::Command command_of(const AuthChange& change) {
        return machine::without_session(machine::ChangeAuth{std::make_shared<const AuthChange>(change)});
    }
    void change(const AuthChange& change) { ASSERT_EQ(code_of(ask('r', command_of(change))), Code::ok); }
    AuthChange revocation() const {
        return {.kind = revoke_permission, .role = "app", .permission = grant_.permission};
    }

    static PasswordHash hash_of_proof(const std::string& proof) {
        return {std::string(16, 's'), machine::password_memory_kib, machine::password_passes,
                secure_hash(proof, 32)};
    }
    std::string token_of(const wire::LoginRequest& login, char who = 'b') {
        return std::get<wire::LoginReply>(ask(who, login).body).token;
    }
    void idle(Duration time) {
        for (const Instant end = cluster_.now() + time; cluster_.now() < end; cluster_.settle())
            cluster_.skip(std::chrono::seconds{30});
    }
    const AuthState& state() { return cluster_.node(1).machine().auth().state(); }

    const AuthChange grant_{
        .kind = grant_permission, .role = "app", .permission = {Access::read_write, "app/", "app0"}};
    const wire::RangeRequest read_{{.key = "app/k"}};
    std::vector<std::string> audited_;
    Cluster cluster_{1, config_with_keys(&audited_)};
};

}  // namespace kvbus::node::testing
