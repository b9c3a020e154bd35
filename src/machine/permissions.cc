#include "machine/permissions.h"

#include <algorithm>
#include <variant>

#include "base/escaping.h"
#include "machine/line.h"
#include "machine/writes.h"

namespace kvbus::machine {
namespace {

std::string quoted_key(std::string_view key) {
    constexpr std::size_t shown_max = 100;
    const std::string text = '"' + ascii_escaped(key.substr(0, shown_max), "\\\"");
    return text + (key.size() > shown_max ? "\"..." : "\"");
}

Error credential_is_gone() {
    return {Code::permission_denied,
            "the key or the password of this client was removed; ask root for a new one"};
}

Error may_not(const Principal& who, std::string_view doing, std::string_view advice) {
    return {Code::permission_denied,
            "user " + std::string(who.name) + " may not " + std::string(doing) + "; " + std::string(advice)};
}

constexpr std::string_view by_a_grant = "root grants that with 'kvctl role grant-permission'";

Result<void> check_span(const Auth& auth, const Principal& who, Access access, KeySpan span) {
    if (auth.may(who, access, span)) return {};
    const bool lacks_read = includes(access, Access::read) && !auth.may(who, Access::read, span);
    return may_not(who, (lacks_read ? "read " : "write ") + described(span), by_a_grant);
}

// Which removed keys a lease still lists depends on how far this node has swept.
bool all_live_keys(const Contents& contents, const Lease& lease, const auto& holds) {
    return std::ranges::all_of(
        lease.keys, [&](const std::string& key) { return holds(key) || !contents.keys.find(key); });
}

Access write_and_maybe_read(bool reads) {
    return reads ? Access::read_write : Access::write;
}

// Checks one kind of command, or of operation in a transaction.
struct CommandCheck {
    const Auth& auth;
    const Contents& contents;
    CredentialId by;
    const Principal& who;

    [[nodiscard]] Result<void> need(Access access, KeySpan span) const {
        return check_span(auth, who, access, span);
    }

    // Whoever renews, revokes or joins a lease decides how long all of its keys live.
    [[nodiscard]] Result<void> need_lease(LeaseId lease) const {
        if (!lease || contents.level < level_access_control) return {};
        return check_lease_keys(auth, contents, by, Access::write, lease);
    }

    Result<void> operator()(const Put& put) const {
        if (auto allowed = need(write_and_maybe_read(put.prev_kv), {put.key, {}}); !allowed) return allowed;
        return need_lease(put.lease);
    }
    Result<void> operator()(const Delete& remove) const {
        return need(write_and_maybe_read(remove.prev_kv), {remove.key, remove.range_end});
    }
    Result<void> operator()(const Append& append) const { return need(Access::write, {append.key, {}}); }
    Result<void> operator()(const Increment& increment) const {
        return need(Access::read_write, {increment.key, {}});
    }
    Result<void> operator()(const RangeQuery& query) const {
        return need(Access::read, {query.key, query.range_end});
    }
    Result<void> operator()(const Campaign& campaign) const {
        const LineRange line = range_of_line(campaign.name);
        if (auto allowed = need(Access::read_write, {line.key, line.range_end}); !allowed) return allowed;
        return need_lease(campaign.lease);
    }
    Result<void> operator()(const LeaseGrant& /*grant*/) const { return {}; }
    Result<void> operator()(const LeaseKeepAlive& keep_alive) const { return need_lease(keep_alive.lease); }
    Result<void> operator()(const LeaseCheckpoint& /*checkpoint*/) const {
        return may_not(who, "checkpoint a lease", "only a leader does");
    }
    Result<void> operator()(const UseToken& /*token*/) const {
        return may_not(who, "record a token", "only a node does");
    }

    Result<void> operator()(const Compact& /*compact*/) const { return check_root(auth, by, "compact"); }

    Result<void> operator()(const Erase& /*erase*/) const {
        return check_root(auth, by, "erase the history on disk");
    }

    Result<void> operator()(const Migrate& /*command*/) const {
        return check_administrator(auth, by, "migrate from etcd");
    }

