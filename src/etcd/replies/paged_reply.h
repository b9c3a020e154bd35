// Ends a call with a reply whose records are read twice: first for their sizes, since gRPC needs the length
// before the content, and then page by page as the client reads. Owned by the loop thread.
//
// Invariant: the call ends with the whole reply, or with an error. Its pin ends with it.
#pragma once

#include <memory>
#include <vector>

#include "etcd/etcd.pb.h"
#include "etcd/ranges/key_order_pages.h"
#include "etcd/ranges/revision_pin.h"

namespace kvbus::etcd {

struct ReplyPlan {
    struct List {
        Message* owner;  // A part of `reply`, or all of it.
        int field;
        Selection selection;
    };

    std::shared_ptr<Message> reply;  // The reply without its records.
    pb::Header* header = nullptr;    // If it has no revision, the first list gives it, and the count.
    std::vector<List> lists{};       // In the order of the encoding.
    Revision applied_at{};           // The call has written at this revision, if any.
};

void answer_in_pages(Call& call, ReplyPlan plan, const RevisionPin& pin);

}  // namespace kvbus::etcd
