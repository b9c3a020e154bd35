// The request of a call: checked and encoded once, and kept until the call is settled, so that each try only
// copies its bytes. Owned by one thread at a time.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>

#include <kvbus/error.h>

#include "client/identity.h"
#include "wire/client_frames.h"

namespace kvbus::client {

// Views into bytes that the caller keeps alive until it is stored. A command's session is not looked at.
using Operation = wire::RequestBody;

class StoredOperation : private wire::EncodedRequest {
  public:
    // Reuses the buffer. Fails, and copies nothing, when no node would accept the operation.
    [[nodiscard]] Result<void> store(const Operation& operation);

    using EncodedRequest::append_to;
    using EncodedRequest::bytes;
    // A wait for a lock takes no sequence: it would hold up the session's window for as long as it lasts.
    [[nodiscard]] bool is_write() const { return EncodedRequest::is_write() && !only_waits_; }
    [[nodiscard]] bool is_watch() const { return type() == wire::RequestType::watch; }
    [[nodiscard]] bool may_be_held() const { return may_be_held_; }
    [[nodiscard]] bool resumes_watch() const { return resumes_watch_; }
    // For a watch in progress, the first revision that can bring it an event; otherwise 0.
    [[nodiscard]] Revision awaited_revision() const { return awaited_revision_; }
    // Whether any node serves it from its own state. A watch from now on is not such a read: a node that lags
    // would begin it with writes that were acknowledged before.
    [[nodiscard]] bool is_local_read() const { return is_local_read_; }
    // Whether the node answers without a round trip to other nodes.
    [[nodiscard]] bool is_direct() const { return is_direct_; }
    [[nodiscard]] bool is_keep_alive() const { return type() == wire::RequestType::lease_keep_alive; }
    [[nodiscard]] bool is_campaign() const { return type() == wire::RequestType::campaign; }
    [[nodiscard]] bool is_member_change() const { return type() == wire::RequestType::member_change; }

    void clear() {
        EncodedRequest::clear();
        identity.reset();
        stop = {};
    }

    SharedIdentity identity;
    std::stop_token stop;  // once requested, no further try is sent

    // Whether the reply can be the answer.
    [[nodiscard]] bool fits(const wire::Reply& reply) const;

  private:
    Revision awaited_revision_;
    Revision watch_from_;
    std::uint64_t watch_offset_ = 0;
    bool may_be_held_ = false;
    bool resumes_watch_ = false;
    bool is_local_read_ = false;
    bool only_waits_ = false;
    bool is_direct_ = false;
};

}  // namespace kvbus::client
