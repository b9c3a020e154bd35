#include "storage/rocks_logger.h"

#include <cstdarg>
#include <cstdio>
#include <cstring>
#include <string>

#include <rocksdb/env.h>

#include "base/log.h"

namespace kvbus::storage {
namespace {

class RocksLogger final : public rocksdb::Logger {
  public:
    RocksLogger() : rocksdb::Logger(rocksdb::InfoLogLevel::WARN_LEVEL) {}

    using rocksdb::Logger::Logv;
    void Logv(const char* format, std::va_list arguments) override {
        char line[512];
        std::vsnprintf(line, sizeof line, format, arguments);
        // RocksDB says this of the first table that it ingests, and nothing is wrong with that table.
        if (std::strstr(line, "opened without unique ID") != nullptr) return;
        // RocksDB 9 says this of every ingested table. It only concerns the size of one read.
        if (std::strstr(line, "Tail prefetch size") != nullptr) return;
        // And this once of tables that RocksDB 7.8 has listed.
        if (std::strstr(line, "epoch numbers are inferred") != nullptr) return;
        log_warn(std::string("RocksDB: ") + line);
    }
};

}  // namespace

std::shared_ptr<rocksdb::Logger> make_rocks_logger() {
    return std::make_shared<RocksLogger>();
}

}  // namespace kvbus::storage
