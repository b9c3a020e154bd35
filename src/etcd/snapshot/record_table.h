// The records of a snapshot, in a temporary file. With small values, the table is larger than the memory that
// a member has beside its state, and the kernel can evict the pages of a file. Used by one thread at a time.
#pragma once

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <span>
#include <string>
#include <type_traits>

#include <sys/mman.h>

#include "wire/image_parts.h"

namespace kvbus::etcd {

class RecordTable {
  public:
    RecordTable() = default;
    ~RecordTable() {
        if (!mapped_.empty()) munmap(mapped_.data(), mapped_.size_bytes());
        if (file_ != nullptr) static_cast<void>(std::fclose(file_));
    }
    RecordTable(const RecordTable&) = delete;
    RecordTable& operator=(const RecordTable&) = delete;

    [[nodiscard]] Result<void> create(const std::string& path) {
        file_ = std::fopen(path.c_str(), "w+xe");
        if (file_ == nullptr) return error_of(errno);
        return {};
    }

    // map() reports a failure.
    void add(const machine::Record& record) {
        static_assert(std::is_trivially_copyable_v<machine::Record>);
        if (std::fwrite(&record, sizeof record, 1, file_) != 1) write_error_ = errno;
        ++count_;
    }

    // Call it once, after the last add().
    [[nodiscard]] Result<std::span<machine::Record>> map() {
        if (write_error_ != 0) return error_of(write_error_);
        if (std::fflush(file_) != 0) return error_of(errno);
        if (count_ == 0) return mapped_;
        void* bytes = mmap(nullptr, count_ * sizeof(machine::Record), PROT_READ | PROT_WRITE, MAP_SHARED,
                           fileno(file_), 0);
        if (bytes == MAP_FAILED) return error_of(errno);
        mapped_ = {static_cast<machine::Record*>(bytes), count_};
        return mapped_;
    }

  private:
    static Error error_of(int number) { return {Code::io, std::strerror(number)}; }

    std::FILE* file_ = nullptr;
    std::size_t count_ = 0;
    int write_error_ = 0;
    std::span<machine::Record> mapped_;
};

}  // namespace kvbus::etcd
