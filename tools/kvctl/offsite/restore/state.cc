#include "kvctl/offsite/restore/state.h"

#include <algorithm>
#include <cstdlib>
#include <ranges>
#include <set>
#include <sstream>

#include "base/hash.h"
#include "base/invalid_input.h"
#include "compression/zstd.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/offsite/restore/downloads.h"
#include "kvctl/offsite/s3/settings.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/progress.h"
#include "kvctl/text_forms.h"
#include "storage/archive/replay.h"

namespace kvbus::kvctl::offsite {
namespace {

struct Source {
    Repository repository;
    std::vector<age::Identity> identities;
    std::vector<Base> bases;
};

Result<std::vector<age::Identity>> read_identities(std::string path) {
    if (const char* variable = std::getenv("KVCTL_IDENTITY"); path.empty() && variable != nullptr)
        path = variable;
    if (path.empty()) return std::vector<age::Identity>();
    if (path.starts_with("AGE-"))
        return invalid_input("--identity takes the key's file, since others can see arguments");
    const Result<std::string> saved = read_small_file(path);
    Result<std::vector<age::Identity>> keys = saved ? age::parse_identities(*saved) : saved.error();
    return keys ? keys : invalid_input("--identity: " + keys.error().message);
}

// Among several clusters it never guesses: the newest may be an empty one that started after the disaster.
Result<Source> open_source(const std::string& url, const SourceFlags& flags) {
    const Result<std::vector<age::Identity>> identities = read_identities(flags.identity_file);
    if (!identities) return identities.error();
    const Result<std::shared_ptr<Store>> store = open_store(url, [] { return false; });
    const Result<std::vector<std::string>> folders = store ? cluster_folders(**store) : store.error();
    if (!folders) return folders.error();
    if (folders->empty()) return invalid_input(shown_url(url) + " has no copy of a cluster");
    if (folders->size() > 1)
        return invalid_input(shown_url(url) + " has copies of " + std::to_string(folders->size()) +
                             " clusters; give the URL of one, as 'kvctl offsite list' shows it");
    Repository repository(*store, folders->front());
    Result<std::vector<Base>> bases = repository.bases();
    if (!bases) return bases.error();
    if (newest_base(*bases) == nullptr) return invalid_input(shown_url(url) + " has no complete base");
    return Source{std::move(repository), *identities, std::move(*bases)};
}

// Revision 0 would stand for the newest state, which a script with an unset variable does not mean.
std::optional<Revision> parse_existing_revision(std::string_view text) {
    const std::optional<Revision> revision = parse_revision(text);
    return revision == Revision{} ? std::nullopt : revision;
}

bool is_damage(const Error& error) {
    return error.code == Code::damaged || error.code == Code::name_not_found;
}

Result<LoadedBackup> load_base(const Source& source, const Base& base) {
    std::vector<std::string> names;
    for (std::uint64_t part = 1; part <= base.parts; ++part)
        names.push_back(base_folder + name_of(base, part, part == base.parts));
    Downloads parts(source.repository, source.identities, names);
    std::istream in(&parts);
    Result<LoadedBackup> loaded = load_backup(in);
    if (const std::optional<Error>& error = parts.error()) return *error;
    if (loaded && loaded->head.manifest.meta.last.index != base.place.index)
        loaded = Error{Code::damaged, "its content belongs to another name"};
    if (!loaded)
        return Error{loaded.error().code,
                     "the base " + source.repository.folder() + names[0] + ": " + loaded.error().message};
    loaded->head.taken = base.time;
    return loaded;
}

// Brings the state of a base forward through the log.
class Replay {
  public:
    Replay(const Source& source, const Base& base, LoadedBackup state, const Target& target,
           Index through = {})
        : source_(source), target_(target), through_(through), place_(base.place), state_(std::move(state)) {}

