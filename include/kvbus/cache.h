// A local copy of the keys of a prefix, which a watch keeps up to date. Reading it needs no network.
//
//     auto config = kvbus::Cache::open(client, "config/");
//     if (!config.ok()) return fail(config.error());
//     if (const auto colour = config->get("config/colour")) std::cout << colour->value << "\n";
//
// The cache always equals the cluster at one revision, so it never shows a part of a transaction, and it
// never goes back. It may be behind, for as long as the cluster cannot be reached. It continues through
// failovers, and reads the prefix again if the changes that it lacks were compacted.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include <kvbus/client.h>

namespace kvbus {

struct CacheOptions {
    // Called on the cache's own thread after each update, with `previous` filled in; not for the first
    // contents. After a compaction it gets the difference instead of each change. It may block, which delays
    // the cache, and may read the cache and use the client, but must not destroy the cache.
    std::function<void(const std::vector<WatchEvent>&)> changed{};
};

struct CacheContents {
    Revision revision;
    std::vector<KeyValue> kvs;  // in byte order of their keys
};

// Thread-safe. A cache has its own thread, and the client must outlive the cache.
class Cache {
  public:
    // Returns once the prefix is read; "" stands for all keys. Errors: those of Client::scan().
    [[nodiscard]] static Result<Cache> open(Client& client, std::string_view prefix,
                                            CacheOptions options = {});
    Cache(Cache&&) noexcept;
    Cache& operator=(Cache&&) noexcept;
    ~Cache();

    [[nodiscard]] std::optional<KeyValue> get(std::string_view key) const;
    [[nodiscard]] CacheContents list(std::string_view prefix = {}) const;  // whole keys that begin with it
    [[nodiscard]] std::size_t size() const;
    [[nodiscard]] Revision revision() const;

    // To read your own write, pass its revision. That of a write outside the prefix may take a few seconds to
    // arrive. Errors: timeout; that of error().
    Result<void> wait_for(Revision revision, std::chrono::milliseconds timeout) const;
    // Returns the error that stopped the cache, such as permission_denied. The last contents stay readable.
    [[nodiscard]] std::optional<Error> error() const;

  private:
    struct State;
    explicit Cache(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
};

}  // namespace kvbus
