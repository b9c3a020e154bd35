#include "storage/history/history_reader.h"

#include <algorithm>
#include <ranges>

#include <fcntl.h>

#include "base/clock.h"

namespace kvbus::storage {
namespace {

using machine::EventPosition;

constexpr std::size_t history_reply_bytes = 1 << 20;
constexpr std::size_t blocks_per_query = 256;
constexpr std::size_t decompressed_bytes_per_query = 16 << 20;
constexpr std::size_t time_spans_per_reply = 4096;

bool is_wanted(const wire::IndexedEvent& event, const wire::DiskHistoryRequest& request) {
    if (!machine::KeySpan{request.key, request.range_end}.contains(event.key)) return false;
    const bool is_put = event.record.version != 0;
    if (request.no_put && is_put) return false;
    // Only the change that has replaced the key's record of that revision is wanted.
    if (request.replaced_as_of) {
        const bool has_previous = event.previous.version != 0;
        if (!has_previous || event.previous.mod_revision > request.replaced_as_of) return false;
        if (event.record.mod_revision <= request.replaced_as_of) return false;
    }
    if (event.key.find(request.key_part) == std::string_view::npos) return false;
    const auto is_skipped = [&](const std::string& prefix) { return event.key.starts_with(prefix); };
    return std::ranges::none_of(request.skipped_prefixes, is_skipped);
}

KeyValue key_value_of(std::string_view key, const wire::IndexedRecord& record) {
    return {std::string(key), {}, record.create_revision, record.mod_revision, record.version, record.lease};
}

// Collects one reply, block by block.
class Scan {
  public:
    Scan(const wire::DiskHistoryRequest& request, const File& file, EventPosition end)
        : request_(request), file_(file), end_(end) {}

    [[nodiscard]] bool is_done() const {
        return next_ >= end_ || reply_bytes_ >= history_reply_bytes || blocks_ >= blocks_per_query ||
               decompressed_bytes_ >= decompressed_bytes_per_query;
    }
    [[nodiscard]] bool has_advanced() const { return blocks_ > 0; }

    // After an error, the reply is as it was before.
    Result<void> add(const BlockHead& block) {
        const Result<std::string> index = decompress(block.index);
        const Result<wire::BlockPreamble> preamble = index ? wire::preamble_of(*index) : index.error();
        if (!preamble) return preamble.error();
        const std::size_t events_before = reply_.events.size();
        EventPosition next = std::min(block.end, end_);
        std::optional<Result<std::string>> values;
        const Result<void> visited =
            wire::visit_index(*index, [&](const wire::IndexedEvent& event, std::uint64_t at) {
                if (event.position() >= next) return false;
                if (event.position() < next_ || !is_wanted(event, request_)) return true;
                if (reply_bytes_ >= history_reply_bytes) {
                    next = event.position();
                    return false;
                }
                if (!request_.keys_only && !values) values = decompress(block.values);
                if (values && !*values) return false;
                add_event(event,
                          values ? std::string_view(**values).substr(std::min(at, (*values)->size())) : "");
                return true;
            });
        if (!visited || (values && !*values)) {
            reply_.events.resize(events_before);
            return visited ? values->error() : visited.error();
        }
        for (const std::string& prefix : preamble->unrecorded_prefixes)
            if (std::ranges::count(reply_.unrecorded_prefixes, prefix) == 0)
                reply_.unrecorded_prefixes.push_back(prefix);
        next_ = next;
        ++blocks_;
        return {};
    }

    wire::DiskHistoryReply finish() && {
        reply_.next = next_.revision;
        reply_.next_offset = next_.offset;
        return std::move(reply_);
    }

  private:
    Result<std::string> decompress(const BlockSection& section) {
        decompressed_bytes_ += section.plain_bytes;
        return read_section(file_, section);
    }

    // `values` begins with those of the event, or is empty.
    void add_event(const wire::IndexedEvent& event, std::string_view values) {
        WatchEvent& added =
            reply_.events.emplace_back(event.record.version != 0, key_value_of(event.key, event.record));
        const std::string_view previous = values.substr(0, event.previous.value_bytes);
        if (!request_.replaced_as_of)
            added.kv.value = values.substr(previous.size(), event.record.value_bytes);
        if (event.previous.version != 0 && (request_.prev_kv || request_.replaced_as_of)) {
            added.previous = key_value_of(event.key, event.previous);
            added.previous->value = previous;
            added.previous->ttl = event.previous_ttl;
            reply_bytes_ += event.key.size() + previous.size();
        }
        reply_bytes_ += sizeof(KeyValue) + event.key.size() + added.kv.value.size();
    }

