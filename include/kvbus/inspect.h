// The results of Client::connections(), usage() and settings(). Plain data.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <kvbus/types.h>

namespace kvbus {

struct ClientConnection {
    std::uint64_t id = 0;  // counts the connections of this node since its start
    std::string address;   // HOST:PORT
    std::string user;      // the key's user; empty without a key, or before the first request
    std::uint64_t age_ms = 0;
    std::uint64_t calls = 0;         // calls in flight, excluding watches
    std::uint64_t bytes = 0;         // the request size of those calls
    std::uint64_t watches = 0;       // waiting watches
    std::uint64_t bytes_in = 0;      // bytes received on this connection
    std::uint64_t bytes_unread = 0;  // bytes of large replies that the client has not read yet
};

struct ConnectionList {
    Header header;
    std::uint64_t count = 0;                    // the total, including unlisted connections
    std::vector<ClientConnection> connections;  // the busiest first; at most 10,000
};

// The keys that begin with one prefix, or one key.
struct PrefixUsage {
    std::string prefix;
    std::uint64_t keys = 0;           // live keys
    std::uint64_t bytes = 0;          // the size of the live keys and values
    std::uint64_t history_bytes = 0;  // bytes that a compaction would free
};

struct UsageOptions {
    char separator = '/';
    std::string from{};  // UsagePart::next of the part before
};

struct UsagePart {
    Header header;
    std::vector<PrefixUsage> prefixes;  // in byte order; the last one may go on in the next part
    std::string next;                   // empty: this is the last part
};

struct NodeSetting {
    std::string name;
    std::string value;    // the effective value as written; empty if unset or derived
    std::string origin;   // "default", "flag", "KVD_NAME" or "FILE:LINE"
    std::string pending;  // the reason, if any, why the file's value is not in effect
};

struct SettingList {
    Header header;
    std::vector<NodeSetting> settings;
};

}  // namespace kvbus
