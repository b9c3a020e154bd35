#include "storage/crc32c.h"

#include <dlfcn.h>
#include <gtest/gtest.h>

namespace kvbus::storage {
namespace {

TEST(Crc32c, GivesTheCheckValueOfTheStandardAlsoInTwoSteps) {
    EXPECT_EQ(hardware_crc32c(0, "123456789", 9), 0xe3069283);
    EXPECT_EQ(hardware_crc32c(hardware_crc32c(0, "1234", 4), "56789", 5), 0xe3069283);
    EXPECT_EQ(hardware_crc32c(7, nullptr, 0), 7U);
}

TEST(Crc32c, OneThatIsWrongForLargeInputsIsNotUsed) {
    const Crc32c wrong = [](std::uint32_t crc, const char* bytes, std::size_t size) {
        return hardware_crc32c(crc, bytes, size % (32 << 10));
    };
    EXPECT_EQ(verified_crc32c(wrong, hardware_crc32c), &hardware_crc32c);
}

TEST(Crc32c, TakesThePlaceOfRocksDBs) {
    EXPECT_EQ(crc32c_for_rocksdb(), &hardware_crc32c);
#ifndef __SANITIZE_THREAD__  // that build exports no C++ names
    const char* name = "_ZN7rocksdb6crc32c6ExtendEjPKcm";
    EXPECT_NE(dlsym(RTLD_NEXT, name), nullptr) << "this RocksDB names it differently";
    EXPECT_NE(dlsym(RTLD_DEFAULT, name), dlsym(RTLD_NEXT, name));
#endif
}

}  // namespace
}  // namespace kvbus::storage
