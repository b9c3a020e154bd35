#include "wire/log_record.h"

#include <algorithm>
#include <array>

#include "base/hash.h"
#include "wire/big_endian.h"
#include "wire/stored_record.h"

namespace kvbus::wire {
std::uint64_t chain_hash(std::uint64_t previous, const raft::Entry& entry) {
    std::array<char, 25> head{};
    store_big_endian(head.data(), previous);
    store_big_endian(head.data() + 8, entry.id.index.value);
    store_big_endian(head.data() + 16, entry.id.term.value);
    head[24] = static_cast<char>(entry.type);
    return hash_bytes(entry.data.view(), hash_bytes({head.data(), head.size()}));
}

void encode_log_record(std::string& out, const raft::Entry& entry, std::uint64_t chain) {
    write_stored(out, [&](auto& io) { log_record_fields(io, entry, chain); });
}

Result<LogRecord> decode_log_record(Index index, std::string_view bytes) {
    LogRecord result;
    result.entry.id.index = index;
    const auto read = read_stored<Cursor>(
        "record", bytes, [&](auto& io, std::uint64_t) { log_record_fields(io, result.entry, result.chain); });
    if (!read.ok()) return read.error();
    if (result.entry.type > raft::EntryType::membership) {
        return Error{Code::unsupported,
                     "the record is of type " + std::to_string(static_cast<int>(result.entry.type)) +
                         ", which only a newer version of kvbus knows; start that version"};
    }
    return result;
}

void encode_hard_state(std::string& out, const raft::HardState& hard_state) {
    write_stored(out, [&](auto& io) { fields(io, hard_state); });
}

Result<raft::HardState> decode_hard_state(std::string_view bytes) {
    return decode_stored<raft::HardState>("term and vote", bytes);
}

void encode_log_start(std::string& out, const LogStart& start) {
    write_stored(out, [&](auto& io) { fields(io, start); });
}

Result<LogStart> decode_log_start(std::string_view bytes) {
    return decode_stored<LogStart>("start of the log", bytes);
}

Identity restored_from(Identity configured, std::uint64_t origin) {
    if (origin == 0) return configured;
    std::array<char, 16> ids{};
    store_big_endian(ids.data(), configured.cluster.value);
    store_big_endian(ids.data() + 8, origin);
    configured.cluster = ClusterId{std::max<std::uint64_t>(1, hash_bytes({ids.data(), ids.size()}))};
    configured.origin = origin;
    return configured;
}

void encode_identity(std::string& out, const Identity& identity) {
    write_stored(out, [&](auto& io) { fields(io, identity); });
}

Result<Identity> decode_identity(std::string_view bytes) {
    return decode_stored<Identity>("identity", bytes);
}

}  // namespace kvbus::wire
