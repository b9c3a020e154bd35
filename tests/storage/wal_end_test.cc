// The end of a write-ahead log, for each position of a header within a sector.
#include "storage/wal/wal_end.h"

#include <algorithm>
#include <string>

#include <gtest/gtest.h>

#include "storage/wal/fragment.h"
#include "storage/wal/sectors.h"

namespace kvbus::storage {
namespace {

void append_record(std::string& wal, std::size_t bytes) {
    for (bool is_first = true; bytes > 0; is_first = false) {
        const std::size_t size =
            std::min(bytes, end_of_block(wal.size()) - wal.size() - Fragment::header_bytes);
        bytes -= size;
        const FragmentType first = bytes == 0 ? FragmentType::full : FragmentType::first;
        const FragmentType later = bytes == 0 ? FragmentType::last : FragmentType::middle;
        const std::string summed = static_cast<char>(is_first ? first : later) + std::string(size, 'v');
        const std::uint64_t head = checksum_of(summed) | std::uint64_t{size} << 32;
        for (int byte = 0; byte < 6; ++byte)
            wal += static_cast<char>(head >> 8 * byte);
        wal += summed;
    }
}

// Checks each loss among the three sectors from that of `header` on. The last record begins at `begin`.
void expect_torn_around(const std::string& whole, std::size_t begin, std::size_t header, std::size_t sector) {
    for (unsigned lost = 0; lost < 8; ++lost) {
        std::string wal = whole;
        for (std::size_t number = 0; number < 3; ++number) {
            const std::size_t from = (header / sector + number) * sector;
            if ((lost >> number & 1) != 0) std::fill(&wal[std::max(from, begin)], &wal[from + sector], '\0');
        }
        const WalEnd end = end_of_wal(wal, 0, sector);
        EXPECT_EQ(end.last, wal == whole ? LastRecord::whole : LastRecord::torn)
            << "the header is at " << header % sector << ", and the lost sectors are " << lost;
        EXPECT_EQ(end.begin, begin);
    }
}

TEST(WalEnd, AWriteIsTornWhereverASectorDividesItsHeader) {
    for (const std::size_t sector : {sector_bytes, sector_content_bytes}) {
        for (std::size_t begin = sector; begin < 2 * sector; ++begin) {
            std::string wal;
            append_record(wal, begin - Fragment::header_bytes);
            append_record(wal, 5 * sector + begin);
            expect_torn_around(wal, begin, begin, sector);
        }
    }
}

TEST(WalEnd, AWriteIsTornWithoutTheHeaderOfALaterFragment) {
    std::string wal;
    append_record(wal, 100);
    const std::size_t begin = wal.size();
    append_record(wal, 40'000);
    for (const std::size_t sector : {sector_bytes, sector_content_bytes})
        expect_torn_around(wal, begin, end_of_block(0), sector);
}

TEST(WalEnd, AHeaderThatBeginsWithAZeroAtTheEndOfASectorIsWhole) {
    std::string earlier, wal;
    append_record(earlier, sector_bytes - 1 - Fragment::header_bytes);
    for (std::size_t bytes = 1; wal.empty() || wal[earlier.size()] != '\0'; ++bytes)
        append_record(wal = earlier, bytes);
    const std::size_t begin = wal.size();
    append_record(wal, 100);
    EXPECT_EQ(end_of_wal(wal, 0, sector_bytes).last, LastRecord::whole);
    EXPECT_EQ(end_of_wal(wal, 0, sector_bytes).begin, begin);
}

}  // namespace
}  // namespace kvbus::storage
