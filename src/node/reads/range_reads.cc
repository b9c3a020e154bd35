#include "node/reads/range_reads.h"

#include <span>
#include <utility>
#include <vector>

#include "base/sometimes.h"
#include "wire/ranges/size_note.h"

namespace kvbus::node {
namespace {

std::size_t content_bytes(const machine::RangeResult& result) {
    std::size_t bytes = 0;
    for (const machine::Record& record : result.records)
        bytes += record.key.size() + record.value.size();
    return bytes;
}

// Returns how many records the next part encodes. Every part makes progress.
std::size_t records_of_part(std::span<const machine::Record> records, std::uint64_t keys_per_part) {
    constexpr std::uint64_t encoding_cost = 2;  // Encoding a record costs as much as visiting two keys.
    std::size_t count = 0;
    for (std::uint64_t cost = 0; count < records.size() && cost < keys_per_part; ++count)
        cost += encoding_cost +
                (records[count].key.size() + records[count].value.size()) / RangeReads::bytes_per_key;
    return count;
}

std::vector<wire::RecordWithTtl> with_ttl(const machine::Machine& machine, const TimeLeft& time_left,
                                          std::span<const machine::Record> records, Revision read_at) {
    std::vector<wire::RecordWithTtl> extended;
    extended.reserve(records.size());
    for (const machine::Record& record : records)
        extended.push_back({record, time_left.adjust(machine.time_to_live(record.key, read_at))});
    return extended;
}

}  // namespace

std::size_t RangeReads::serve(const Asker& asker, Instant deadline, const wire::RangeRequest& request) {
    if (!answers_.admit_reply(asker)) return 0;
    const machine::RangeQuery& query = request.query;
    if (query.range_end.empty()) {
        answer(asker, request, machine_.range(query));
        return 0;
    }
    reads_.push_back({asker, deadline, answers_.head(asker),
                      machine::OwnedSpan::of({query.key, query.range_end}), request});
    Read& read = reads_.back();
    read.request.query.key = read.span.key;
    read.request.query.range_end = read.span.range_end;
    read.scan = machine_.scan(read.request.query);
    if (!read.scan->advance(keys_per_part_)) return 0;
    const machine::RangeResult& result = read.scan->result();
    if (records_of_part(result.records, keys_per_part_) < result.records.size()) return 0;
    const std::size_t bytes = content_bytes(result);
    answer(asker, request, result);
    reads_.pop_back();
    return bytes;
}

void RangeReads::advance(Instant now) {
    if (reads_.empty()) return;
    if (do_part(reads_.front(), now)) return reads_.pop_front();
    reads_.splice(reads_.end(), reads_, reads_.begin());
}

bool RangeReads::do_part(Read& read, Instant now) {
    sometimes(Sometimes::range_read_in_parts);
    if (read.deadline <= now) {
        answers_.error(read.asker, Code::timeout,
                       "range: not read within the timeout; narrow the range, or allow more time");
    } else if (!read.scan || read.scan->revision() < machine_.compacted()) {
        answer(read.asker, read.request, machine_.range(read.request.query));
    } else if (!read.scan->advance(keys_per_part_)) {
        return false;
    } else if (read.scan->result().code != Code::ok) {
        answer(read.asker, read.request, read.scan->result());
    } else {
        return encode_part(read);
    }
    return true;
}

bool RangeReads::encode_part(Read& read) {
    const machine::RangeResult& result = read.scan->result();
    if (read.reply.empty()) {
        const std::size_t bytes = content_bytes(result);
        if (refuse_if_too_large(read.asker, read.request.query, result) ||
            !answers_.admit_reply(read.asker, bytes))
            return true;
        wire::begin_range_reply(read.reply, read.head, result);
        read.reply.reserve(read.reply.size() + bytes +
                           result.records.size() * machine::Limits{}.answer_record_overhead);
    }
    const auto rest = std::span(result.records).subspan(read.encoded);
    const std::size_t count = records_of_part(rest, keys_per_part_);
    if (read.request.with_ttl) {
        wire::append_records(read.reply,
                             with_ttl(machine_, time_left_, rest.first(count), read.scan->revision()));
    } else {
        wire::append_records(read.reply, rest.first(count));
    }
    read.encoded += count;
    if (count < rest.size()) return false;
    answers_.encoded_reply(read.asker, std::move(read.reply));
    return true;
}

// A small memory budget lowers the state machine's limit. A single record always passes.
bool RangeReads::refuse_if_too_large(const Asker& asker, const machine::RangeQuery& query,
                                     const machine::RangeResult& result) {
    if (result.code != Code::too_large &&
        (result.records.size() < 2 || content_bytes(result) <= reply_bytes_max_))
        return false;
    answers_.error(
        asker, Code::too_large,
        "range: the answer would take more than " + std::to_string(reply_bytes_max_ >> 20) +
            " MiB; narrow the range, or give a limit and go on from the last key" +
            wire::size_note(query.range_end.empty() ? 0 : machine_.scan(query)->content_bytes_min(query)));
    return true;
}

void RangeReads::answer(const Asker& asker, const wire::RangeRequest& request,
                        const machine::RangeResult& result) {
    if (refuse_if_too_large(asker, request.query, result)) return;
    if (result.code != Code::ok)
        return answers_.error(asker, result.code,
                              explain_revision(result.code, machine_, request.query.revision),
                              result.code == Code::compacted ? machine_.compacted() : Revision{});
    if (request.with_ttl)
        return answers_.large_reply(asker, content_bytes(result), wire::append_range_reply_with_ttl, result,
                                    with_ttl(machine_, time_left_, result.records, request.query.revision));
    answers_.large_reply(asker, content_bytes(result), wire::append_range_reply, result,
                         request.query.keys_only);
}

void RangeReads::invalidate_scans() {
    for (Read& read : reads_)
        read.scan.reset();
}

void RangeReads::refuse_all(const Error& why) {
    for (const Read& read : std::exchange(reads_, {}))
        answers_.error(read.asker, why);
}

}  // namespace kvbus::node
