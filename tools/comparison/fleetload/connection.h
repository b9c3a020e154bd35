// One client of the load generator. It speaks its protocol on a plain socket, so that both protocols cost the
// generator equally little. One thread; failures are thrown.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"

namespace kvbus::fleet {

struct Tally {
    std::vector<Duration> latencies;
    std::uint64_t errors = 0;
};

inline void append_big_endian(std::string& out, std::uint64_t number, int bytes) {
    while (bytes-- > 0)
        out += static_cast<char>(number >> (8 * bytes));
}

class Connection {
  public:
    explicit Connection(Tally& tally) : tally_(tally) {}
    virtual ~Connection() = default;

    // A put, or without a value a linearizable get.
    void ask(const std::string& key, std::string_view value, Instant began) {
        in_flight_[encode(key, value)] = began;
    }
    [[nodiscard]] std::size_t in_flight() const { return in_flight_.size(); }

    virtual bool consume(std::string_view bytes) = 0;  // true once the handshake is over
    [[nodiscard]] virtual std::string produce() = 0;

  protected:
    virtual std::uint64_t encode(const std::string& key,
                                 std::string_view value) = 0;  // returns the call's id
    [[nodiscard]] std::uint64_t oldest_id() const { return in_flight_.begin()->first; }
    void finish(std::uint64_t id, bool succeeded) {
        if (succeeded) tally_.latencies.push_back(monotonic_now() - in_flight_.at(id));
        tally_.errors += succeeded ? 0 : 1;
        in_flight_.erase(id);
    }

  private:
    Tally& tally_;
    std::map<std::uint64_t, Instant> in_flight_;
};

[[nodiscard]] std::unique_ptr<Connection> native_connection(Tally& tally, std::uint64_t client_id);
[[nodiscard]] std::unique_ptr<Connection> grpc_connection(Tally& tally);

}  // namespace kvbus::fleet
