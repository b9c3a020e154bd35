#include "etcd/native/relayed_frames.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "wire/access_rules.h"

namespace kvbus::etcd {
namespace {

// An addressee and a bearer precede the requests of each frame.
constexpr std::size_t relayed_requests_max = wire::limits::requests_per_frame_max - 2;

template <class Variant>
bool adds_data(const Variant& operation) {
    if (const auto* txn = std::get_if<machine::Txn>(&operation)) {
        const auto adds = [](const machine::Operation& each) { return adds_data(each.body); };
        return std::ranges::any_of(txn->success, adds) || std::ranges::any_of(txn->failure, adds);
    }
    return std::holds_alternative<machine::Put>(operation) ||
           std::holds_alternative<machine::Append>(operation) ||
           std::holds_alternative<machine::Increment>(operation);
}

bool concerns_key_files(const wire::RequestBody& body) {
    if (const auto* query = std::get_if<wire::AuthRequest>(&body)) return query->with_cluster_secret;
    const auto* command = std::get_if<machine::Command>(&body);
    const auto* auth = command == nullptr ? nullptr : std::get_if<machine::ChangeAuth>(&command->operation);
    return auth != nullptr &&
           (!auth->change->public_key.empty() || auth->change->kind > AuthChangeKind::disable);
}

// Refuses requests that the gateway's key or the root key permits, but etcd's clients must not make.
std::optional<Error> relay_refusal(const wire::RequestBody& body, std::size_t bytes,
                                   const RelayRules& rules) {
    const wire::RequestType type = wire::type_of(body);
    if (type == wire::RequestType::login)
        return Error{Code::permission_denied, "log in by Auth/Authenticate at this port"};
    if (type == wire::RequestType::migrate || concerns_key_files(body))
        return Error{Code::permission_denied,
                     "key files and migrations cannot be managed at a client URL of etcd's API; use the "
                     "member's native endpoint"};
    const auto* command = std::get_if<machine::Command>(&body);
    if (command != nullptr && adds_data(command->operation) && !rules.has_quota_for(bytes))
        return Error{Code::no_space,
                     "the state has reached quota-backend-bytes; remove keys and compact, or raise it"};
    return std::nullopt;
}

// A serializable request runs as the caller, since only a quorum can confirm that authentication is off.
bool is_administrative(const wire::RequestBody& body) {
    if (const auto* query = std::get_if<wire::AuthRequest>(&body))
        return !query->serializable && query->etcd_method.empty();
    return wire::type_of(body) == wire::RequestType::auth_change;
}

bool is_discovery(const wire::RequestBody& body) {
    const auto* query = std::get_if<wire::AuthRequest>(&body);
    const wire::AccessRule rule = query != nullptr ? wire::access_rule_of(query->etcd_method)
                                                   : wire::access_rule_of(wire::type_of(body));
    return rule.need == wire::Need::discovery;
}

class FrameRewriter {
  public:
    explicit FrameRewriter(const RelayRules& rules) : rules_(rules) {}

    RelayedFrames rewrite(std::string_view frame) && {
        wire::RequestReader reader(frame, rules_.request_bytes_max, rules_.txn_parts_max);
        for (std::size_t count = 0; !reader.done(); ++count) {
            if (count == wire::limits::requests_per_frame_max)
                return drop_rest({Code::too_large, "too many requests in one message; the rest was dropped"});
            const std::string_view rest = frame.substr(frame.size() - reader.bytes_left());
            const auto decoded = reader.next();
            const auto* request = std::get_if<wire::Request>(&decoded);
            const auto* bad = std::get_if<wire::BadRequest>(&decoded);
            const wire::RequestType type =
                request != nullptr ? wire::type_of(*request) : bad->type.value_or(wire::unknown_type);
            // The requests behind a bearer are not meant to run as the caller.
            if (type == wire::RequestType::bearer)
                return drop_rest({Code::permission_denied,
                                  "the token of the gRPC call names the user; the rest was dropped"});
            if (request != nullptr) {
                take(*request, rest.substr(0, rest.size() - reader.bytes_left()));
            } else {
                refuse(bad->id.value_or(0), type, bad->error);
            }
        }
        return std::move(result_);
    }

  private:
    void take(const wire::Request& request, std::string_view encoded) {
        const wire::RequestType type = wire::type_of(request);
        if (const auto* addressee = std::get_if<wire::Addressee>(&request.body)) {
            addressee_ = *addressee;
            free_slots_ = 0;
        } else if (const auto refusal = relay_refusal(request.body, encoded.size(), rules_)) {
            refuse(request.id, type, *refusal);
        } else if (is_administrative(request.body)) {
            result_.administrative.push_back({{request.id, type, rules_.header},
                                              preamble(rules_.caller).append(encoded),
                                              preamble(without_user(true)).append(encoded)});
        } else {
            const bool may_lack_user = rules_.caller.is_anonymous || rules_.caller.is_by_certificate;
            pass_on(encoded, may_lack_user && rules_.has_anonymous_discovery && is_discovery(request.body));
        }
    }

    // A request that is open to everybody is made as the gateway itself.
    void pass_on(std::string_view encoded, bool is_open) {
        if (std::exchange(is_open_, is_open) != is_open || free_slots_ == 0) {
            result_.frames.push_back(preamble(is_open ? without_user(false) : rules_.caller));
            free_slots_ = relayed_requests_max;
        }
        result_.frames.back() += encoded;
        --free_slots_;
    }

    [[nodiscard]] wire::Bearer without_user(bool is_anonymous) const {
        const wire::Bearer& caller = rules_.caller;
        return {.host = caller.host,
                .is_anonymous = is_anonymous,
                .connection = caller.connection,
                .port = caller.port,
                .certificate = caller.certificate};
    }

    [[nodiscard]] std::string preamble(const wire::Bearer& bearer) const {
        std::string bytes;
        wire::append_request(bytes, {.body = bearer});
        if (addressee_) wire::append_request(bytes, {.body = *addressee_});
        return bytes;
    }

    void refuse(std::uint64_t id, wire::RequestType type, const Error& why) {
        wire::append_error_reply(result_.refusals, {id, type, rules_.header}, why.code, why.message);
    }

    RelayedFrames drop_rest(const Error& why) {
        refuse(0, wire::unknown_type, why);
        return std::move(result_);
    }

    const RelayRules& rules_;
    RelayedFrames result_;
    std::optional<wire::Addressee> addressee_;
    std::size_t free_slots_ = 0;  // The last frame can take this many more requests.
    bool is_open_ = false;        // Whether the last frame is sent as the gateway itself.
};

}  // namespace

RelayedFrames relay_frame(std::string_view frame, const RelayRules& rules) {
    return FrameRewriter(rules).rewrite(frame);
}

}  // namespace kvbus::etcd
