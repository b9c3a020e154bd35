#include "etcd/monitoring/client_table.h"

#include <algorithm>

#include <sys/socket.h>

#include "net/sockets.h"
#include "wire/limits.h"

namespace kvbus::etcd {

std::string ClientRecord::address() const {
    if (port == 0) return host;
    return (host.find(':') == std::string::npos ? host : '[' + host + ']') + ':' + std::to_string(port);
}

ClientTable::Entry::Entry(ClientTable& table, ClientRecord& record, int fd, Instant now)
    : table_(table), record_(record) {
    const std::string host = remote_address_of(fd);
    record_.host = host.empty() ? "unknown" : host.substr(0, wire::limits::name_bytes_max);
    record_.port = remote_port_of(fd);
    record_.began = now;

    const std::lock_guard lock(table_.mutex_);
    do {  // The numbers wrap around, and an old connection keeps its own.
        record_.id = std::max(table_.next_id_, first_id);
        table_.next_id_ = record_.id + 1;
    } while (!table_.rows_.try_emplace(record_.id, Row{&record_, fd}).second);
}

ClientTable::Entry::~Entry() {
    const std::lock_guard lock(table_.mutex_);
    table_.rows_.erase(record_.id);
}

void ClientTable::note_user(std::uint32_t connection, std::string_view name) {
    const std::lock_guard lock(mutex_);
    if (const auto row = rows_.find(connection); row != rows_.end()) row->second.user = name;
}

std::string ClientTable::user_of(std::uint32_t connection) const {
    const std::lock_guard lock(mutex_);
    const auto row = rows_.find(connection);
    return row == rows_.end() ? "" : row->second.user;
}

std::size_t ClientTable::count() const {
    const std::lock_guard lock(mutex_);
    return rows_.size();
}

std::vector<ClientConnection> ClientTable::list(Instant now) const {
    const std::lock_guard lock(mutex_);
    std::vector<ClientConnection> all;
    all.reserve(rows_.size());
    for (const auto& [id, row] : rows_) {
        const ClientRecord& record = *row.record;
        all.push_back(
            {.id = id,
             .address = record.address(),
             .user = row.user,
             .age_ms = static_cast<std::uint64_t>(to_milliseconds(now - std::min(now, record.began))),
             .calls = record.calls,
             .bytes = record.request_bytes,
             .watches = record.watches,
             .bytes_in = record.bytes_in,
             .bytes_unread = record.bytes_unread});
    }
    return all;
}

// The connection's own thread sees the hang-up, and closes the socket.
std::optional<std::string> ClientTable::close(std::uint64_t connection) {
    const std::lock_guard lock(mutex_);
    const auto row = rows_.find(connection);
    if (row == rows_.end()) return std::nullopt;
    shutdown(row->second.fd, SHUT_RDWR);
    return row->second.record->address();
}

}  // namespace kvbus::etcd
