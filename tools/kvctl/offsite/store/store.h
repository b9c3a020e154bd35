// A place for named objects: a directory, or a folder of a bucket. Any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

namespace kvbus::kvctl::offsite {

constexpr std::size_t object_bytes_max = 256 << 20;

// Names are relative, with / between folders. Errors name the store and the cause: name_not_found (of an
// object), permission_denied, invalid_argument (the settings are wrong), unavailable or timeout (it may
// pass), io.
class Store {
  public:
    virtual ~Store() = default;

    // The object is durable when it returns, and is never visible in part. After an error it may exist.
    // After a timeout the write may still be in progress, so the name must not be used again.
    [[nodiscard]] virtual Result<void> put(const std::string& name, std::string_view bytes) = 0;
    [[nodiscard]] virtual Result<std::string> get(const std::string& name) = 0;
    [[nodiscard]] virtual Result<void> remove(const std::string& name) = 0;  // A missing object is no error.

    // Visits the objects and folders directly in `folder` whose own names sort after `after`, until `visit`
    // returns false. `folder` is empty or ends with /, as the names of visited folders do.
    using Visit = std::function<bool(std::string_view name, std::uint64_t bytes)>;
    [[nodiscard]] virtual Result<void> list(const std::string& folder, const std::string& after,
                                            const Visit& visit) = 0;
};

[[nodiscard]] inline bool is_transient(const Error& error) {
    return error.code == Code::unavailable || error.code == Code::timeout;
}

using IsCancelled = std::function<bool()>;

[[nodiscard]] std::unique_ptr<Store> directory_store(std::string path);

}  // namespace kvbus::kvctl::offsite
