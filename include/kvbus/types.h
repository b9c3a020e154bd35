// Identifiers and values that cross the public interface. Plain values: copy them, compare them, share them
// between threads freely.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <vector>

namespace kvbus {

// A number that means one thing only: a node is not a term is not an index. Zero means "none" in every use.
template <class Tag>
struct Strong {
    std::uint64_t value = 0;

    constexpr Strong() = default;
    constexpr explicit Strong(std::uint64_t number) : value(number) {}
    friend constexpr auto operator<=>(Strong, Strong) = default;
    constexpr explicit operator bool() const { return value != 0; }
};

// The template parameters make it lose against an operator that a program has defined itself.
template <class Char, class Traits, class Tag>
std::basic_ostream<Char, Traits>& operator<<(std::basic_ostream<Char, Traits>& out, Strong<Tag> number) {
    return out << number.value;
}

using ClusterId = Strong<struct ClusterTag>;
using NodeId = Strong<struct NodeTag>;
using ClientId = Strong<struct ClientTag>;
using Revision = Strong<struct RevisionTag>;  // grows by one with every committed write, cluster-wide
using LeaseId = Strong<struct LeaseTag>;

// For reads and comparisons (operations.h). The numbers are etcd's, and go over the wire.
enum class SortOrder : std::uint8_t { none = 0, ascend = 1, descend = 2 };
enum class SortTarget : std::uint8_t {
    key = 0,
    version = 1,
    create_revision = 2,
    mod_revision = 3,
    value = 4
};
enum class Relation : std::uint8_t { equal = 0, greater = 1, less = 2, not_equal = 3 };
enum class CompareTarget : std::uint8_t {
    version = 0,
    create_revision = 1,
    mod_revision = 2,
    value = 3,
    lease = 4
};

// One key with its value and history, as in etcd's data model.
struct KeyValue {
    std::string key;
    std::string value;
    Revision create_revision;   // of the write that created the key
    Revision mod_revision;      // of the last write
    std::uint64_t version = 0;  // writes since creation, the creating one included
    LeaseId lease;              // with which the key expires; none: with no lease
    // With GetOptions::with_ttl: the time that is left now of the key's PutOptions::ttl. 0: it has none.
    // Negative: unknown, since the record is of a past revision, and the key is gone or was put again.
    std::chrono::milliseconds ttl{};
    friend bool operator==(const KeyValue&, const KeyValue&) = default;

    // A structured binding of a KeyValue has the six members up to `lease`, whatever is added behind them.
    template <std::size_t member, class Record>
    requires std::is_same_v<std::remove_cvref_t<Record>, KeyValue>
    friend auto&& get(Record&& kv) {
        constexpr std::tuple members{&KeyValue::key,          &KeyValue::value,   &KeyValue::create_revision,
                                     &KeyValue::mod_revision, &KeyValue::version, &KeyValue::lease};
        return std::forward<Record>(kv).*std::get<member>(members);
    }
};

// One change of a key, as a watch delivers it (kvbus/watch.h).
struct WatchEvent {
    bool is_put = true;
    KeyValue kv;                       // as it is now; of a removal only key and mod_revision count
    std::optional<KeyValue> previous;  // with prev_kv: the record that the change replaced
};

// Part of every answer: the state of the answering node.
struct Header {
    ClusterId cluster;
    NodeId node;
    std::uint64_t term = 0;  // Raft term
    Revision revision;       // of the answering node's map
    NodeId leader;           // none while the node knows no leader
};

struct Member {
    NodeId id;
    std::string name;
    std::string peer_url;    // where other nodes reach it, tcp://HOST:PORT
    std::string client_url;  // where clients reach it; empty until the answering node has learned it
    bool learner = false;    // receives the log and has no vote yet
    // Those of its kvetcd, with commas between. Empty also until the answering node has learned them.
    std::string etcd_urls{};
    friend bool operator==(const Member&, const Member&) = default;

    // A structured binding of a Member has the five members up to `learner`, whatever is added behind them.
    template <std::size_t place, class Record>
    requires std::is_same_v<std::remove_cvref_t<Record>, Member>
    friend auto&& get(Record&& member) {
        constexpr std::tuple members{&Member::id, &Member::name, &Member::peer_url, &Member::client_url,
                                     &Member::learner};
        return std::forward<Record>(member).*std::get<place>(members);
    }
};

// A condition for which a node refuses work, until it is gone: NOSPACE (its disk), MEMORY, or CORRUPT (its
// state is not the others').
struct Alarm {
    std::string type;
    std::chrono::milliseconds age{};  // since it was raised, or the node started with it
    std::string message;              // the cause, and the way out
    friend bool operator==(const Alarm&, const Alarm&) = default;
};

}  // namespace kvbus

template <class Tag>
struct std::hash<kvbus::Strong<Tag>> {
    std::size_t operator()(kvbus::Strong<Tag> id) const noexcept {
        return std::hash<std::uint64_t>{}(id.value);
    }
};

template <>
struct std::tuple_size<kvbus::KeyValue> : std::integral_constant<std::size_t, 6> {};
template <std::size_t member>
struct std::tuple_element<member, kvbus::KeyValue>
    : std::remove_reference<decltype(get<member>(kvbus::KeyValue{}))> {};

template <>
struct std::tuple_size<kvbus::Member> : std::integral_constant<std::size_t, 5> {};
template <std::size_t place>
struct std::tuple_element<place, kvbus::Member>
    : std::remove_reference<decltype(get<place>(kvbus::Member{}))> {};