    // Ends at the target or at the end of the chain.
    Result<void> run(std::vector<Segment> segments) {
        Result<void> replayed;
        Progress progress("segments of the log replayed", 0);
        for (std::uint64_t count = 0; !is_at_target();) {
            const std::vector<Segment> chain = plan(segments);
            if (chain.empty()) return replayed;
            std::vector<std::string> names;
            names.reserve(chain.size());
            for (const Segment& segment : chain)
                names.push_back(log_folder + name_of(segment));
            Downloads downloads(source_.repository, source_.identities, names);
            for (const Segment& segment : chain) {
                Result<std::string> bytes = downloads.next();
                replayed = bytes ? replay(segment, std::move(*bytes)) : bytes.error();
                progress.at(++count);
                if (!replayed || is_at_target()) {
                    // Another uploader may have sent the same entries.
                    std::erase_if(segments,
                                  [&](const Segment& each) { return name_of(each) == name_of(segment); });
                    break;
                }
            }
            if (!replayed && !is_damage(replayed.error())) return replayed;
        }
        return {};
    }

    [[nodiscard]] bool is_at_target() const {
        return has_passed_time_ || (target_.revision && state_.machine.revision() >= target_.revision) ||
               (through_ && place_.index >= through_);
    }
    [[nodiscard]] wire::LogPlace place() const { return place_; }
    [[nodiscard]] LoadedBackup& state() { return state_; }

    [[nodiscard]] Error ends_here(const std::string& why) const {
        return {Code::damaged, why + ". The latest state before that is revision " +
                                   std::to_string(state_.machine.revision().value) + ", of " +
                                   utc_text(state_.head.taken)};
    }

    // Returns why the chain may end too early, if anything newer exists that does not follow from it.
    [[nodiscard]] std::optional<Error> gap(std::span<const Segment> segments, const Base& start) const {
        std::optional<Index> resumes;
        const auto note = [&](Index index) { resumes = std::min(resumes.value_or(index), index); };
        // Older segments may be of a history that the cluster has left.
        Moment chain_began{};
        for (const Base& base : source_.bases) {
            if (base.starts_chain && base.is_complete && base.time <= start.time) chain_began = base.time;
            const bool was_passed = base.place.index <= place_.index && epochs_.contains(base.place.epoch);
            if (base.is_complete && base.time > start.time && !was_passed) note(base.place.index);
        }
        for (const Segment& segment : segments)
            if (segment.last.index > place_.index && segment.time >= chain_began) note(segment.after.index);

        if (!resumes) return std::nullopt;
        if (*resumes <= place_.index)
            return ends_here(
                "the cluster went back to an older state, and has used its revisions again; --rev with "
                "--until chooses the former history");
        return ends_here(source_.repository.folder() + log_folder + " has no object with the entries from " +
                         std::to_string(place_.index.value + 1) + " to " + std::to_string(resumes->value));
    }

  private:
    [[nodiscard]] std::vector<Segment> plan(std::span<const Segment> segments) const {
        std::vector<Segment> chain;
        for (wire::LogPlace end = place_; const Segment* next = next_segment(segments, end);
             end = next->last) {
            chain.push_back(*next);
            if ((target_.until && next->time > *target_.until) || (through_ && next->last.index >= through_))
                break;
        }
        return chain;
    }

    Result<void> replay(const Segment& segment, std::string bytes) {
        const std::string name = source_.repository.folder() + log_folder + name_of(segment);
        std::istringstream in(std::move(bytes));
        wire::SegmentReader reader(in, {state_.head.cluster, segment.after.index + 1}, decompress);
        while (place_.index < segment.last.index && !is_at_target()) {
            const Result<std::optional<wire::ArchivedEntry>> next = reader.next();
            if (!next) return Error{next.error().code, name + ": " + next.error().message};
            if (!*next) return Error{Code::damaged, name + " is cut off"};
            const wire::ArchivedEntry& archived = **next;
            if (archived.entry.id.index <= place_.index) continue;
            has_passed_time_ = target_.until && archived.written > *target_.until;
            if (has_passed_time_) break;
            // The state is useless after this error, so no other segment may be tried.
            if (const Result<void> applied =
                    storage::replay_entry(state_.machine, archived, target_.revision);
                !applied)
                return Error{Code::wrong_cluster, name + ": " + applied.error().message};
            place_ = {archived.entry.id.index, segment.last.epoch};
            epochs_.insert(place_.epoch);
            state_.head.manifest.meta.last = archived.entry.id;
            if (archived.written != Moment{}) state_.head.taken = archived.written;
        }
        return {};
    }

