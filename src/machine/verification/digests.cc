#include "machine/verification/digests.h"

#include <bit>
#include <cstring>
#include <string>

#include "base/check.h"
#include "base/hash.h"
#include "machine/record_hash.h"

namespace kvbus::machine {
namespace {

// The state hash is a sum over records, so the term of a digest can be exchanged for that of its value.
std::uint64_t hash_correction(const Record& record) {
    if (record.value.empty()) return 0;
    std::uint64_t content_hash = 0;
    KV_CHECK(record.value.size() == sizeof content_hash, "the record was not digested");
    std::memcpy(&content_hash, record.value.data(), sizeof content_hash);
    const std::uint64_t key_hash = hash_bytes(record.key);
    return hash_of_record(key_hash, content_hash, record) -
           hash_of_record(key_hash, hash_bytes(record.value), record);
}

}  // namespace

DigestedRecord::DigestedRecord(const Record& record)
    : record_(record), digest_(std::bit_cast<decltype(digest_)>(hash_bytes(record.value))) {}

Record DigestedRecord::view() const {
    Record record = record_;
    if (!record.value.empty()) record.value = {digest_.data(), digest_.size()};
    return record;
}

Outcome digested(Outcome outcome) {
    if (outcome.code == Code::ok) outcome.answer.reset();
    return outcome;
}

Result<StateSummary> summarize_digested(ImageBuilder& builder) {
    const Result<Machine> machine = builder.finish_foreign();
    if (!machine) return machine.error();
    StateSummary summary{machine->key_count(), machine->state_hash()};
    machine->visit_usage({"", KeySpan::open_end}, [&](const KeyUsage& usage) {
        const RangeResult live = machine->range({.key = usage.key});
        if (!live.records.empty()) summary.state_hash += hash_correction(live.records.front());
        return true;
    });
    return summary;
}

Result<void> verify_digested(ImageBuilder& builder, const ImageHeader& header) {
    const Result<StateSummary> summary = summarize_digested(builder);
    if (!summary) return summary.error();
    if (summary->key_count != header.key_count)
        return Error{Code::damaged, "image: it has " + std::to_string(summary->key_count) +
                                        " keys, and should have " + std::to_string(header.key_count)};
    if (summary->state_hash != header.state_hash)
        return Error{Code::damaged, "image: its hash is not what it should be"};
    return {};
}

}  // namespace kvbus::machine
