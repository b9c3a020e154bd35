// Serves requests whose records are more than one answer of a node should hold. The node has applied nothing
// of them. Owned by the loop thread.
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