    const Source& source_;
    const Target target_;
    const Index through_;
    wire::LogPlace place_;
    std::set<std::uint64_t> epochs_{place_.epoch};
    LoadedBackup state_;
    bool has_passed_time_ = false;
};

// The new cluster's id derives from the head, and each member restores by itself.
LoadedBackup with_canonical_head(LoadedBackup state, wire::LogPlace place) {
    const std::uint64_t id = hash_bytes(std::to_string(state.machine.revision().value), place.epoch) | 1;
    state.head.version.clear();
    state.head.manifest = {.meta = {.last = state.head.manifest.meta.last, .membership = {}, .id = id}};
    return state;
}

Result<LoadedBackup> replay_from(const Source& source, const Base& base, LoadedBackup state,
                                 const Target& target) {
    const Result<std::vector<Segment>> segments = source.repository.segments(base.place.index);
    if (!segments) return segments.error();
    Replay replay(source, base, std::move(state), target);
    if (const Result<void> replayed = replay.run(*segments); !replayed)
        return replayed.error().code != Code::wrong_cluster ? replay.ends_here(replayed.error().message)
                                                            : replayed.error();
    if (!replay.is_at_target()) {
        if (const std::optional<Error> gap = replay.gap(*segments, base)) return *gap;
        if (target.until) write_warning("the copy has nothing after " + utc_text(replay.state().head.taken));
    }
    if (target.revision && replay.state().machine.revision() != target.revision)
        return invalid_input("the copy has no state at revision " + std::to_string(target.revision.value) +
                             "; the nearest is " + std::to_string(replay.state().machine.revision().value));
    return with_canonical_head(std::move(replay.state()), replay.place());
}

// Whether the log of a chain ends at `end` because the uploader has given that chain up. It may have sent
// further bases of the chain before it noticed that the members had dropped the next entry.
bool was_given_up(const Source& source, const Base& base, Index end, std::span<const Segment> segments) {
    const auto restart = std::ranges::find_if(
        source.bases, [&](const Base& later) { return later.starts_chain && later.time > base.time; });
    return restart != source.bases.end() && std::ranges::none_of(segments, [&](const Segment& segment) {
               return segment.last.index > end && segment.after.index < restart->place.index;
           });
}

// Returns what is wrong between a base and the next one.
Result<void> verify_link(const Source& source, const Base& base, const Base* next,
                         std::span<const Segment> segments, std::optional<std::uint64_t>& replayed_hash) {
    const std::optional<std::uint64_t> expected_hash = std::exchange(replayed_hash, std::nullopt);
    Result<LoadedBackup> state = load_base(source, base);
    if (!state) return state.error();
    if (expected_hash && expected_hash != state->machine.state_hash())
        return Error{Code::damaged,
                     "the log gives another state than the base of " + utc_text(base.time) + " has"};
    const bool leads_to_next = next != nullptr && !next->starts_chain;
    Replay replay(source, base, std::move(*state), {}, leads_to_next ? next->place.index : Index{});
    if (const Result<void> replayed = replay.run({segments.begin(), segments.end()}); !replayed)
        return is_damage(replayed.error()) ? replay.ends_here(replayed.error().message) : replayed.error();
    if (leads_to_next && replay.place() == next->place) replayed_hash = replay.state().machine.state_hash();
    const std::optional<Error> gap = replay.is_at_target() ? std::nullopt : replay.gap(segments, base);
    if (!gap) return {};
    if (next == nullptr) return *gap;
    if (leads_to_next && !was_given_up(source, base, replay.place().index, segments)) return *gap;
    write_warning("the uploader could not keep up until " + utc_text(next->time) + ": " + gap->message);
    return {};
}

}  // namespace

void add_identity_flag(CLI::App& app, SourceFlags& flags) {
    add_optional(app, "--identity", flags.identity_file,
                 "For an off-site copy: the file of its secret key; if not given: $KVCTL_IDENTITY");
}

void add_target_flags(CLI::App& app, SourceFlags& flags) {
    add_parsed(app, "--until", flags.target.until, parse_time_of_day,
               {"TIME", "is no time such as 2026-12-26T14:03:00Z, or \"2026-12-26 15:03\" in local time",
                "The state at this time; if not given: the newest"});
    add_parsed(
        app, "--rev", flags.target.revision, parse_existing_revision,
        {"N", "is no revision; the first one is 1", "For an off-site copy: the state at this revision"});
}

Result<LoadedBackup> load_state(const std::string& url, const SourceFlags& flags) {
    const Result<Source> source = open_source(url, flags);
    if (!source) return source.error();
    const Target& target = flags.target;
    std::optional<Error> damage;
    const Base* at_revision = nullptr;
    for (const Base& base : std::views::reverse(source->bases)) {
        if (!base.is_complete || base.time > target.until.value_or(base.time)) continue;
        if (target.revision && base.revision > target.revision) continue;
        // A revision's first state does not depend on which bases exist yet, unless a chain starts within it.
        if (base.revision == target.revision && !base.starts_chain) {
            at_revision = &base;
            continue;
        }
        Result<LoadedBackup> state = load_base(*source, base);
        if (!state && is_damage(state.error())) {
            write_warning(state.error().message + "; an older base is tried");
            damage = damage.value_or(state.error());
            continue;
        }
        if (state) state = replay_from(*source, base, std::move(*state), target);
        if (state || !is_damage(state.error()) || at_revision == nullptr) return state;
        break;
    }
    // A base is sent beside the log, so it may have arrived without the entries that lead to its revision.
    if (at_revision != nullptr) {
        Result<LoadedBackup> state = load_base(*source, *at_revision);
        return state ? replay_from(*source, *at_revision, std::move(*state), target) : state.error();
    }
    const Base& oldest = *std::ranges::find(source->bases, true, &Base::is_complete);
    return damage.value_or(invalid_input("the copy begins with revision " +
                                         std::to_string(oldest.revision.value) + ", at " +
                                         utc_text(oldest.time + std::chrono::milliseconds{999})));
}

Finish verify_copy(const std::string& url, const SourceFlags& flags) {
    if (flags.target.until || flags.target.revision) {
        const Result<LoadedBackup> state = load_state(url, flags);
        if (!state) return fail(exit_input, state.error().message);
        return {exit_ok,
                "Revision " + std::to_string(state->machine.revision().value) + " can be restored\n",
                {}};
    }
    Result<Source> source = open_source(url, flags);
    const Result<std::vector<Segment>> segments = source ? source->repository.segments({}) : source.error();
    if (!segments) return fail(exit_input, segments.error().message);
    std::vector<const Base*> bases;
    for (const Base& base : source->bases) {
        if (base.is_complete) {
            bases.push_back(&base);
        } else {
            write_warning("part " + std::to_string(base.parts + 1) + " of the base of " +
                          utc_text(base.time) +
                          " is missing; it is still on its way, or its upload was interrupted");
        }
    }
    Finish finish;
    std::optional<std::uint64_t> replayed_hash;
    Progress progress("bases verified", bases.size());
    for (std::size_t at = 0; at < bases.size(); progress.at(++at)) {
        const Base* const next = at + 1 < bases.size() ? bases[at + 1] : nullptr;
        const Result<void> verified = verify_link(*source, *bases[at], next, *segments, replayed_hash);
        if (verified) continue;
        finish.status = exit_input;
        finish.errors.push_back(verified.error().message);
        if (!is_damage(verified.error())) return finish;
    }
    if (finish.errors.empty())
        finish.out = "Verified " + std::to_string(bases.size()) + " bases and the log after each\n";
    return finish;
}

}  // namespace kvbus::kvctl::offsite
