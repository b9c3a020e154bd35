// The method Authenticate. Only the hashing of the password takes a worker, so a login that a node delays for
// too many wrong passwords holds up no other.
#include <string>

#include "client/extensions.h"
#include "etcd/rpc/errors.h"
#include "etcd/services/services.h"

namespace kvbus::etcd {
namespace {

template <class Use>
void ask_to_log_in(Call& call, const wire::LoginRequest& request, Use use) {
    const auto done = call.gateway().tasks.on_loop(
        [call = call.shared_from_this(), use = std::move(use)](Result<wire::LoginReply>& reply) {
            if (!call->is_open()) return;
            if (reply) return use(*reply);
            const Code code = reply.error().code;
            const bool is_wrong = code == Code::unauthenticated || category_of(code) == Category::invalid;
            is_wrong ? call->finish(errors::wrong_password) : call->fail(reply.error());
        });
    client::log_in_async(call.client(), request, done);
}

void send_proof(Call& call, const std::string& name, const std::string& proof) {
    ask_to_log_in(call, {name, proof}, [&call](const wire::LoginReply& granted) {
        pb::TokenReply reply;
        reply.set_token(granted.token);
        call.answer(reply);
    });
}

void compute_proof(Call& call, const pb::User& user, const PasswordHash& recipe) {
    const auto compute = [password = user.password(), recipe](const Caller&) -> OrStatus<std::string> {
        const Result<std::string> proof = client::proof_of(password, recipe);
        if (!proof) return status_of(proof.error());
        return *proof;
    };
    call.on_worker(call.gateway().password_workers, user.name(), compute,
                   [&call, name = user.name()](const std::string& proof) { send_proof(call, name, proof); });
}

}  // namespace

void authenticate(Call& call, pb::User& request) {
    if (!call.gateway().options.has_users()) return call.finish(errors::auth_is_off);
    const Client::OnAuth done = call.on_result([&call, user = std::move(request)](Result<AuthResult>& auth) {
        if (!auth) return call.fail(auth.error());
        if (!auth->state.is_enabled) return call.finish(errors::auth_is_off);
        if (user.password().empty()) return call.finish(errors::wrong_password);
        ask_to_log_in(call, {user.name()}, [&call, user](const wire::LoginReply& asked) {
            compute_proof(call, user, asked.recipe);
        });
    });
    client::auth_async(call.gateway().client, {}, done);
}

}  // namespace kvbus::etcd
