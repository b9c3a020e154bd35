#include "storage/filesystem_warning.h"

#include <sys/vfs.h>

namespace kvbus::storage {
namespace {

constexpr const char* copies_on_write =
    "needs free space even to overwrite a file, so the member may exit when the disk is full";
constexpr const char* is_volatile = "keeps its files in memory, so acknowledged writes are lost at a reboot";
constexpr const char* is_remote =
    "is a network filesystem, whose syncs and locks depend on its server and mount options";
constexpr const char* lacks_journal = "has no journal, so a power cut can destroy the data directory";

// The types are those of statfs(2), and of OpenZFS.
constexpr struct {
    std::uint32_t type;
    const char* name;
    const char* drawback;
} unsuitable_filesystems[] = {
    {0x9123683e, "btrfs", copies_on_write},
    {0x2fc12fc1, "ZFS", copies_on_write},
    {0xca451a4e, "bcachefs", copies_on_write},
    {0x01021994, "tmpfs", is_volatile},
    {0x858458f6, "ramfs", is_volatile},
    {0x6969, "NFS", is_remote},
    {0xff534d42, "CIFS", is_remote},
    {0xfe534d42, "SMB", is_remote},
    {0x01021997, "9P", is_remote},
    {0x4d44, "FAT", lacks_journal},
    {0x2011bab0, "exFAT", lacks_journal},
};

}  // namespace

std::string filesystem_warning(std::uint32_t statfs_type) {
    for (const auto& [type, name, drawback] : unsuitable_filesystems)
        if (type == statfs_type) return std::string(name) + ", which " + drawback;
    return {};
}

std::string filesystem_warning(const std::filesystem::path& dir) {
    struct statfs filesystem {};
    return statfs(dir.c_str(), &filesystem) == 0
               ? filesystem_warning(static_cast<std::uint32_t>(filesystem.f_type))
               : "";
}

}  // namespace kvbus::storage
