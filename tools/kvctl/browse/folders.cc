#include "kvctl/browse/folders.h"

#include <algorithm>
#include <utility>

#include <kvbus/async.h>

#include "client/paging/pager.h"
#include "kvctl/history/old_state.h"

namespace kvbus::kvctl {
namespace {

constexpr std::uint64_t keys_per_read_min = 8, keys_per_read_max = 400;  // 400 of the longest fit a reply

class FolderLister {
  public:
    FolderLister(Client& client, const Scope& scope, const FolderQuery& query)
        : client_(client), scope_(scope), query_(query), page_{query.revision, {}, {}} {}

    Result<FolderPage> list() && {
        for (const KeyRange& part : scope_.within(query_.prefix, query_.from))
            if (const Result<void> read = read_part(part); !read) return read.error();
        if (const Result<void> counted = count_folders(); !counted) return counted.error();
        return std::move(page_);
    }

    // Nothing can be skipped or counted at a compacted revision, so this reads all keys of the folder.
    Result<FolderPage> list_compacted(HistorySource& source) && {
        for (const KeyRange& part : scope_.within(query_.prefix, query_.from)) {
            const PageSource pages =
                pages_at(source, part.key,
                         {.range_end = part.range_end, .keys_only = true, .revision = query_.revision});
            while (page_.next.empty()) {
                Result<std::vector<KeyValue>> read = pages();
                if (!read) return read.error();
                if (read->empty()) break;
                for (KeyValue& kv : *read) {
                    if (page_.next.empty()) add(std::move(kv));
                    if (page_.next.empty() && page_.entries.back().is_folder) ++page_.entries.back().keys;
                }
            }
        }
        return std::move(page_);
    }

  private:
    Result<void> read_part(const KeyRange& part) {
        // Any node that has the revision gives the same answer, and spares the round of a ReadIndex.
        client::Pager pager(
            part.key,
            {.range_end = part.range_end,
             .serializable = bool(page_.revision),
             .keys_only = true,
             .revision = page_.revision,
             .with_ttl = true},
            {.keys = keys_per_read_min, .keys_max = keys_per_read_max, .is_ttl_optional = true});
        while (!pager.is_done() && page_.next.empty()) {
            Result<std::vector<KeyValue>> read = pager.next(client_);
            if (!read) return read.error();
            if (!page_.revision) page_.revision = pager.summary().header.revision;
            const std::size_t entries_before = page_.entries.size();
            for (KeyValue& kv : *read)
                if (page_.next.empty()) add(std::move(kv));
            // Reading many keys pays only where folders are small.
            if (!page_.entries.empty() && page_.entries.back().is_folder)
                pager.skip_to(prefix_end(page_.entries.back().name),
                              keys_per_read_min * (page_.entries.size() - entries_before));
        }
        return {};
    }

    void add(KeyValue kv) {
        const std::size_t separator = kv.key.find(query_.separator, query_.prefix.size());
        const bool is_folder = separator != std::string::npos;
        if (is_folder) kv.key.resize(separator + 1);
        if (!page_.entries.empty() && page_.entries.back().name == kv.key) return;
        if (page_.entries.size() >= query_.limit) {
            page_.next = std::move(kv.key);
        } else {
            page_.entries.push_back(is_folder
                                        ? FolderEntry{std::move(kv.key), true, 0}
                                        : FolderEntry{std::move(kv.key), false, 1, kv.mod_revision, kv.lease,
                                                      std::max(kv.ttl, std::chrono::milliseconds{})});
        }
    }

    Result<void> count_folders() {
        AsyncClient async(client_);
        std::vector<std::pair<FolderEntry*, Future<GetResult>>> counts;
        for (FolderEntry& entry : page_.entries) {
            if (!entry.is_folder) continue;
            for (const KeyRange& part : scope_.within(entry.name))
                counts.emplace_back(&entry, async.get(part.key, {.range_end = part.range_end,
                                                                 .count_only = true,
                                                                 .revision = page_.revision}));
        }
        for (auto& [entry, count] : counts) {
            const Result<GetResult> counted = count.get();
            if (!counted) return counted.error();
            entry->keys += counted->count;
        }
        return {};
    }

    Client& client_;
    const Scope& scope_;
    const FolderQuery& query_;
    FolderPage page_;
};

}  // namespace

Result<FolderPage> list_folder(HistorySource& source, const Scope& scope, const FolderQuery& query) {
    Result<FolderPage> page = FolderLister(source.client(), scope, query).list();
    if (page || page.error().code != Code::compacted || !query.revision) return page;
    return FolderLister(source.client(), scope, query).list_compacted(source);
}

}  // namespace kvbus::kvctl
