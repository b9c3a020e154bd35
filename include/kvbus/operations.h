// Operations on keys: options and results of the client's calls, and transactions made of them.
// Plain values: copy them, share them between threads freely.
//
//     // Take a name if it is free, else read its owner.
//     kvbus::Txn txn;
//     txn.compares = {kvbus::create_revision_of("name", kvbus::Relation::equal, 0)};
//     txn.success = {{kvbus::TxnPut{"name", "me"}}};
//     txn.failure = {{kvbus::TxnGet{"name"}}};
//
// Ranges are etcd's: an empty `range_end` means the key alone, open_end() all keys from the key on, anything
// else all keys from the key up to, and without, the range end. prefix_end() makes one for a prefix.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <kvbus/types.h>

namespace kvbus {

// The `range_end` that makes an operation cover every key that starts with `prefix`.
[[nodiscard]] std::string prefix_end(std::string_view prefix);
// The `range_end` for all keys from the key on: one zero byte. The literal "\0" would make an empty string.
[[nodiscard]] inline std::string open_end() {
    return {'\0'};
}

// --- options -----------------------------------------------------------------------------------------------

struct PutOptions {
    LeaseId lease{};                  // the key is removed when it expires or is revoked; none: never
    std::chrono::milliseconds ttl{};  // > 0: the key is removed after that; not together with a lease
    bool prev_kv = false;             // return the previous record
    bool ignore_value = false;        // keep the value; the key must exist, and the value given be empty
    bool ignore_lease = false;        // keep lease and ttl; the key must exist, and neither be given
};

struct GetOptions {
    std::string range_end{};
    std::uint64_t limit = 0;    // 0: all
    bool serializable = false;  // from the answering node's own map, which may be behind
    bool keys_only = false;     // values stay empty
    bool count_only = false;    // kvs stays empty
    Revision revision{};        // as of when; none: now
    SortOrder sort_order = SortOrder::none;
    SortTarget sort_target = SortTarget::key;
    Revision mod_revision_min{}, mod_revision_max{};  // only such keys, both bounds included; none: no bound
    Revision create_revision_min{}, create_revision_max{};
    bool with_ttl = false;  // fill in KeyValue::ttl; nodes up to release 0.5 answer Code::unsupported
};

struct RemoveOptions {
    std::string range_end{};
    bool prev_kv = false;  // return the removed records
};

// --- results -----------------------------------------------------------------------------------------------

struct PutResult {
    Header header;
    Revision revision;                   // of this write
    std::optional<KeyValue> previous{};  // with prev_kv: the previous record
};

struct GetResult {
    Header header;
    std::vector<KeyValue> kvs;  // in byte order of their keys, unless asked otherwise
    std::uint64_t count = 0;    // keys in the range, whatever the limit and the filters
    bool more = false;          // the limit cut the range short
};

struct RemoveResult {
    Header header;
    Revision revision;                 // of this write; of the map when nothing was deleted
    std::uint64_t deleted = 0;         // keys
    std::vector<KeyValue> previous{};  // with prev_kv: the removed records, in byte order of the keys
};

struct AppendResult {
    Header header;
    Revision revision;
    std::uint64_t bytes = 0;  // of the value afterwards
};

struct IncrementResult {
    Header header;
    Revision revision;
    std::int64_t value = 0;  // afterwards
};

// --- transactions ------------------------------------------------------------------------------------------

// Holds for every key in the range. For a missing key every number is 0, and a comparison of its value never
// holds.
struct Compare {
    std::string key;
    std::string range_end{};
    CompareTarget target = CompareTarget::version;
    Relation relation = Relation::equal;
    std::uint64_t number = 0;  // unless the target is the value
    std::string value{};
};
[[nodiscard]] Compare version_of(std::string key, Relation relation, std::uint64_t version);
[[nodiscard]] Compare create_revision_of(std::string key, Relation relation, std::uint64_t revision);
[[nodiscard]] Compare mod_revision_of(std::string key, Relation relation, std::uint64_t revision);
[[nodiscard]] Compare value_of(std::string key, Relation relation, std::string value);
[[nodiscard]] Compare lease_of(std::string key, Relation relation, LeaseId lease);
[[nodiscard]] Compare create_revision_of(std::string key, Relation relation,
                                         std::same_as<Revision> auto revision) {
    return create_revision_of(std::move(key), relation, revision.value);
}

[[nodiscard]] Compare mod_revision_of(std::string key, Relation relation,
                                      std::same_as<Revision> auto revision) {
    return mod_revision_of(std::move(key), relation, revision.value);
}

struct TxnPut {
    std::string key;
    std::string value;
    PutOptions options{};
};
struct TxnGet {
    std::string key;
    GetOptions options{};  // serializable and with_ttl are ignored
};
struct TxnRemove {
    std::string key;
    RemoveOptions options{};
};
struct TxnAppend {
    std::string key;
    std::string value;
};
struct TxnIncrement {
    std::string key;
    std::int64_t delta = 1;
};

struct TxnOperation;

// All comparisons are made first, those of nested transactions too; then the operations of one branch, in
// order, in one revision: all of them or none. No key may be written twice in a branch, its nested
// transactions included.
struct Txn {
    std::vector<Compare> compares;
    std::vector<TxnOperation> success;  // when all comparisons hold
    std::vector<TxnOperation> failure;  // else
};

struct TxnOperation {
    std::variant<TxnPut, TxnGet, TxnRemove, TxnAppend, TxnIncrement, Txn> body;
};

struct TxnOperationResult;
struct TxnResult {
    Header header;
    Revision revision;  // of this write; of the map when nothing was written
    bool succeeded = false;
    std::vector<TxnOperationResult> results;  // of the branch that was taken, in the order of its operations
};
struct TxnOperationResult {
    std::variant<PutResult, GetResult, RemoveResult, AppendResult, IncrementResult, TxnResult> body;
};

// --- leases ------------------------------------------------------------------------------------------------

// Leases end by cluster time, which pauses while there is no leader: a change of leaders never shortens one.
struct LeaseResult {
    Header header;
    LeaseId lease;
    std::chrono::milliseconds ttl{};  // at least the requested one
};

struct LeaseStatus {
    Header header;
    LeaseId lease;
    std::chrono::milliseconds granted{};
    std::chrono::milliseconds left{};
    std::vector<std::string> keys;  // if wanted, in byte order
};

struct LeaseList {
    Header header;
    std::vector<LeaseId> leases;
};

struct Candidacy {  // the first place in a line
    Header header;
    std::string key;  // NAME/LEASE, the lease in hexadecimal
    Revision token;   // the key's create revision, which grows from holder to holder
};

struct Done {  // the result of a write that returns no data
    Header header;
    Revision revision;  // of this write; of the map when nothing was written
};

// Earlier names.
using DeleteOptions = RemoveOptions;
using DeleteResult = RemoveResult;

}  // namespace kvbus
