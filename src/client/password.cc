#include <kvbus/password.h>

#include "base/secrets.h"
#include "client/client_impl.h"
#include "client/password_proof.h"
#include "wire/auth.h"

namespace kvbus {

Result<std::string> client::proof_of(std::string_view password, const PasswordHash& recipe) {
    if (password.empty())
        return Error{Code::invalid_argument, "password: empty, must have at least one character"};
    if (recipe.salt.empty()) return Error{Code::internal, "the member named no salt for the password"};
    auto proof =
        stretch_password(password, recipe.salt, recipe.memory_kib, recipe.passes, wire::password_proof_bytes);
    if (!proof) return Error{Code::io, "there is not enough memory to hash the password"};
    return std::move(*proof);
}

namespace {

Result<std::string> token_for(Client& client, const wire::LoginRequest& request) {
    auto reply = Client::Impl::of(client).ask<wire::LoginReply>(request);
    if (!reply) return reply.error();
    return std::move(reply->token);
}

}  // namespace

Result<PasswordHash> hash_password(std::string_view password) {
    PasswordHash hash{secret_random(wire::password_salt_bytes), wire::password_memory_kib,
                      wire::password_passes};
    const Result<std::string> proof = client::proof_of(password, hash);
    if (!proof) return proof.error();
    hash.verifier = secure_hash(*proof, wire::password_proof_bytes);
    return hash;
}

Result<std::string> log_in(Client& client, std::string_view name, std::string_view password) {
    const auto asked = Client::Impl::of(client).ask<wire::LoginReply>(wire::LoginRequest{std::string(name)});
    if (!asked) return asked.error();
    const Result<std::string> proof = client::proof_of(password, asked->recipe);
    if (!proof) return proof.error();
    return token_for(client, {std::string(name), *proof});
}

Result<std::string> log_in_by_name(Client& client, std::string_view name) {
    return token_for(client, {.name = std::string(name), .by_name = true});
}

}  // namespace kvbus
