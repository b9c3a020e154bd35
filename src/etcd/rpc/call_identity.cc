#include "etcd/rpc/call_identity.h"

#include "etcd/rpc/call.h"
#include "etcd/services/services.h"
#include "wire/auth.h"

namespace kvbus::etcd {

CallIdentity::CallIdentity(Call& call, const Method& method, Origin& origin, const client::Scope& scope)
    : call_(call),
      gateway_(call.gateway()),
      method_(method),
      scope_(scope),
      identity_{.host = origin.client.host,
                .connection = origin.client.id,
                .port = origin.client.port,
                .certificate = origin.certificate_name.substr(0, wire::limits::user_name_bytes_max)},
      is_by_certificate_(gateway_.options.tls.names_users && !origin.certificate_name.empty() &&
                         origin.certificate_name == identity_.certificate),
      actor_(origin.actor) {}

// Users need kvbus-etcd or a gateway key. As in etcd, JSON calls ignore the certificate, possibly a proxy's.
void CallIdentity::identify(const RequestHead& head) {
    const bool has_users = gateway_.options.has_users();
    if (!has_users || !head.token.empty() || !head.is_grpc || head.is_from_json_proxy)
        is_by_certificate_ = false;
    if (!has_users || method_.need == wire::Need::nothing) return act_as({});
    if (!is_by_certificate_) return act_as({head.token.substr(0, wire::token_bytes_max)});
    if (gateway_.options.is_in_process) {
        identity_.is_by_certificate = true;
        identity_.may_be_root = gateway_.root != nullptr;
        return act_as({});
    }
    // etcd's clients repeat a call whose token has ended.
    if (const auto* known = gateway_.certificate_users.find(identity_.certificate)) return act_as(*known);
    is_pending_ = true;
    gateway_.certificate_users.log_in(identity_.certificate,
                                      [this, call = call_.shared_from_this()](const auto& identity) {
                                          if (!identity) return call->fail(identity.error());
                                          act_as(*identity);
                                          call->take_requests();
                                      });
}

void CallIdentity::act_as(const CertificateUsers::Identity& identity) {
    if (identity.is_root || !identity.token.empty() || identity_.is_by_certificate)
        transition(state_, State::anonymous, identity.is_root ? State::root : State::user);
    identity_.token = identity.token;
    identity_.is_anonymous = gateway_.options.has_users() && is_anonymous();
    if (!actor_.client || actor_.identity != identity_ || actor_.is_root != is_root())
        actor_ = {identity_, is_root(),
                  client::acting_as(is_root() ? *gateway_.root : gateway_.client, identity_)};
    as_caller_ = actor_.client;
    if (method_.open != nullptr) note_token_accepted();  // needs_authorization() says where it is checked.
    is_pending_ = needs_authorization();
    if (!is_pending_) return;
    authorize([this] {
        is_pending_ = false;
        call_.take_requests();
    });
}

void CallIdentity::note_token_accepted() {
    if (identity_.token.empty() || identity_.is_stream) return;
    identity_.is_stream = true;
    KV_CHECK(!own_, "a worker may still use the former client");
    own_ = client::acting_as(gateway_.client, identity_, scope_);
}

Client& CallIdentity::token_client() {
    if (!as_caller_) return gateway_.client;
    client::set_scope(*as_caller_, scope_);
    return *as_caller_;
}

Client& CallIdentity::worker_client() {
    if (!own_) own_ = client::acting_as(token_client(), identity_, scope_);
    return *own_;
}

Client& CallIdentity::lasting_client() {
    if (!lasting_) lasting_ = client::acting_as(client(), identity_);
    return *lasting_;
}

// Requests for keys are checked by the node that serves them. The token of a stream is checked when the
// stream opens, or for Watch when each watch is created.
bool CallIdentity::needs_authorization() const {
    if (!gateway_.options.has_users()) return false;
    if (method_.need == wire::Need::discovery) return !gateway_.options.has_anonymous_discovery;
    if (method_.need == wire::Need::keys) return method_.open != nullptr && method_.open != open_watch;
    return method_.need != wire::Need::nothing;
}

void CallIdentity::authorize(std::string_view rule, std::function<void()> then) {
    if (!gateway_.options.has_users()) return then();
    const Client::OnAuth done = call_.on_result([this, then = std::move(then)](Result<AuthResult>& allowed) {
        if (!allowed) return call_.fail(allowed.error());
        then();
    });
    client::auth_async(token_client(), {.serializable = true, .etcd_method = std::string(rule)}, done);
}

// The nodes see only the root key, so they cannot end this call when its user loses the role.
void CallIdentity::check_root_again() {
    if (state_ != State::root) return;
    state_ = State::rechecking_root;
    const auto take = [this,
                       call = call_.shared_from_this()](const Result<CertificateUsers::Identity>& identity) {
        transition(state_, State::rechecking_root, State::root);
        if (!call->is_open() || (identity && identity->is_root)) return;
        call->cancel(
            {GrpcCode::unavailable, "kvbus: the user of the certificate is not known as root any more"});
    };
    if (const auto* known = gateway_.certificate_users.find(identity_.certificate)) return take(*known);
    gateway_.certificate_users.log_in(identity_.certificate, take);
}

// The user of a certificate may have been added or deleted since it was cached.
Status CallIdentity::note_refusal(const Status& status) {
    const bool lacks_user = status == errors::denied && is_anonymous();
    if (is_by_certificate_ && (status == errors::invalid_token || lacks_user))
        gateway_.certificate_users.forget(identity_.certificate);
    return lacks_user && !is_by_certificate_ ? errors::no_user_name : status;
}

}  // namespace kvbus::etcd
