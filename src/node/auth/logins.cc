#include "node/auth/logins.h"

#include <algorithm>
#include <utility>

#include "base/secrets.h"
#include "machine/auth.h"
#include "machine/permissions.h"
#include "machine/tokens/enable_mark.h"
#include "machine/tokens/tokens_in_use.h"
#include "wire/auth.h"
#include "wire/big_endian.h"

namespace kvbus::node {
namespace {

constexpr std::size_t claim_bytes = 16;  // The claim is the credential and the issue time.
constexpr std::size_t seal_bytes = 16;
constexpr Duration token_record_interval = std::chrono::minutes{5};
static_assert(seal_bytes == wire::password_salt_bytes);

std::string seal_with(std::string_view key, std::string_view purpose, std::string_view text) {
    return secure_hash(std::string(purpose).append(":").append(text), seal_bytes, key);
}

Error token_has_ended() {
    return {Code::unauthenticated, "the token has ended, by its age or with its password; log in again"};
}

// The token must be valid.
machine::ClusterTime issue_time_of(std::string_view token) {
    return machine::ClusterTime(wire::load_big_endian<std::uint64_t>(from_hex(token)->data() + 8));
}

bool predates_enabling(const machine::Machine& machine, std::string_view token) {
    const machine::TokenUse* enabled = machine.tokens().find(machine::enable_mark);
    return enabled != nullptr && issue_time_of(token) < enabled->time;
}

// Returns the hash parameters without the verifier. Released clients accept only those of Argon2id.
PasswordHash recipe_of(const PasswordHash& password) {
    if (machine::is_bcrypt(password))
        return {password.salt, wire::password_memory_kib, wire::password_passes};
    return {password.salt, password.memory_kib, password.passes};
}

// The proof of a bcrypt password is its stored hash, which every backup contains. So only a gateway, which
// has computed that hash from the password, may present it.
bool proves(const std::string& proof, const PasswordHash& password, bool is_of_gateway) {
    if (machine::is_bcrypt(password)) return is_of_gateway && is_same_secret(proof, password.verifier);
    return is_same_secret(secure_hash(proof, wire::password_proof_bytes), password.verifier);
}

// Omits the verifiers. A user other than root sees only itself and its roles.
AuthState as_seen_by(const machine::Auth& auth, const machine::Principal& who) {
    AuthState seen{.revision = auth.state().revision, .is_enabled = auth.state().is_enabled};
    if (who.is_root) {
        seen = auth.state();
    } else if (who.id == machine::local_gateway) {
        seen.users = {{.id = who.id, .name = std::string(who.name), .roles = {std::string(gateway_role)}}};
    } else {
        seen.users = {*auth.user(who.name)};
        for (const std::string& name : seen.users.front().roles)
            if (const Role* role = auth.role(name)) seen.roles.push_back(*role);
    }
    for (User& user : seen.users)
        user.password = recipe_of(user.password);
    return seen;
}

}  // namespace

Logins::Logins(const Config& config, const Replica& replica, const Gate& gate, Answers& answers, Audit& audit)
    : config_(config),
      replica_(replica),
      gate_(gate),
      answers_(answers),
      audit_(audit),
      sealing_key_(config.token_key) {
    if (!config.keys) return;
    // A restored cluster reuses credential ids, but has another cluster id.
    sealing_key_ =
        secure_hash("tokens of " + std::to_string(config.cluster.value), 32, config.keys->server_secret_key);
}

std::string Logins::seal_of(std::string_view purpose, std::string_view text) const {
    return seal_with(sealing_key_, purpose, text);
}

bool Logins::is_sealed(std::string_view claim, std::string_view seal) const {
    const auto fits = [&](const std::string& key) {
        return is_same_secret(seal, seal_with(key, "token", claim));
    };
    return fits(sealing_key_) || std::ranges::any_of(members_sealing_keys_,
                                                     [&](const auto& member) { return fits(member.second); });
}

void Logins::accept_seals_of(NodeId member, const std::string& key) {
    if (key.size() == wire::token_key_bytes) members_sealing_keys_[member] = key;
}

void Logins::forget_seals_except(std::span<const Member> members) {
    std::erase_if(members_sealing_keys_, [&](const auto& known) {
        return std::ranges::count(members, known.first, &Member::id) == 0;
    });
}

// An unknown name gets a stable salt too, so that the reply does not reveal which users exist.
wire::LoginReply Logins::recipe_for(const Requester& requester, const std::string& name) const {
    const User* user = replica_.machine.auth().user(name);
    if (user == nullptr || !wire::has_password(*user))
        return {.recipe = {seal_of("salt", name), wire::password_memory_kib, wire::password_passes}};
    const bool takes_bcrypt = machine::is_bcrypt(user->password) && gate_.is_gateway(requester.route.key());
    return {.recipe = recipe_of(user->password), .bcrypt_cost = takes_bcrypt ? user->password.passes : 0};
}

Result<CredentialId> Logins::check_proof(Instant now, const Requester& requester,
                                         const wire::LoginRequest& request) {
    const auto number_of = [&](const std::string& text) {
        return wire::load_big_endian<std::uint64_t>(seal_of("guesses", text).data());
    };
    const std::uint64_t sender =
        number_of(std::string(requester.route.key()).append(requester.host()) + " " + request.name);
    const std::uint64_t password = number_of(request.proof + request.name);
    if (!guesses_.allows(now, sender, password))
        return Error{Code::overloaded,
                     "there were too many wrong passwords for that user; try again in a second"};
    const User* user = replica_.machine.auth().user(request.name);
    if (user != nullptr && user->password_id &&
        proves(request.proof, user->password, gate_.is_gateway(requester.route.key()))) {
        guesses_.note_right(sender);
        return user->password_id;
    }
    guesses_.note_wrong(now, sender, password);
    return Error{Code::unauthenticated,
                 "there is no user " + request.name +
                     " with that password; root sets a new one with 'kvctl user passwd'"};
}

Result<CredentialId> Logins::check_gateway(CredentialId by, const std::string& name) const {
    const machine::Auth& auth = replica_.machine.auth();
    const machine::Principal& who = *auth.find(by);
    if (!who.is_gateway && !who.is_root)
        return Error{Code::permission_denied, "user " + std::string(who.name) +
                                                  " may not log in by name; that takes the role gateway"};
    const User* user = auth.user(name);
    if (user != nullptr && auth.find(user->id) != nullptr) return user->id;
    return Error{Code::unauthenticated, "there is no user " + name +
                                            " without the role root; root logs in with a key or a password"};
}

void Logins::answer(Instant now, const Requester& requester, const wire::LoginRequest& request) {
    if (!request.by_name && !config_.token_lifetime.allows_passwords)
        return answers_.error(requester, Code::unsupported,
                              "this member's setting auth-token allows no login by password; use a "
                              "client certificate");
    if (request.proof.empty() && !request.by_name)
        return answers_.reply(requester, wire::append_login_reply, recipe_for(requester, request.name));
    const auto credential =
        request.by_name ? check_gateway(requester.by, request.name) : check_proof(now, requester, request);
    if (!credential) return answers_.error(requester, credential.error());
    std::string claim(claim_bytes, '\0');
    wire::store_big_endian(claim.data(), credential->value);
    // Cluster time may not have moved since a start or an outage, which has ended the tokens of that time.
    const machine::ClusterTime time = replica_.machine.time(),
                               issued = time + machine::ClusterTime{horizon_.has_ended(time, time) ? 1 : 0};
    wire::store_big_endian(claim.data() + 8, static_cast<std::uint64_t>(issued.count()));
    audit_.answered(requester, "login", request.name);
    const std::string token = to_hex(claim + seal_of("token", claim));
    note_use({digest_of(token), *credential, replica_.machine.auth().find(*credential)->id});
    answers_.reply(requester, wire::append_login_reply, wire::LoginReply{token});
}

// The digest includes the cluster id, so that a restored cluster accepts no old token.
machine::TokenDigest Logins::digest_of(std::string_view token) const {
    const std::string hash = secure_hash(std::to_string(config_.cluster.value).append(":").append(token), 16);
    return {wire::load_big_endian<std::uint64_t>(hash.data()),
            wire::load_big_endian<std::uint64_t>(hash.data() + 8)};
}

void Logins::note_use(const machine::UseToken& token) {
    const machine::Machine& machine = replica_.machine;
    const machine::TokenUse* last = machine.tokens().find(token.digest);
    if (last != nullptr &&
        machine.time() - last->time < std::min(token_record_interval, config_.token_lifetime.idle / 8))
        return;
    if (machine.level() >= machine::UseToken::level && proposed_.insert(token.digest).second)
        uses_.push_back(token);
}

std::vector<machine::UseToken> Logins::take_uses(Instant now) {
    horizon_.advance(now, replica_.machine.time());
    if (now >= proposed_until_) {
        proposed_.clear();
        proposed_until_ = now + std::min(config_.request_timeout, config_.token_lifetime.idle / 8);
    }
    return std::exchange(uses_, {});
}

Result<CredentialId> Logins::bearer_of(std::string_view token) {
    const machine::Machine& machine = replica_.machine;
    const machine::TokenDigest digest = digest_of(token);
    const machine::TokenUse* last = machine.tokens().find(digest);
    const bool is_in_use = last != nullptr && machine.time() - last->time <= token_life;
    Result<CredentialId> credential = is_in_use ? last->token.credential : unseal(token);
    if (!credential) return credential;
    const machine::Principal* who = machine.auth().find(*credential);
    if (who == nullptr) return token_has_ended();
    const machine::ClusterTime issued = issue_time_of(token), used = last != nullptr ? last->time : issued;
    const bool is_of_password = *credential != who->id;  // The others stand for certificates.
    if (is_of_password && (!config_.token_lifetime.allows_passwords ||
                           config_.token_lifetime.has_ended(machine.time() - issued, machine.time() - used) ||
                           horizon_.has_ended(issued, used)))
        return token_has_ended();
    note_use({digest, *credential, who->id});
    return credential;
}

// While authentication is off, etcd ignores tokens. A recorded one still names its user here, because a
// retried write must stay in that user's session.
Result<CredentialId> Logins::bearer_at_gateway(CredentialId gateway, const wire::Bearer& bearer) {
    const machine::Machine& machine = replica_.machine;
    const machine::Auth& auth = machine.auth();
    Result<CredentialId> current = bearer_of(bearer.token);
    if (current && predates_enabling(machine, bearer.token)) current = token_has_ended();
    if (machine.level() < machine::level_access_control ||
        (!bearer.is_stream && (current || auth.state().is_enabled)))
        return current;
    machine::UseToken token{.digest = digest_of(bearer.token)};
    if (const machine::TokenUse* last = machine.tokens().find(token.digest)) {
        token = last->token;
    } else if (current) {
        token = {token.digest, *current, auth.find(*current)->id};
    } else {
        return auth.state().is_enabled || current.error().code != Code::unauthenticated ? current : gateway;
    }
    const bool is_login_by_name = token.credential == token.user;  // Such a login must never gain root.
    const CredentialId for_stream = is_login_by_name ? token.user : machine::stream_credential_of(token.user);
    if (auth.find(for_stream) == nullptr) return token_has_ended();
    note_use(token);
    return for_stream;
}

Result<CredentialId> Logins::unseal(std::string_view token) const {
    const std::string bytes = from_hex(token).value_or("");
    const std::string_view claim = std::string_view(bytes).substr(0, claim_bytes);
    if (bytes.size() != claim_bytes + seal_bytes || !is_sealed(claim, bytes.substr(claim_bytes)))
        return Error{Code::unauthenticated,
                     "the token is not one of this cluster's present key; log in again"};
    const CredentialId credential{wire::load_big_endian<std::uint64_t>(claim.data())};
    const machine::ClusterTime issued(wire::load_big_endian<std::uint64_t>(claim.data() + 8));
    const machine::Auth& auth = replica_.machine.auth();
    if (credential > auth.state().last_id)
        return Error{Code::unavailable, "this member does not know the token's user yet; try again"};
    if (replica_.machine.time() - issued > token_life) return token_has_ended();
    return credential;
}

void Logins::answer(const Requester& requester, const wire::AuthRequest& request) {
    const machine::Auth& auth = replica_.machine.auth();
    if (!request.etcd_method.empty()) {
        AuthResult status;
        if (request.etcd_method == "Auth/AuthStatus")
            status.state = {auth.state().revision, auth.state().is_enabled};
        return answers_.reply(requester, wire::append_auth_reply, status);
    }
    // Authentication may have been enabled since the request arrived.
    if (requester.is_anonymous && auth.state().is_enabled)
        return answers_.error(requester, Code::permission_denied,
                              "a client without a user may not see users; log in");
    const machine::Principal& who = *auth.find(requester.by);
    AuthResult result{.header = {}, .caller = std::string(who.name), .state = as_seen_by(auth, who)};
    if (request.with_cluster_secret) {
        if (!config_.keys)
            return answers_.error(requester, Code::unsupported, "a cluster of kvbus-etcd has no key files");
        const Result<void> allowed =
            machine::check_administrator(auth, requester.by, "make the key file of a node");
        if (!allowed) return answers_.error(requester, allowed.error());
        audit_.answered(requester, "read the cluster's secret");
        result.cluster_secret = config_.keys->server_secret_key;
    }
    answers_.large_reply(requester, who.is_root ? auth.bytes() : 0, wire::append_auth_reply, result);
}

}  // namespace kvbus::node
