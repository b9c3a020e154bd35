#include "etcd/certificates/certificate_users.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "client/extensions.h"

namespace kvbus::etcd {
namespace {

constexpr Duration identity_ttl = std::chrono::hours{1};         // A token lasts twelve hours.
constexpr Duration root_identity_ttl = std::chrono::seconds{1};  // No node checks root's calls.
constexpr std::size_t identities_kept_max = 10'000;

}  // namespace

const CertificateUsers::Identity* CertificateUsers::find(const std::string& name) const {
    const auto known = known_.find(name);
    if (known == known_.end() || known->second.user_changes != shared_.user_changes) return nullptr;
    return monotonic_now() < known->second.until ? &known->second.identity : nullptr;
}

void CertificateUsers::log_in(const std::string& name, OnIdentity done) {
    std::vector<OnIdentity>& waiting = waiting_[name];
    waiting.push_back(std::move(done));
    if (waiting.size() > 1) return;
    look_up(name, [this, name, changes = shared_.user_changes.load()](const Result<Identity>& identity) {
        logged_in(name, identity, changes);
    });
}

void CertificateUsers::tick() {
    const auto is_absent = [](const auto& entry) { return entry.second.is_absent(); };
    if (std::ranges::none_of(known_, is_absent) || std::exchange(is_checking_, true)) return;
    client::auth_async(
        client_, {.serializable = true}, tasks_.on_loop([this, is_absent](const Result<AuthResult>& auth) {
            is_checking_ = false;
            if (auth && std::exchange(auth_revision_, auth->state.revision) != auth->state.revision)
                std::erase_if(known_, is_absent);
        }));
}

// Checks first that the user exists, since the audit log would otherwise record a failed login.
void CertificateUsers::look_up(const std::string& name, const OnIdentity& done) {
    if (root_ == nullptr) return get_token(name, done);
    const auto use = [this, name, done](const Result<AuthResult>& auth) {
        if (!auth || !client::is_of_root(*auth)) {
            // Without a token, only the root key could have told whether the user is root.
            return get_token(name, [done, auth](const Result<Identity>& found) {
                done(found && found->token.empty() && !auth ? auth.error() : found);
            });
        }
        const auto user = std::ranges::find(auth->state.users, name, &User::name);
        if (user == auth->state.users.end()) return done(Identity{});
        if (std::ranges::count(user->roles, root_role) > 0) return done(Identity{.is_root = true});
        get_token(name, done);
    };
    client::auth_async(*root_, {.serializable = !cluster_.has_leader()}, tasks_.on_loop(use));
}

void CertificateUsers::get_token(const std::string& name, const OnIdentity& done) {
    client::log_in_async(client_, {.name = name, .by_name = true},
                         tasks_.on_loop([done](const Result<wire::LoginReply>& reply) {
                             if (reply) return done(Identity{reply->token});
                             if (reply.error().code == Code::unauthenticated) return done(Identity{});
                             done(reply.error());
                         }));
}

void CertificateUsers::logged_in(const std::string& name, const Result<Identity>& identity,
                                 std::uint64_t user_changes) {
    if (known_.size() >= identities_kept_max) known_.clear();
    if (identity)
        known_[name] = {*identity, monotonic_now() + (identity->is_root ? root_identity_ttl : identity_ttl),
                        user_changes};
    const auto waiting = waiting_.extract(name);
    for (const OnIdentity& done : waiting.mapped())
        done(identity);
}

}  // namespace kvbus::etcd
