// Who asks a node for what, what fills its memory, and how it is set up: see Client::connections(), usage()
// and settings(). Plain data.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <kvbus/types.h>

namespace kvbus {

struct ClientConnection {
    std::uint64_t id = 0;  // counts the connections of this node since its start
    std::string address;   // HOST:PORT
    std::string user;      // of its key; empty: it has none, or has not sent anything yet
    std::uint64_t age_ms = 0;
    std::uint64_t calls = 0;         // under way, without watches
    std::uint64_t bytes = 0;         // of the requests of those
    std::uint64_t watches = 0;       // that wait
    std::uint64_t bytes_in = 0;      // since it began
    std::uint64_t bytes_unread = 0;  // of large replies that the client has not taken yet
};

struct ConnectionList {
    Header header;
    std::uint64_t count = 0;                    // of all
    std::vector<ClientConnection> connections;  // the busiest first; at most 10,000
};

// The keys that begin with one prefix, or one key.
struct PrefixUsage {
    std::string prefix;
    std::uint64_t keys = 0;           // live ones
    std::uint64_t bytes = 0;          // of those and their values
    std::uint64_t history_bytes = 0;  // that a compaction would give back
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
    std::string value;    // in force, as it was written; empty: none, or derived from others
    std::string origin;   // "default", "flag", "KVD_NAME" or "FILE:LINE"
    std::string pending;  // why the file's value is not in force, if it is not
};

struct SettingList {
    Header header;
    std::vector<NodeSetting> settings;
};

}  // namespace kvbus