    const wire::DiskHistoryRequest& request_;
    const File& file_;
    const EventPosition end_;
    EventPosition next_{request_.from, request_.offset};
    wire::DiskHistoryReply reply_;
    std::size_t reply_bytes_ = 0, decompressed_bytes_ = 0, blocks_ = 0;
};

}  // namespace

wire::DiskHistoryReply HistoryReader::changes(const wire::DiskHistoryRequest& request) {
    const Revision end{request.last.value + 1};
    const auto gap_until = [&](Revision next) {
        return wire::DiskHistoryReply{.next = std::min(next, end), .is_gap = true};
    };
    const auto file = std::ranges::upper_bound(files_.files(), request.from, {}, &HistoryFile::end);
    if (file == files_.files().end()) return gap_until(end);
    if (request.from < file->first) return gap_until(file->first);

    const std::span<const BlockHead> blocks = blocks_of(*file);
    auto block =
        std::ranges::upper_bound(blocks, EventPosition{request.from, request.offset}, {}, &BlockHead::end);
    if (block == blocks.end()) return gap_until(file->end);
    Scan scan(request, current_->file, {std::min(end, file->end)});
    for (; block != blocks.end() && !scan.is_done(); ++block) {
        const Result<void> added = scan.add(*block);
        if (added) continue;
        report(file->first, added.error());
        if (scan.has_advanced()) break;
        return gap_until(
            std::min(file->end, Revision{block->end.revision.value + (block->end.offset > 0 ? 1 : 0)}));
    }
    return std::move(scan).finish();
}

// A span is stored with its last revision, which may be in the next file.
std::vector<wire::TimeSpan> HistoryReader::times_from(Revision first) {
    std::vector<wire::TimeSpan> spans;
    std::size_t blocks_left = blocks_per_query;
    for (const HistoryFile& file : files_.files()) {
        if (file.end <= first) continue;
        for (const BlockHead& block : blocks_of(file)) {
            if (block.end.revision <= first || block.last_time.count() == 0) continue;
            for (const wire::TimeSpan& span : times_in(block)) {
                if (span.last < first) continue;
                if (spans.empty() ? span.first > first : span.first.value != spans.back().last.value + 1)
                    return spans;
                spans.push_back(span);
            }
            if (--blocks_left == 0 || spans.size() >= time_spans_per_reply) return spans;
        }
    }
    return spans;
}

// Times in the future were recorded while the clock was wrong, and are passed over.
std::vector<wire::TimeSpan> HistoryReader::times_around(std::chrono::milliseconds time,
                                                        std::chrono::milliseconds now) {
    const auto& files = files_.files();
    const std::chrono::milliseconds latest = now + clock_tolerance;
    const auto later = std::ranges::find_if(
        files, [&](const HistoryFile& file) { return file.last_time > time && file.last_time <= latest; });
    std::optional<wire::TimeSpan> before;
    const auto found = [&](std::vector<wire::TimeSpan> next) {
        if (before) next.insert(next.begin(), *before);
        return before ? next : std::vector<wire::TimeSpan>{};
    };
    auto file = later;
    while (file != files.begin() && ((--file)->first == file->end || file->last_time > latest)) {
    }
    for (; file != files.end(); ++file) {
        auto timed = blocks_of(*file) |
                     std::views::filter([](const BlockHead& block) { return block.last_time.count() != 0; });
        auto block = timed.begin();  // The last one that ends by that time, or else the first one.
        for (auto each = block; each != timed.end() && each->last_time <= time; ++each)
            block = each;
        for (; block != timed.end(); ++block) {
            for (const wire::TimeSpan& span : times_in(*block)) {
                if (span.end > latest) continue;
                if (span.end > time) return found({span});
                before = span;
            }
        }
    }
    return found({});
}

// Reads no more heads than necessary, since it is called for every file.
Revision HistoryReader::first_timed(const HistoryFile& file) {
    const Result<File> opened = File::open(files_.path_of(file), O_RDONLY);
    for (std::uint64_t offset = 0;;) {
        const Result<BlockHead> head = opened ? read_block_head(*opened, offset) : opened.error();
        if (!head) {
            report(file.first, head.error());
            return file.end;
        }
        if (head->last_time.count() != 0) {
            for (const wire::TimeSpan& span : times_in(*opened, file.first, *head))
                if (span.last >= file.first) return std::clamp(span.first, file.first, file.end);
        }
        if (head->end.revision >= file.end) return file.end;
        offset = head->next_offset();
    }
}

bool HistoryReader::has_times(Revision first, Revision end) {
    for (const HistoryFile& file : files_.files()) {
        if (file.end <= first || file.first >= end) continue;
        for (const BlockHead& block : blocks_of(file)) {
            if (block.end.revision <= first || block.last_time.count() == 0) continue;
            for (const wire::TimeSpan& span : times_in(block))
                if (span.last >= first) return span.first < end;
        }
    }
    return false;
}

std::span<const BlockHead> HistoryReader::blocks_of(const HistoryFile& file) {
    if (!current_ || current_->file.path() != files_.path_of(file)) {
        current_.reset();
        Result<File> opened = File::open(files_.path_of(file), O_RDONLY);
        if (!opened) {
            report(file.first, opened.error());
            return {};
        }
        current_.emplace(OpenFile{std::move(*opened), file.first});
    }
    std::vector<BlockHead>& blocks = current_->blocks;
    while (file.first < file.end && (blocks.empty() || blocks.back().end.revision < file.end)) {
        const Result<BlockHead> head =
            read_block_head(current_->file, blocks.empty() ? 0 : blocks.back().next_offset());
        if (!head) {
            report(file.first, head.error());
            break;
        }
        blocks.push_back(*head);
    }
    return blocks;
}

std::vector<wire::TimeSpan> HistoryReader::times_in(const File& file, Revision first,
                                                    const BlockHead& block) {
    const Result<std::string> index = read_section(file, block.index);
    Result<wire::BlockPreamble> preamble = index ? wire::preamble_of(*index) : index.error();
    if (preamble) return std::move(preamble->times);
    report(first, preamble.error());
    return {};
}

void HistoryReader::report(Revision first, const Error& error) {
    note_damage(first);
    if (damage_gate_.pass(monotonic_now()))
        log_warn("the history on disk has a gap: " + error.message +
                 ". Another member may have those changes");
}

}  // namespace kvbus::storage
