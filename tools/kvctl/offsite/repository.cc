#include "kvctl/offsite/repository.h"

#include <algorithm>
#include <filesystem>
#include <map>

#include "base/invalid_input.h"
#include "kvctl/offsite/age/cipher.h"
#include "kvctl/offsite/s3/bucket_store.h"

namespace kvbus::kvctl::offsite {
namespace {

constexpr std::string_view bucket_scheme = "s3://", directory_scheme = "file://";

}  // namespace

bool is_copy(const std::string& argument) {
    if (argument.starts_with(bucket_scheme) || argument.starts_with(directory_scheme)) return true;
    const Result<std::vector<std::string>> folders = cluster_folders(*directory_store(argument));
    return folders && !folders->empty();
}

std::string shown_url(const std::string& url) {
    std::string shown = url.substr(0, url.find('?'));
    if (!url.starts_with(bucket_scheme)) {
        const std::string path = url.substr(url.starts_with(directory_scheme) ? directory_scheme.size() : 0);
        std::error_code ignored;
        shown = std::string(directory_scheme) +
                std::filesystem::absolute(path, ignored).lexically_normal().native();
    }
    if (shown.ends_with('/')) shown.pop_back();
    return shown;
}

Result<std::shared_ptr<Store>> open_store(const std::string& url, IsCancelled is_cancelled) {
    if (url.starts_with(bucket_scheme)) {
        Result<std::unique_ptr<Store>> bucket = bucket_store(url, std::move(is_cancelled));
        if (!bucket) return bucket.error();
        return {std::move(*bucket)};
    }
    if (url.empty() || (url.find("://") != std::string::npos && !url.starts_with("file:///")))
        return invalid_input("a copy is at s3://BUCKET/FOLDER, at file:///PATH, or in a directory");
    return {directory_store(shown_url(url).substr(directory_scheme.size()))};
}

Result<std::vector<std::string>> cluster_folders(Store& store) {
    std::vector<std::string> folders;
    bool has_bases = false;
    const Result<void> listed = store.list("", "", [&](std::string_view name, std::uint64_t /*bytes*/) {
        if (is_cluster_folder(name)) folders.emplace_back(name);
        has_bases = has_bases || name == base_folder;
        return true;
    });
    if (!listed) return listed.error();
    if (has_bases && folders.empty()) folders.emplace_back();
    return folders;
}

Result<std::vector<Base>> Repository::bases() const {
    // Not all servers list in order.
    std::map<std::string, std::uint64_t> parts;
    const Result<void> listed =
        store_->list(folder_ + base_folder, "", [&](std::string_view name, std::uint64_t bytes) {
            parts.emplace(name, bytes);
            return true;
        });
    if (!listed) return listed.error();
    std::vector<Base> bases;
    for (const auto& [name, bytes] : parts)
        add_base_part(bases, name, bytes);
    std::ranges::stable_sort(bases, {}, &Base::time);
    return bases;
}

Result<std::vector<Segment>> Repository::segments(Index after) const {
    std::vector<Segment> segments;
    const Result<void> listed = store_->list(
        folder_ + log_folder, name_bound(after), [&](std::string_view name, std::uint64_t bytes) {
            if (const std::optional<Segment> segment = parse_segment(name))
                segments.emplace_back(*segment).bytes = bytes;
            return true;
        });
    if (!listed) return listed.error();
    std::ranges::stable_sort(segments, {}, [](const Segment& segment) { return segment.last.index; });
    return segments;
}

Result<void> Repository::put(const std::string& name, std::string_view bytes) const {
    return store_->put(folder_ + name, bytes);
}

Result<std::string> Repository::get(const std::string& name,
                                    std::span<const age::Identity> identities) const {
    const bool is_encrypted = name.ends_with(".age");
    if (is_encrypted && identities.empty())
        return Error{Code::permission_denied,
                     "the copy is encrypted; name the file of a secret key with --identity"};
    if (!is_encrypted && !identities.empty())
        return Error{Code::permission_denied, folder_ + name +
                                                  " is not encrypted, though a key is given; anybody with "
                                                  "access to the store may have written it"};
    Result<std::string> bytes = store_->get(folder_ + name);
    if (bytes && is_encrypted) bytes = age::decrypt(*bytes, identities);
    if (!bytes) return Error{bytes.error().code, folder_ + name + ": " + bytes.error().message};
    return bytes;
}

Result<void> Repository::expire(Moment oldest) const {
    const Result<std::vector<Base>> all = bases();
    if (!all) return all.error();
    const Base* const first_kept = newest_base(*all, oldest);
    if (first_kept == nullptr) return {};
    // After a start from old disks, or a change of the clock, a later base may have a lower index.
    Index needed_after = first_kept->place.index;
    for (const Base& base : *all)
        if (base.time >= first_kept->time) needed_after = std::min(needed_after, base.place.index);

    Result<void> removed;
    Result<void> listed =
        store_->list(folder_ + base_folder, "", [&](std::string_view name, std::uint64_t /*bytes*/) {
            if (std::vector<Base> one; add_base_part(one, name, 0) && one[0].time < first_kept->time)
                removed = store_->remove(folder_ + base_folder + std::string(name));
            return removed.ok();
        });
    if (!listed || !removed) return listed ? removed : listed;
    listed = store_->list(folder_ + log_folder, "", [&](std::string_view name, std::uint64_t /*bytes*/) {
        const std::optional<Segment> segment = parse_segment(name);
        if (segment && segment->last.index > needed_after) return false;
        if (segment) removed = store_->remove(folder_ + log_folder + std::string(name));
        return removed.ok();
    });
    return listed ? removed : listed;
}

}  // namespace kvbus::kvctl::offsite
