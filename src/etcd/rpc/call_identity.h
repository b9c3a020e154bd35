// Authenticates and authorizes the caller of a Call, and has the clients that act as that caller. Owned by
// the loop thread.
#pragma once

#include "client/extensions.h"
#include "etcd/gateway.h"
#include "etcd/http/http.h"
#include "etcd/rpc/origin.h"

namespace kvbus::etcd {

class CallIdentity {
  public:
    CallIdentity(Call& call, const Method& method, Origin& origin, const client::Scope& scope);

    void identify(const RequestHead& head);  // If that has to wait, Call::take_requests() follows.
    [[nodiscard]] bool is_pending() const { return is_pending_; }
    void check_root_again();  // Cancels the call if its user has lost the role root.

    // A call's token is checked once. After this, client() keeps working when the token has expired.
    void note_token_accepted();

    // Both clients act as the caller, but only token_client() always needs a valid token. The connection's
    // other calls share them, so use the result at once, and on the loop thread.
    [[nodiscard]] Client& client() { return own_ ? *own_ : token_client(); }
    [[nodiscard]] Client& token_client();
    [[nodiscard]] Client& worker_client();  // As client(), for another thread.
    // The same caller, for requests whose result is needed after the call has ended.
    [[nodiscard]] Client& lasting_client();
    // Returns the endpoints of client(). The first is the local node.
    [[nodiscard]] const std::vector<std::string>& endpoints() const {
        return is_root() ? gateway_.options.root_endpoints : gateway_.options.endpoints;
    }
    [[nodiscard]] const client::Identity& identity() const { return identity_; }
    [[nodiscard]] bool is_anonymous() const { return state_ == State::anonymous; }
    // Streams with the same credential have the same permissions.
    [[nodiscard]] std::string credential() const {
        if (identity_.is_by_certificate) return "certificate " + identity_.certificate;
        return (is_root() ? "root " : "token ") + identity_.token;
    }
    // Authorizes a request that the gateway answers itself. A node checks the caller against that rule of
    // wire/access_rules.h, and audits a refusal, which ends the call.
    void authorize(std::string_view rule, std::function<void()> then);
    void authorize(std::function<void()> then) { authorize(method_.name(), std::move(then)); }
    Status note_refusal(const Status& status);  // Returns a node's refusal as etcd words it for this caller.

  private:
    enum class State : std::uint8_t {
        anonymous,        // The caller has no token, or is not identified yet.
        user,             // The nodes check the caller's token, or the member finds the certificate's user.
        root,             // A separate kvetcd has found that the certificate's user has the role root.
        rechecking_root,  // The caller is root, and a node is being asked whether that still holds.
    };

    [[nodiscard]] bool is_root() const { return state_ == State::root || state_ == State::rechecking_root; }
    void act_as(const CertificateUsers::Identity& identity);
    [[nodiscard]] bool needs_authorization() const;

    Call& call_;
    Gateway& gateway_;
    const Method& method_;
    const client::Scope& scope_;
    client::Identity identity_;  // constant once the caller is identified, so that workers may read it
    State state_ = State::anonymous;
    bool is_by_certificate_;   // The certificate names the call's user. identify() may rule that out.
    bool is_pending_ = false;  // while a node identifies or authorizes the caller, and after a refusal
    Actor& actor_;             // of the connection
    std::shared_ptr<Client> as_caller_;  // null until the caller is identified
    std::unique_ptr<Client> own_;        // after worker_client(), or note_token_accepted() with a token
    std::unique_ptr<Client> lasting_;    // null until lasting_client()
};

}  // namespace kvbus::etcd
