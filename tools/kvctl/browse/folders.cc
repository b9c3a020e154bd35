#include "kvctl/browse/folders.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <kvbus/async.h>

#include "kvctl/range_pages.h"

namespace kvbus::kvctl {
namespace {

constexpr std::uint64_t keys_per_read_min = 8, keys_per_read_max = 400;  // 400 of the longest fit a reply

class FolderLister {
  public:
    FolderLister(Client& client, const Scope& scope, const FolderQuery& query)
        : client_(client), scope_(scope), query_(query), page_{query.revision, {}, {}}, from_(query.from) {}

    Result<FolderPage> list() && {
        while (from_ && page_.next.empty())
            if (const Result<void> read = read_some(); !read) return read.error();
        if (const Result<void> counted = count_folders(); !counted) return counted.error();
        return std::move(page_);
    }

  private:
    Result<void> read_some() {
        const std::vector<KeyRange> rest = scope_.within(query_.prefix, *from_);
        from_.reset();
        if (rest.empty()) return {};
        // Any node that has the revision gives the same answer, and spares the round of a ReadIndex.
        GetOptions options{.range_end = rest.front().range_end,
                           .limit = keys_per_read_,
                           .serializable = bool(page_.revision),
                           .keys_only = true,
                           .revision = page_.revision,
                           .with_ttl = true};
        Result<GetResult> read = get_whole(client_, rest.front().key, options);
        if (!read && std::exchange(options.serializable, false))
            read = get_whole(client_, rest.front().key, options);
        if (!read) return read.error();
        if (!page_.revision) page_.revision = read->header.revision;
        const std::size_t entries_before = page_.entries.size();
        for (KeyValue& kv : read->kvs)
            if (page_.next.empty()) add(std::move(kv));
        // Reading many keys pays only where folders are small.
        keys_per_read_ = std::clamp<std::uint64_t>(8 * (page_.entries.size() - entries_before),
                                                   keys_per_read_min, keys_per_read_max);
        if (read->more || rest.size() > 1) from_ = page_.entries.empty() ? "" : after(page_.entries.back());
        if (from_ && !read->more) from_ = std::max(*from_, rest[1].key);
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

    // None: no key can follow.
    static std::optional<std::string> after(const FolderEntry& entry) {
        const std::string next = entry.is_folder ? prefix_end(entry.name) : entry.name + '\0';
        return next == open_end() ? std::nullopt : std::optional(next);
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
    std::optional<std::string> from_;  // none: all is read
    std::uint64_t keys_per_read_ = keys_per_read_min;
};

}  // namespace

Result<FolderPage> list_folder(Client& client, const Scope& scope, const FolderQuery& query) {
    return FolderLister(client, scope, query).list();
}

}  // namespace kvbus::kvctl
