// A plain model of users, roles and their keys: no index, and no ranges that are merged. It shares no code
// with src/machine. Not modelled: passwords, limits, and the keys of nodes but for the ids that they take.
// One thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <kvbus/auth.h>
#include <kvbus/error.h>

namespace kvbus::oracle {

class ReferenceAuth {
  public:
    Code change(const AuthChange& change, bool is_from_gateway = false);

    [[nodiscard]] bool is_enabled() const { return is_enabled_; }
    [[nodiscard]] CredentialId credential_of(const std::string& public_key) const;  // none: it is nobody's
    [[nodiscard]] CredentialId user_of(CredentialId key) const;                     // none: it was removed
    [[nodiscard]] bool is_root(CredentialId key) const;
    [[nodiscard]] bool may_do_all(CredentialId key) const;
    // `access` is read or write.
    [[nodiscard]] bool may(CredentialId key, Access access, std::string_view from,
                           std::string_view range_end) const;

  private:
    struct Account {
        CredentialId id;
        std::set<std::string> roles{};
        std::map<std::string, CredentialId> keys{};
    };
    using Grants = std::map<std::pair<std::string, std::string>, Access>;  // by key and range end

    [[nodiscard]] const Account* account_of(CredentialId key) const;
    Code change_user(const AuthChange& change);
    Code change_role(const AuthChange& change);
    CredentialId next_id() { return CredentialId{++ids_}; }

    std::map<std::string, Account> users_;
    std::map<std::string, Grants> roles_;
    bool is_enabled_ = false;
    std::uint64_t ids_ = 0;
};

}  // namespace kvbus::oracle
