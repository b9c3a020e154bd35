// Serves requests whose records are more than one answer of a node holds. The node has refused them as
// too_large, and applied nothing. Called on the loop thread; workers read the pages.
//
// Invariant: once a write is applied, the call ends with its reply, a timeout, or an error that says so.
#pragma once

#include <memory>
#include <string>

#include "etcd/rpc/call.h"

namespace kvbus::etcd {

void range_in_pages(Call& call, const std::string& key, const GetOptions& options);
void delete_in_pages(Call& call, const std::string& key, const RemoveOptions& options);
void txn_in_pages(Call& call, const std::shared_ptr<const Txn>& txn);

}  // namespace kvbus::etcd
