#include "storage/crowded_disk.h"

#include <memory>
#include <optional>
#include <string>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "storage/log_store.h"
#include "storage/support.h"
#include "storage/sync_gate.h"

namespace kvbus::storage {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t mebibyte = 1 << 20;

// Somebody else's file, which takes whatever is free.
class DiskFiller {
  public:
    explicit DiskFiller(const fs::path& file)
        : fd_(open(file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600)) {}
    ~DiskFiller() { close(fd_); }
    DiskFiller(const DiskFiller&) = delete;
    DiskFiller& operator=(const DiskFiller&) = delete;

    void take_all() const {
        const std::string lines(256 << 10, 'x');
        while (::write(fd_, lines.data(), lines.size()) > 0) {
        }
    }

  private:
    int fd_;
};

class Writer {
  public:
    explicit Writer(const fs::path& dir) {
        auto opened = open_store(dir, 64 * mebibyte);
        if (!opened.ok()) {
            error_ = opened.error().message;
            return;
        }
        next_ = opened->recovered.last.value + 1;
        store_ = std::move(opened->store);
        (void)store_->measure();  // takes the reserve
    }
    [[nodiscard]] bool write(std::size_t entries, std::size_t bytes) {
        for (; store_ && entries > 0; --entries, ++next_) {
            raft::Write write = append(next_, next_, 1, next_);
            write.append = {entry(next_, 1, bytes)};
            if (auto written = store_->write({&write, 1}); !written.ok()) {
                error_ = written.error().message;
                store_.reset();
            }
        }
        return store_ != nullptr;
    }
    [[nodiscard]] std::uint64_t last() const { return next_ - 1; }
    [[nodiscard]] const std::string& error() const { return error_; }

  private:
    std::unique_ptr<LogStore> store_;
    std::uint64_t next_ = 1;
    std::string error_;
};

}  // namespace

int write_beside_a_crowd(const fs::path& dir, const std::function<void(const std::string&)>& say) {
    std::optional<Writer> log(dir / "data");
    // Three memtables wait for their flush, and a fourth is all but full: more, and RocksDB has writes wait.
    sync_gate::hold(".sst");
    bool stands = log->write(60, mebibyte);
    const DiskFiller filler(dir / "crowd");
    filler.take_all();
    sync_gate::release();
    // What may be in flight: raft::Config::uncommitted_bytes_max, and one entry more. Then votes, for days.
    stands = stands && log->write(18, mebibyte) && log->write(2000, 10);
    say(stands ? "stands" : log->error());
    const std::uint64_t last = log->last();
    for (int start = 0; start < 3; ++start) {
        filler.take_all();  // what came back meanwhile
        log.emplace(dir / "data");
        say(log->write(1, 10) ? "starts" : log->error());
    }
    say(log->last() == last + 3 ? "whole" : fmt::format("{} entries of {}", log->last(), last + 3));
    return 0;
}

}  // namespace kvbus::storage
