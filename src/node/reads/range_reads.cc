#include "node/reads/range_reads.h"

#include <span>
#include <utility>
#include <vector>

#include "base/sometimes.h"
#include "machine/retention/held_ranges.h"
#include "wire/big_endian.h"

namespace kvbus::node {
namespace {

constexpr Duration range_hold_check_interval = std::chrono::seconds{1};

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

machine::PageBounds page_bounds(const wire::RangeRequest& request) {
    if (!request.paging) return {};
    const wire::RangePaging& paging = *request.paging;
    return {paging.bytes_max, paging.is_cut, !paging.continues, paging.with_sizes};
}

bool asks_for_sizes(const wire::RangeRequest& request) {
    return request.paging && request.paging->with_sizes && request.query.keys_only;
}

// Makes each value a view of its size. The result owns those bytes.
[[nodiscard]] std::vector<char> replace_values_by_sizes(std::span<machine::Record> records) {
    std::vector<char> sizes(records.size() * wire::value_size_bytes);
    char* next = sizes.data();
    for (machine::Record& record : records) {
        wire::store_big_endian(next, static_cast<std::uint32_t>(record.value.size()));
        record.value = {std::exchange(next, next + wire::value_size_bytes), wire::value_size_bytes};
    }
    return sizes;
}

std::string hold_name(const Requester& requester, const wire::RangePaging& paging) {
    return std::to_string(paging.hold) + ' ' + std::string(requester.route.address.view());
}

}  // namespace

void RangeReads::serve_hold(Instant now, const Requester& requester, const wire::RangePaging& paging) {
    if (paging.ends_hold) {
        machine_.holds().end(hold_name(requester, paging));
    } else {
        renew_hold(now, requester, paging);
    }
    answers_.reply(requester, wire::append_range_reply, machine::RangeResult{}, false);
}

void RangeReads::renew_hold(Instant now, const Requester& requester, const wire::RangePaging& paging) {
    if (paging.hold == 0) return;
    const std::string name = hold_name(requester, paging);
    // "The current revision" means that of the hold's first request.
    const Revision first = paging.hold_first || machine_.holds().contains(name)
                               ? std::min(machine_.revision(), paging.hold_first)
                               : machine_.revision();
    const machine::HoldScope scope{{paging.hold_key, paging.hold_range_end},
                                   first,
                                   paging.hold_last ? paging.hold_last : machine::revision_max,
                                   requester.by};
    machine_.holds().hold(name, scope, machine_.compacted(), now + hold_life);
}

machine::RangeResult RangeReads::read_at_once(const Requester& requester,
                                              const wire::RangeRequest& request) const {
    if (!request.paging || !request.paging->continues)
        return machine_.range(request.query, page_bounds(request));
    return machine_.held_range(hold_name(requester, *request.paging), request.query, page_bounds(request));
}

std::size_t RangeReads::serve(Instant now, const Requester& requester, Instant deadline,
                              const wire::RangeRequest& request) {
    if (request.paging) renew_hold(now, requester, *request.paging);
    if (!answers_.admit_reply(requester)) return 0;
    const machine::RangeQuery& query = request.query;
    if (query.range_end.empty() && !request.paging) {
        answer(requester, request, machine_.range(query));
        return 0;
    }
    if (query.range_end.empty() || (query.revision && query.revision < machine_.compacted()))
        return answer_page(requester, request, read_at_once(requester, request));
    reads_.push_back({requester, deadline, answers_.head(requester),
                      machine::OwnedSpan::of({query.key, query.range_end}), request});
    Read& read = reads_.back();
    read.request.query.key = read.span.key;
    read.request.query.range_end = read.span.range_end;
    read.scan = machine_.scan(read.request.query, page_bounds(request));
    if (!read.scan->advance(keys_per_part_)) return 0;
    if (!is_one_part(read)) return 0;
    const std::size_t bytes = answer_page(requester, request, std::move(read.scan->result()));
    reads_.pop_back();
    return bytes;
}

// A refusal has no records, and the values of sizes are not encoded.
bool RangeReads::is_one_part(const Read& read) const {
    const std::vector<machine::Record>& records = read.scan->result().records;
    return asks_for_sizes(read.request) || records_of_part(records, keys_per_part_) == records.size();
}

void RangeReads::advance(Instant now) {
    if (now >= next_hold_check_) {
        next_hold_check_ = now + range_hold_check_interval;
        machine_.holds().end_expired(now);
    }
    if (reads_.empty()) return;
    if (do_part(reads_.front(), now)) return reads_.pop_front();
    reads_.splice(reads_.end(), reads_, reads_.begin());
}

bool RangeReads::do_part(Read& read, Instant now) {
    sometimes(Sometimes::range_read_in_parts);
    if (read.deadline <= now) {
        answers_.error(read.requester, Code::timeout,
                       "range: not read within the timeout; narrow the range, or allow more time");
    } else if (!read.scan || read.scan->revision() < machine_.compacted()) {
        answer_page(read.requester, read.request, read_at_once(read.requester, read.request));
    } else if (!read.scan->advance(keys_per_part_)) {
        return false;
    } else if (read.scan->result().code != Code::ok) {
        answer_page(read.requester, read.request, std::move(read.scan->result()));
    } else {
        return encode_part(read);
    }
    return true;
}

bool RangeReads::encode_part(Read& read) {
    machine::RangeResult& result = read.scan->result();
    if (read.reply.empty()) {
        if (asks_for_sizes(read.request)) read.sizes = replace_values_by_sizes(result.records);
        const std::size_t bytes = content_bytes(result);
        if (refuse_if_too_large(read.requester, result) || !answers_.admit_reply(read.requester, bytes))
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
    answers_.encoded_reply(read.requester, std::move(read.reply));
    return true;
}

// A small memory budget lowers the state machine's limit. A single record always passes.
bool RangeReads::refuse_if_too_large(const Requester& requester, const machine::RangeResult& result) {
    if (result.code != Code::too_large &&
        (result.records.size() < 2 || content_bytes(result) <= reply_bytes_max_))
        return false;
    answers_.error(requester, Code::too_large,
                   "range: the answer would take more than " + std::to_string(reply_bytes_max_ >> 20) +
                       " MiB; narrow the range, or give a limit and go on from the last key");
    return true;
}

std::size_t RangeReads::answer_page(const Requester& requester, const wire::RangeRequest& request,
                                    machine::RangeResult result) {
    std::vector<char> sizes;
    if (asks_for_sizes(request)) sizes = replace_values_by_sizes(result.records);
    answer(requester, request, result);
    return content_bytes(result);
}

void RangeReads::answer(const Requester& requester, const wire::RangeRequest& request,
                        const machine::RangeResult& result) {
    if (refuse_if_too_large(requester, result)) return;
    if (result.code != Code::ok)
        return answers_.error(requester, result.code,
                              explain_revision(result.code, machine_, request.query.revision),
                              result.code == Code::compacted ? machine_.compacted() : Revision{});
    if (request.with_ttl)
        return answers_.large_reply(requester, content_bytes(result), wire::append_range_reply_with_ttl,
                                    result,
                                    with_ttl(machine_, time_left_, result.records, request.query.revision));
    answers_.large_reply(requester, content_bytes(result), wire::append_range_reply, result, false);
}

void RangeReads::invalidate_scans() {
    for (Read& read : reads_)
        read.scan.reset();
}

void RangeReads::refuse_all(const Error& why) {
    for (const Read& read : std::exchange(reads_, {}))
        answers_.error(read.requester, why);
}

}  // namespace kvbus::node