    // Both branches are checked, since a denial would otherwise reveal the result of the comparisons.
    Result<void> operator()(const Txn& txn) const {
        for (const Compare& compare : txn.compares)
            if (auto allowed = need(Access::read, {compare.key, compare.range_end}); !allowed) return allowed;
        for (const auto* branch : {&txn.success, &txn.failure}) {
            for (const Operation& operation : *branch)
                if (auto allowed = std::visit(*this, operation.body); !allowed) return allowed;
        }
        return {};
    }

    Result<void> operator()(const LeaseRevoke& revoke) const {
        const Lease* lease = contents.leases.find(revoke.lease);
        if (lease == nullptr || auth.may_do_all(who)) return {};
        if (lease->owner == who.id) return need_lease(revoke.lease);
        const bool has_keys = !all_live_keys(contents, *lease, [](const std::string&) { return false; });
        if (has_keys) return check_lease_keys(auth, contents, by, Access::write, revoke.lease);
        return may_not(who, "revoke a lease without keys that another has granted", "it ends by itself");
    }

    Result<void> operator()(const ChangeAuth& command) const {
        const AuthChange& change = *command.change;
        if (change.kind >= AuthChangeKind::found)
            return may_not(who, "make this change", "only a leader does");
        // A gateway's login by name must not become a login without the gateway.
        const bool is_own_password = change.kind == AuthChangeKind::set_password && change.name == who.name &&
                                     by != who.id && by != stream_credential_of(who.id);
        return is_own_password ? Result<void>{}
                               : check_administrator(auth, by, "change users, roles or keys");
    }
};

}  // namespace

Result<void> check_user(const Auth& auth, CredentialId by) {
    if (!by || auth.find(by) != nullptr) return {};
    return credential_is_gone();
}

Result<void> check_access(const Auth& auth, CredentialId by, Access access, KeySpan span) {
    if (!by) return {};
    const Principal* who = auth.find(by);
    if (who == nullptr) return credential_is_gone();
    return check_span(auth, *who, access, span);
}

Result<void> check_root(const Auth& auth, CredentialId by, std::string_view doing) {
    return auth.state().is_enabled ? check_administrator(auth, by, doing) : check_user(auth, by);
}

Result<void> check_administrator(const Auth& auth, CredentialId by, std::string_view doing) {
    if (!by) return {};
    const Principal* who = auth.find(by);
    if (who == nullptr) return credential_is_gone();
    if (by == stream_credential_of(who->id) && !auth.state().is_enabled) return credential_is_gone();
    return who->is_root ? Result<void>{} : may_not(*who, doing, "that takes the role root");
}

// The refusal names no key, since the user may not be allowed to know it.
Result<void> check_lease_keys(const Auth& auth, const Contents& contents, CredentialId by, Access access,
                              LeaseId lease) {
    const Principal* who = auth.find(by);
    const Lease* found = contents.leases.find(lease);
    if (who == nullptr || found == nullptr || auth.may_do_all(*who)) return check_user(auth, by);
    const auto is_allowed = [&](const std::string& key) { return auth.may(*who, access, {key, {}}); };
    // Usually one range covers them all. Without this, filling a lease would take quadratic time.
    const Lease::Keys& keys = found->keys;
    if (keys.size() > 1 && auth.may(*who, access, {*keys.begin(), *keys.rbegin()}) &&
        is_allowed(*keys.rbegin()))
        return {};
    if (all_live_keys(contents, *found, is_allowed)) return {};
    return may_not(*who,
                   access == Access::read ? "read all keys of the lease" : "write all keys of the lease",
                   by_a_grant);
}

Result<void> check_command(const Auth& auth, const Contents& contents, const Command& command) {
    const Principal* who = auth.find(command.by);
    if (who == nullptr) return check_user(auth, command.by);
    return std::visit(CommandCheck{auth, contents, command.by, *who}, command.operation);
}

std::string described(KeySpan span) {
    if (span.is_point()) return "the key " + quoted_key(span.key);
    if (span.is_prefix()) return "the prefix " + quoted_key(span.key);
    if (span.is_open_ended() && span.key == KeySpan::open_end) return "all keys";
    const std::string from = "the keys from " + quoted_key(span.key);
    return span.is_open_ended() ? from + " on" : from + " up to " + quoted_key(span.range_end);
}

}  // namespace kvbus::machine
