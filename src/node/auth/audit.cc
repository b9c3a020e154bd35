#include "node/auth/audit.h"

#include <array>
#include <charconv>
#include <utility>
#include <variant>

#include "machine/auth.h"
#include "machine/permissions.h"
#include "wire/auth.h"

namespace kvbus::node {
namespace {

constexpr std::uint64_t refusals_per_second = 10;

std::string in_hex(std::uint64_t number) {
    std::array<char, 16> digits{};
    return {digits.data(), std::to_chars(digits.begin(), digits.end(), number, 16).ptr};
}

void add_item(std::string& list, const std::string& item) {
    list += (list.empty() ? "" : ", ") + item;
}

std::string target_of(const AuthChange& change) {
    const Permission& permission = change.permission;
    std::string target;
    if (!change.name.empty()) add_item(target, change.name);
    if (!change.role.empty()) add_item(target, "role " + change.role);
    if (change.kind == AuthChangeKind::grant_permission)
        add_item(target, std::string(wire::name_of(permission.access)));
    if (!permission.key.empty()) add_item(target, machine::described({permission.key, permission.range_end}));
    if (!change.public_key.empty()) add_item(target, "public key " + change.public_key);
    return target;
}

// Lists the keys that a command wrote, or its lease.
struct WrittenKeys {
    std::string list;

    void add(const machine::Txn& txn, const machine::TxnAnswer& answer) {
        const auto& branch = answer.succeeded ? txn.success : txn.failure;
        for (std::size_t i = 0; i < branch.size() && i < answer.answers.size(); ++i)
            std::visit([&](const auto& operation) { add(operation, &answer.answers[i]); }, branch[i].body);
    }

    template <class Operation>
    void add(const Operation& operation, const machine::Answer* answer) {
        if constexpr (std::is_same_v<Operation, machine::Txn>) {
            const auto* taken = answer == nullptr ? nullptr : std::get_if<machine::TxnAnswer>(&answer->body);
            if (taken != nullptr) add(operation, *taken);
        } else if constexpr (std::is_same_v<Operation, machine::Delete>) {
            add_item(list, machine::described({operation.key, operation.range_end}));
        } else if constexpr (std::is_same_v<Operation, machine::Erase>) {
            for (const machine::ErasedKeys& keys : operation.keys)
                add_item(list, machine::described(keys.span().view()));
        } else if constexpr (std::is_same_v<Operation, machine::Campaign>) {
            add_item(list, machine::described({operation.name, {}}));
        } else if constexpr (requires { operation.key; } && !std::is_same_v<Operation, machine::RangeQuery>) {
            add_item(list, machine::described({operation.key, {}}));
        } else if constexpr (requires { operation.lease; }) {
            add_item(list, "lease " + in_hex(operation.lease.value));
        }
    }
};

}  // namespace

std::string_view Audit::name_of(CredentialId by) const {
    const machine::Principal* who = replica_.machine.auth().find(by);
    return who == nullptr ? std::string_view{} : who->name;
}

AuditRecord Audit::record_of(const Requester& requester, std::string_view action, std::string target,
                             Code result) const {
    return {.user = user_of(requester),
            .host = requester.host(),
            .action = action,
            .target = std::move(target),
            .result = result,
            .port = requester.port,
            .certificate = requester.certificate.view()};
}

void Audit::emit(const AuditRecord& record) const {
    if (config_.audit) config_.audit(record);
}

void Audit::emit_refusal(AuditRecord record) {
    if (now_ - second_begun_ >= std::chrono::seconds{1}) {
        second_begun_ = now_;
        refusals_in_second_ = 0;
    }
    if (++refusals_in_second_ > refusals_per_second) {
        ++suppressed_;
        return;
    }
    record.left_out = std::exchange(suppressed_, 0);
    emit(record);
}

void Audit::refused(const Requester& requester, Code code, std::string_view message) {
    ++counters_.refused_requests;
    const std::string_view without_advice = message.substr(0, message.rfind(';'));
    emit_refusal(record_of(requester, wire::name_of(requester.type), std::string(without_advice), code));
}

void Audit::refused_connection(std::string_view key, std::string_view host, bool is_of_node) {
    ++counters_.refused_connections;
    emit_refusal({.host = host,
                  .action = is_of_node ? "connect as a node" : "connect",
                  .target = "public key " + std::string(key),
                  .result = Code::unauthenticated});
}

void Audit::applied(const machine::ChangeAuth& command) {
    emit({command.user, command.host, wire::name_of(command.change->kind), target_of(*command.change)});
}

void Audit::answered(const Requester& requester, const machine::Command& command,
                     const machine::Outcome& outcome) {
    const bool is_routine =
        requester.is_this_node() || std::holds_alternative<machine::LeaseKeepAlive>(command.operation);
    if (requester.forwarded_by || outcome.code != Code::ok || is_routine ||
        std::holds_alternative<machine::ChangeAuth>(command.operation))
        return;
    WrittenKeys written;
    std::visit([&](const auto& operation) { written.add(operation, outcome.answer.get()); },
               command.operation);
    const bool is_erasure = requester.type == wire::RequestType::erase;
    answered(requester, is_erasure ? "disk-history erase" : wire::name_of(requester.type),
             std::move(written.list));
}

void Audit::answered(const Requester& requester, const MemberChange& change, Code result) {
    constexpr std::array<std::string_view, 7> actions{
        "member add",     "member remove", "member promote",      "member update",
        "member replace", "move-leader",   "member add --witness"};
    std::string target = "member " + in_hex(change.member.value);
    if (change.successor) add_item(target, "by " + in_hex(change.successor.value));
    for (const std::string& detail : {change.name, change.peer_url})
        if (!detail.empty()) add_item(target, detail);
    const std::string_view action = actions.at(static_cast<std::size_t>(change.kind) - 1);
    emit(record_of(requester, action, std::move(target), result));
}

void Audit::answered(const Requester& requester, std::string_view action, std::string target) {
    emit(record_of(requester, action, std::move(target), Code::ok));
}

}  // namespace kvbus::node
