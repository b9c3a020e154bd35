// Keys as folders: a folder is a prefix that ends with the separator. A listing skips the keys inside its
// subfolders, so its cost does not depend on their number. Any thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "kvctl/browse/scope.h"
#include "kvctl/history/history_source.h"

namespace kvbus::kvctl {

struct FolderEntry {
    std::string name;  // the whole key, or the whole prefix of a folder
    bool is_folder = false;
    std::uint64_t keys = 1;   // in a folder
    Revision mod_revision{};  // of a key, like the next two
    LeaseId lease{};
    std::chrono::milliseconds ttl{};  // what is left; 0: none, or unknown
};

struct FolderQuery {
    std::string prefix;
    char separator = '/';
    std::string from{};  // FolderPage::next of the previous page
    std::size_t limit = 1000;
    Revision revision{};  // none: now
};

struct FolderPage {
    Revision revision;                 // none: the caller may read nothing there
    std::vector<FolderEntry> entries;  // in byte order
    std::string next;                  // empty: this is the last page
};

[[nodiscard]] Result<FolderPage> list_folder(HistorySource& source, const Scope& scope,
                                             const FolderQuery& query);

}  // namespace kvbus::kvctl
