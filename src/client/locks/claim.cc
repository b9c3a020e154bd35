#include "client/locks/claim.h"

#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "machine/line.h"
#include "wire/client_frames.h"

namespace kvbus::client {

Claim::Claim(std::string name, LeaseId lease, std::optional<std::string> value)
    : name_(std::move(name)),
      lease_(lease),
      value_(std::move(value)),
      key_(machine::place_in_line(name_, lease)) {}

Result<void> Claim::validate() const {
    const std::string_view value = value_ ? *value_ : std::string_view{};
    return wire::check(machine::without_session(machine::Campaign{name_, value, lease_}));
}

Compare Claim::has_no_predecessor() const {
    machine::LineRange line = machine::range_of_line(name_);
    return {.key = std::move(line.key),
            .range_end = std::move(line.range_end),
            .target = CompareTarget::create_revision,
            .relation = Relation::greater,
            .number = token_.value - 1};
}

Txn Claim::attempt() const {
    const TxnPut put{key_, value_.value_or(""), {.lease = lease_, .ignore_value = token_ && !value_}};
    return {.compares = {mod_revision_of(key_, Relation::equal, mod_revision_)},
            .success = {{put}},
            .failure = {{TxnGet{key_, {.keys_only = true}}}}};
}

void Claim::note(const TxnResult& attempt) {
    const auto* result = attempt.results.empty() ? nullptr : &attempt.results.front().body;
    if (attempt.succeeded) {
        is_made_ = true;
        mod_revision_ = attempt.revision;
        if (!token_) token_ = attempt.revision;
    } else if (const auto* found = std::get_if<GetResult>(result)) {
        token_ = found->kvs.empty() ? Revision{} : found->kvs.front().create_revision;
        mod_revision_ = found->kvs.empty() ? Revision{} : found->kvs.front().mod_revision;
    }
}

Txn Claim::confirmation() const {
    return {.compares = {create_revision_of(key_, Relation::equal, token_), has_no_predecessor()}};
}

// An earlier call may hold the lock by a key that this call has not created.
Txn Claim::withdrawal() const {
    KV_CHECK(is_made_);
    Txn txn = release_of(key_, mod_revision_);
    if (mod_revision_ == token_ || mutated(Mutant::withdrawal_removes_holder)) return txn;
    const Txn unless_first{.compares = {has_no_predecessor()}, .failure = txn.success};
    txn.success = {{unless_first}};
    return txn;
}

Txn release_of(const std::string& key, Revision mod_revision) {
    Txn txn{.compares = {mod_revision_of(key, Relation::equal, mod_revision)}, .success = {{TxnRemove{key}}}};
    if (mutated(Mutant::late_removal_undoes_newer_claim)) txn.compares.clear();
    return txn;
}

}  // namespace kvbus::client
