#include "storage/wal/type_guard.h"

#include <span>
#include <utility>

#include <rocksdb/file_system.h>

#include "storage/wal/fragment.h"

namespace kvbus::storage {
namespace {

void mask_damaged_type(std::span<char> block) {
    constexpr char meaningless_type = 0x7f;
    for (std::size_t at = 0; at + Fragment::header_bytes <= block.size();) {
        const Fragment fragment({block.data(), block.size()}, at);
        if (fragment.type > FragmentType::last && !fragment.has_valid_checksum()) {
            block[at + Fragment::header_bytes - 1] = meaningless_type;
            return;  // RocksDB drops the rest of the block
        }
        at = fragment.end;
    }
}

class TypeGuard final : public rocksdb::FSSequentialFileOwnerWrapper {
  public:
    using FSSequentialFileOwnerWrapper::FSSequentialFileOwnerWrapper;

    rocksdb::IOStatus Read(std::size_t size, const rocksdb::IOOptions& options, rocksdb::Slice* result,
                           char* scratch, rocksdb::IODebugContext* debug) override {
        rocksdb::IOStatus status = target()->Read(size, options, result, scratch, debug);
        const bool is_one_block = size == end_of_block(0);  // The log reader reads whole blocks.
        if (status.ok() && is_one_block && result->data() == scratch)
            mask_damaged_type({scratch, result->size()});
        return status;
    }
};

}  // namespace

std::unique_ptr<rocksdb::FSSequentialFile> with_type_guard(std::unique_ptr<rocksdb::FSSequentialFile> log) {
    return std::make_unique<TypeGuard>(std::move(log));
}

}  // namespace kvbus::storage
