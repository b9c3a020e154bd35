// Ends calls with replies that may be large, as fast as their clients read. Owned by the loop thread.
#pragma once

#include <cstddef>
#include <memory>

#include "etcd/replies/large_reply.h"
#include "etcd/rpc/call.h"

namespace kvbus::etcd {

void answer_large(Call& call, std::shared_ptr<LargeReply> whole);

// Returns false, and leaves the call open, if the reply does not fit into the budget.
template <class Reply>
[[nodiscard]] bool answer_within_budget(Call& call, Reply&& reply) {
    if (reply.ByteSizeLong() <= call.output_piece_bytes()) {
        call.answer(reply);
        return true;
    }
    call.complete(*reply.mutable_header());
    const auto large = std::make_shared<LargeReply>(call.gateway().shared.reply_budget, call.is_grpc());
    if (!large->add_message(reply)) {
        answer_large(call, large);
        return true;
    }
    // Slow readers may hold the budget for a minute, whereas they soon lose the connections' memory.
    if (reply.ByteSizeLong() > stream_unsent_max || call.gateway().shared.unsent_bytes.is_exhausted())
        return false;
    call.answer(reply);
    return true;
}

}  // namespace kvbus::etcd
