#include "etcd/certificate_users.h"

#include <utility>

#include <kvbus/password.h>

#include "base/clock.h"

namespace kvbus::etcd {
namespace {

constexpr Duration token_kept = std::chrono::hours{1};  // of the twelve that it lasts
constexpr Duration absence_kept = std::chrono::minutes{1};
constexpr std::size_t tokens_kept_max = 10'000;

}  // namespace

const std::string* CertificateUsers::token_of(const std::string& name) const {
    const auto known = tokens_.find(name);
    return known != tokens_.end() && monotonic_now() < known->second.until ? &known->second.token : nullptr;
}

void CertificateUsers::log_in(const std::string& name, OnToken done) {
    std::vector<OnToken>& waiting = waiting_[name];
    waiting.push_back(std::move(done));
    if (waiting.size() > 1) return;
    auto tell =
        tasks_.on_loop([this, name](Result<std::string>& token) { logged_in(name, std::move(token)); });
    if (!workers_.add([this, name, tell]() mutable { tell(log_in_by_name(client_, name)); }))
        tell(Result<std::string>(Error{Code::overloaded, "too many logins wait"}));
}

void CertificateUsers::logged_in(const std::string& name, Result<std::string> token) {
    if (!token && token.error().code == Code::unauthenticated) token = std::string();
    if (tokens_.size() >= tokens_kept_max) tokens_.clear();
    if (token) tokens_[name] = {*token, monotonic_now() + (token->empty() ? absence_kept : token_kept)};
    const auto waiting = waiting_.extract(name);
    for (const OnToken& done : waiting.mapped())
        done(token);
}

}  // namespace kvbus::etcd
