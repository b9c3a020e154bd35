// The connections of all API threads, for `kvctl client list` and `client close`. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/inspect.h>

#include "base/time.h"

namespace kvbus::etcd {

// Only the connection's thread changes the figures.
struct ClientRecord {
    [[nodiscard]] std::string address() const;  // HOST:PORT
    [[nodiscard]] std::string name() const { return "client " + std::to_string(id) + " at " + address(); }

    std::uint32_t id = 1;
    std::string host{};
    std::uint16_t port = 0;  // 0 on a Unix socket
    Instant began{};
    // Counters with the same meaning as in ClientConnection.
    std::atomic<std::uint64_t> calls{}, request_bytes{}, watches{}, bytes_in{}, bytes_unread{};
};

class ClientTable {
  public:
    // Lists a connection until it is destroyed, which must be before the socket is closed.
    class Entry {
      public:
        Entry(ClientTable& table, ClientRecord& record, int fd, Instant now);  // Fills in the record.
        ~Entry();
        Entry(const Entry&) = delete;
        Entry& operator=(const Entry&) = delete;

      private:
        ClientTable& table_;
        ClientRecord& record_;
    };

    // The user of a connection is that of its latest token, or else the name in its certificate.
    void note_user(std::uint32_t connection, std::string_view name);
    [[nodiscard]] std::string user_of(std::uint32_t connection) const;

    [[nodiscard]] std::size_t count() const;
    [[nodiscard]] std::vector<ClientConnection> list(Instant now) const;
    // Returns the client's address, or nothing if there is no such connection.
    [[nodiscard]] std::optional<std::string> close(std::uint64_t connection);

  private:
    // The node numbers its own connections from 1.
    static constexpr std::uint32_t first_id = 1'000'000'001;

    struct Row {
        const ClientRecord* record;
        int fd = -1;
        std::string user{};
    };

    mutable std::mutex mutex_;
    std::map<std::uint64_t, Row> rows_;
    std::uint32_t next_id_ = first_id;
};

}  // namespace kvbus::etcd
