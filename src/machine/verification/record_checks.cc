#include "machine/verification/record_checks.h"

#include <utility>

#include "base/hash.h"
#include "base/mutant.h"
#include "machine/permissions.h"

namespace kvbus::machine {

void RecordChecks::check(const Key& key, const Value& value) {
    const std::uint64_t computed =
        value.is_tombstone() ? hash_of_tombstone(value)
                             : hash_of_record(hash_bytes(key.view()), hash_bytes(value.view()), value);
    if (computed == value.hash) return;
    if (const auto added = added_.find(value.hash);
        added != added_.end() && computed + added->second == value.hash)
        return;
    report("revision " + std::to_string(value.mod_revision.value) + " of " + described({key.view(), {}}) +
           " does not match its hash");
}

void RecordChecks::report(std::string damage) {
    if (!damage_) damage_ = std::move(damage);
}

void RecordChecks::write_base(ImageSink& sink, const Key& key, const Value& value) {
    --bases_left_;
    if (!mutated(Mutant::damaged_record_in_snapshot)) check(key, value);
    sink.base(record_of(key, value));
}

void RecordChecks::write_change(ImageSink& sink, const Key& key, const Value& value) {
    if (!mutated(Mutant::damaged_record_in_snapshot)) check(key, value);
    sink.change(record_of(key, value));
}

void RecordChecks::finish_image() {
    if (std::exchange(bases_left_, 0) != 0) report("the keys are out of order");
}

}  // namespace kvbus::machine
