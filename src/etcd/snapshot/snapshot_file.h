// A backup of kvbus as a snapshot of etcd: a bbolt file, and behind it its SHA-256. It has the keys with
// their MVCC history, the leases, and the users and roles. Used by one thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <kvbus/error.h>
#include <kvbus/types.h>

namespace kvbus::etcd {

class SnapshotFile {
  public:
    static constexpr const char* tag_key = "tag";

    // `backup` must outlive the result. Creates a file with 64 bytes for each record, which the caller may
    // unlink. A `tag` is stored in the bucket "meta", where etcd ignores it. Errors: damaged, unsupported,
    // io.
    [[nodiscard]] static Result<SnapshotFile> of(std::string_view backup, const std::string& scratch_path,
                                                 const std::string& tag = {});
    SnapshotFile(SnapshotFile&&) noexcept;
    ~SnapshotFile();

    [[nodiscard]] Revision revision() const;
    [[nodiscard]] std::uint64_t bytes_left() const;  // The hash is not counted.
    // Returns about `bytes` bytes, or "" at the end. As in etcd, the hash is a piece of its own.
    [[nodiscard]] std::string next(std::size_t bytes);

  private:
    struct State;
    explicit SnapshotFile(std::unique_ptr<State> state);

    std::unique_ptr<State> state_;
};

}  // namespace kvbus::etcd
