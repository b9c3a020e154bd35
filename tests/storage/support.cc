#include "storage/support.h"

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/random.h"
#include "storage/wal/log_file.h"

namespace kvbus::storage {

namespace fs = std::filesystem;

TempDir::TempDir() {
    std::string name = fs::temp_directory_path() / "kvbus-storage-XXXXXX";
    KV_CHECK(mkdtemp(name.data()) != nullptr, "no temporary directory");
    path_ = name;
}

TempDir::~TempDir() {
    std::error_code error;
    fs::remove_all(path_, error);
}

TempFilesIn::TempFilesIn(const fs::path& dir) : usual_(fs::temp_directory_path()) {
    setenv("TMPDIR", dir.c_str(), 1);
}

TempFilesIn::~TempFilesIn() {
    setenv("TMPDIR", usual_.c_str(), 1);
}

bool tests_upgraded_stores() {
    return std::getenv("KVBUS_TEST_UPGRADED") != nullptr;
}

std::string wal_extension() {
    return std::string(tests_upgraded_stores() ? segment_extension : plain_wal_extension);
}

std::string bytes_of(const fs::path& file) {
    if (std::string buffer; file.extension() == segment_extension)
        return std::string(*LogFile::open(file)->read_all(buffer));
    std::ifstream stream(file, std::ios::binary);
    return {std::istreambuf_iterator<char>(stream), {}};
}

void set_bytes(const fs::path& file, std::string_view bytes) {
    std::ofstream stream(file, std::ios::binary | std::ios::trunc);
    const auto segment = file_number(file, segment_extension);
    if (!segment) stream << bytes;
    for (std::string sector(sector_bytes, '\0'); segment && !bytes.empty(); stream << sector) {
        const std::size_t used = bytes.copy(sector.data(), sector_content_bytes);
        SectorStamp(*segment).seal(sector.data(), used);
        bytes.remove_prefix(used);
    }
}

void cut_bytes(const fs::path& file, std::size_t size) {
    set_bytes(file, bytes_of(file).substr(0, size));
}

wire::Identity test_identity() {
    return {ClusterId{0xc1}, NodeId{0xa1}, "n1"};
}

StoreOptions options_for(const fs::path& dir) {
    return {dir, test_identity()};
}

raft::Entry entry(std::uint64_t index, std::uint64_t term, std::size_t bytes) {
    Random random(index * 1000 + term);
    std::string data(bytes, '\0');
    for (char& byte : data)
        byte = static_cast<char>(random.next());
    return {{Term{term}, Index{index}}, raft::EntryType::commands, Blob::copy_of(data)};
}

raft::HardState hard_state(std::uint64_t term, std::uint64_t vote, std::uint64_t commit) {
    return {Term{term}, NodeId{vote}, Index{commit}};
}

raft::Write append(std::uint64_t first, std::uint64_t last, std::uint64_t term, std::uint64_t commit) {
    raft::Write write;
    write.hard_state = hard_state(term, 0, commit);
    for (std::uint64_t index = first; index <= last; ++index)
        write.append.push_back(entry(index, term));
    return write;
}

Result<LogStore::Opened> open_store(const fs::path& dir, std::uint64_t disk_free_min) {
    StoreOptions options = options_for(dir);
    options.disk_free_min = disk_free_min;
    const auto open = [&] {
        return LogStore::open(options, [](machine::Machine&, const raft::Entry&) { return Result<void>{}; });
    };
    if (tests_upgraded_stores() && !fs::exists(dir / "DURABLE")) {
        const auto created = open();
        const auto upgraded = created.ok() ? created->store->upgrade() : created.error();
        if (!upgraded.ok()) return upgraded.error();
    }
    return open();
}

Result<Content> read_back(const fs::path& dir) {
    Content content;
    auto opened = LogStore::open(options_for(dir), [&](machine::Machine&, const raft::Entry& entry) {
        content.entries.push_back(entry);
        return Result<void>{};
    });
    if (!opened.ok()) return opened.error();
    content.recovered = std::move(opened->recovered);
    const auto& tail = content.recovered.tail;
    content.entries.insert(content.entries.end(), tail.begin(), tail.end());
    return content;
}

}  // namespace kvbus::storage
