// The method Authenticate. Only the hashing of the password takes a worker, so a login that a node delays for
// too many wrong passwords holds up no other.
#include <memory>
#include <string>

#include <crypt.h>

#include "bolt/etcd/passwords.h"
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
            if (code == Code::unsupported)
                return call->finish({GrpcCode::invalid_argument, "kvbus: " + reply.error().message});
            const bool is_wrong = code == Code::unauthenticated || category_of(code) == Category::invalid;
            if (is_wrong) return call->finish(errors::wrong_password);
            call->fail(reply.error());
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

// Go's bcrypt reads 72 bytes of a password, and computes the variant 2b whatever the hash says.
OrStatus<std::string> bcrypt_proof_of(const std::string& password, const wire::LoginReply& asked) {
    constexpr std::size_t password_bytes_max = 72;
    if (password.find('\0') != password.npos) return errors::wrong_password;
    const std::string setting = bolt::bcrypt_setting('b', asked.bcrypt_cost, asked.recipe.salt);
    const auto scratch = std::make_unique<crypt_data>();
    const char* hash = crypt_rn(password.substr(0, password_bytes_max).c_str(), setting.c_str(),
                                scratch.get(), sizeof(crypt_data));
    if (hash == nullptr)
        return Status{GrpcCode::internal,
                      "this system's libcrypt has no bcrypt; set the user's password again"};
    return std::string(hash).substr(setting.size());
}

void compute_proof(Call& call, const pb::User& user, const wire::LoginReply& asked) {
    if (const std::size_t kib = asked.recipe.memory_kib; kib << 10 > call.gateway().shares.password_hash)
        return call.finish({GrpcCode::resource_exhausted,
                            "kvbus: the hash of this password takes " + std::to_string(kib >> 10) +
                                " MiB, which the memory budget cannot spare; root sets the password again "
                                "with 'kvctl user passwd'"});
    const auto compute = [password = user.password(), asked](const Caller&) -> OrStatus<std::string> {
        if (asked.bcrypt_cost != 0) return bcrypt_proof_of(password, asked);
        const Result<std::string> proof = client::proof_of(password, asked.recipe);
        if (!proof) return status_of(proof.error());
        return *proof;
    };
    call.on_worker(call.gateway().shared.password_workers, user.name(), compute,
                   [&call, name = user.name()](const std::string& proof) { send_proof(call, name, proof); });
}

}  // namespace

void authenticate(Call& call, pb::User& request) {
    if (!call.gateway().options.has_users()) return call.finish(errors::auth_is_off);
    const Client::OnAuth done = call.on_result([&call, user = std::move(request)](Result<AuthResult>& auth) {
        if (!auth) return call.fail(auth.error());
        if (!auth->state.is_enabled) return call.finish(errors::auth_is_off);
        if (user.password().empty()) return call.finish(errors::wrong_password);
        ask_to_log_in(call, {user.name()},
                      [&call, user](const wire::LoginReply& asked) { compute_proof(call, user, asked); });
    });
    client::auth_async(call.gateway().client, {}, done);
}

}  // namespace kvbus::etcd
