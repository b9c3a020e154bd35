#include "kvctl/offsite/upload/uploader.h"

#include <algorithm>
#include <cstdio>

#include "base/clock.h"
#include "base/hash.h"
#include "base/random.h"
#include "client/extensions.h"
#include "kvctl/offsite/age/cipher.h"
#include "kvctl/output.h"
#include "kvctl/text_forms.h"
#include "wire/founding.h"

namespace kvbus::kvctl::offsite {
namespace {

constexpr std::size_t segment_bytes = 4 << 20, queued_bytes_max = 32 << 20;
// A member gives up a snapshot that nobody has read for 15 s, so a part must not take that long to send.
constexpr std::size_t part_bytes_min = 256 << 10, part_bytes_max = 8 << 20;
constexpr Duration part_time_wanted = std::chrono::seconds{4};
constexpr std::size_t queued_overhead_bytes = 256;
// A restore replays at most about as much log as the base has. A member's own snapshots come more often than
// after this much compressed log, so these bases cost the members no further snapshot.
constexpr std::uint64_t log_bytes_between_bases_min = 32 << 20;
// A member keeps only 16 MiB of log behind a new snapshot, so the log is read more often than it is sent.
constexpr int reads_per_interval = 10;
constexpr Duration hurried_read_pause = std::chrono::milliseconds{50};

constexpr std::uint64_t random_id_bits = 0xffff'ffff;

bool have_same_keys(std::uint64_t uploader, std::uint64_t other) {
    return ((uploader ^ other) & ~random_id_bits) == 0;
}

}  // namespace

std::size_t next_part_bytes(std::size_t part_bytes, Duration sent_in) {
    if (sent_in > part_time_wanted) return std::max(part_bytes / 2, part_bytes_min);
    return sent_in < part_time_wanted / 2 ? std::min(part_bytes * 2, part_bytes_max) : part_bytes;
}

std::uint64_t new_uploader_id(std::span<const age::Recipient> recipients) {
    std::uint64_t keys_hash = 0;  // A sum, since the order of the keys does not matter.
    for (const age::Recipient& recipient : recipients)
        keys_hash += hash_bytes(age::text_of(recipient));
    return (keys_hash & ~random_id_bits) | (random_seed() & random_id_bits) | 1;
}

Uploader::Uploader(Client& client, Endpoints endpoints, const UploadOptions& options, ClusterId cluster,
                   std::uint64_t founding, const OpenStore& open)
    : client_(client),
      endpoints_(std::move(endpoints)),
      options_(options),
      cluster_(cluster),
      founding_(founding) {
    Result<std::shared_ptr<Store>> store = open(options.url, [this] { return is_stopping_.load(); });
    if (!store) {
        fatal_ = store.error();
        return;
    }
    repository_.emplace(std::move(*store), folder_of(cluster, founding));
    for (const auto work : {&Uploader::read_log, &Uploader::send_segments, &Uploader::keep_bases})
        threads_.emplace_back(work, this);
}

Uploader::~Uploader() {
    {
        const std::lock_guard lock(mutex_);
        is_stopping_ = true;
    }
    changed_.notify_all();
}

Uploader::Standing Uploader::standing() const {
    const std::lock_guard lock(mutex_);
    return {has_base_ && sent_until_ ? sent_until_ : complete_until_, is_sender_failing_ || is_base_failing_,
            fatal_, !queue_.empty()};
}

void Uploader::hurry() {
    const std::lock_guard lock(mutex_);
    hurries_ = true;
    changed_.notify_all();
}

bool Uploader::pause(Duration time) {
    std::unique_lock lock(mutex_);
    return !changed_.wait_for(lock, time, [this] { return is_stopping_.load(); });
}

// A tenth of the longest interval is more than a stop may take, so hurry() ends this pause.
bool Uploader::pause_reading() {
    std::unique_lock lock(mutex_);
    const bool was_hurried = hurries_;
    const Duration time = was_hurried ? hurried_read_pause : options_.interval / reads_per_interval;
    changed_.wait_for(lock, time, [&] { return is_stopping_ || hurries_ != was_hurried; });
    return !is_stopping_;
}

void Uploader::warn(const std::string& message) {
    const std::lock_guard lock(mutex_);
    const Instant now = monotonic_now();
    if (is_stopping_ || (message == last_warning_ && now < last_warned_ + std::chrono::minutes{1})) return;
    last_warning_ = message;
    last_warned_ = now;
    write_warning(message);
}

std::string Uploader::encrypted(std::string plain) const {
    return options_.recipients.empty() ? std::move(plain) : age::encrypt(plain, options_.recipients);
}

Result<void> Uploader::put(const std::string& name, std::string_view bytes, bool& is_failing) {
    Result<void> stored = repository_->put(name, bytes);
    const std::lock_guard lock(mutex_);
    // A store that was away may have come back without its newest objects.
    if (is_failing && stored) next_check_ = {};
    is_failing = !stored;
    return stored;
}

// --- the log ---

// A member that has caught up by a snapshot lacks entries that another one may have.
Result<wire::LogPiece> Uploader::next_piece(wire::LogPlace after) {
    Result<wire::LogPiece> piece = client::read_log(client_, "", {after});
    if (piece || piece.error().code != Code::compacted) return piece;
    for (const std::string& endpoint : endpoints_())
        if (Result<wire::LogPiece> other = client::read_log(client_, endpoint, {after})) return other;
    return piece;
}

void Uploader::seal(SegmentBuilder& builder, std::optional<Instant> complete_until) {
    auto [segment, plain] = builder.take();
    segment.uploader = options_.id;
    segment.is_encrypted = !options_.recipients.empty();
    std::string bytes = encrypted(std::move(plain));
    std::unique_lock lock(mutex_);
    queued_bytes_ += bytes.size() + queued_overhead_bytes;
    bytes_since_base_ += bytes.size();
    queue_.push_back({segment, std::move(bytes), complete_until});
    changed_.notify_all();
    changed_.wait(lock, [this] { return is_stopping_ || queued_bytes_ < queued_bytes_max; });
}

void Uploader::read_log() {
    std::optional<SegmentBuilder> builder;
    Instant next_seal{};
    for (bool is_behind = false; is_behind ? !is_stopping_ : pause_reading();) {
        std::unique_lock lock(mutex_);
        const std::optional<wire::LogPlace> start = std::exchange(next_start_, std::nullopt);
        const bool hurries = hurries_, is_reading = is_reading_;
        lock.unlock();
        if (builder && !builder->empty() && (start || !is_reading)) seal(*builder, std::nullopt);
        if (start) builder.emplace(cluster_, *start);
        is_behind = false;
        if (!is_reading || !builder) continue;

        const Instant asked = monotonic_now();
        const Result<wire::LogPiece> piece = next_piece(builder->last());
        const Moment arrived = time_of_day();
        if (piece && !piece->entries.empty()) {
            if (!builder->empty() && piece->epoch != builder->last().epoch) seal(*builder, std::nullopt);
            builder->add(*piece, arrived);
        }
        is_behind = piece && !piece->is_complete;
        const std::optional complete_until =
            piece && piece->is_complete ? std::optional(asked) : std::nullopt;
        // What has been read is sent even if the cluster has just died.
        const bool is_due = hurries || asked >= next_seal || builder->bytes() >= segment_bytes;
        if (is_due && !builder->empty()) {
            seal(*builder, complete_until);
            next_seal = asked + options_.interval - options_.interval / reads_per_interval / 2;
        }
        if (!piece) warn("cannot read the cluster's log: " + piece.error().message);

        lock.lock();
        is_reader_failing_ = !piece;
        if (next_start_) continue;
        read_through_ = builder->last().index;
        if (complete_until && builder->empty())
            (queue_.empty() ? sent_until_ : queue_.back().complete_until) = asked;
        if (piece) continue;
        if (piece.error().code == Code::wrong_cluster) fatal_ = piece.error();
        if (piece.error().code == Code::compacted) {
            if (has_base_) complete_until_ = sent_until_;
            is_reading_ = has_base_ = false;
        }
    }
}

void Uploader::send_segments() {
    for (;;) {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return is_stopping_ || !queue_.empty(); });
        if (is_stopping_) return;
        Queued& first = queue_.front();  // Only this thread removes it, or uses its segment.
        lock.unlock();
        if (const Result<void> sent =
                put(log_folder + name_of(first.segment), first.bytes, is_sender_failing_);
            !sent) {
            warn(sent.error().message);
            if (sent.error().code == Code::timeout)
                first.segment.uploader = new_uploader_id(options_.recipients);
            pause(options_.interval / 2);
            continue;
        }
        lock.lock();
        if (first.complete_until) sent_until_ = first.complete_until;
        sent_through_ = first.segment.last;
        queued_bytes_ -= first.bytes.size() + queued_overhead_bytes;
        queue_.pop_front();
        changed_.notify_all();
    }
}

// --- bases ---

// At the start, it finds where the copy ends. Later it notices objects that somebody else has deleted.
Result<void> Uploader::check_repository() {
    std::unique_lock lock(mutex_);
    const bool is_reading = is_reading_, had_base = has_base_;
    const std::optional<wire::LogPlace> sent = sent_through_;
    lock.unlock();
    const Result<std::vector<Base>> bases = repository_->bases();
    if (!bases) return bases.error();
    const Base* const base = newest_base(*bases);
    const Result<std::vector<Segment>> segments =
        base != nullptr ? repository_->segments(base->place.index) : std::vector<Segment>();
    if (!segments) return segments.error();
    wire::LogPlace end = base != nullptr ? base->place : wire::LogPlace{};
    std::uint64_t bytes = 0;
    bool has_other_keys = base != nullptr && !have_same_keys(base->uploader, options_.id);
    for (const Segment* next = nullptr; (next = next_segment(*segments, end)) != nullptr; end = next->last) {
        bytes += next->bytes;
        if (!have_same_keys(next->uploader, options_.id)) has_other_keys = true;
    }

    const bool is_broken = base == nullptr || (sent && end.index < sent->index);
    if (is_broken && had_base)
        warn("objects of " + shown_url(options_.url) + " have vanished; a new base follows");
    lock.lock();
    // The former secret key may be lost, so the newest state must need only the present one.
    if (is_broken || has_other_keys) {
        is_reading_ = has_base_ = false;
    } else if (!is_reading && last_base_.parts == 0) {
        next_start_ = sent_through_ = end;
        is_reading_ = has_base_ = true;
        last_base_ = *base;
        last_base_at_ =
            monotonic_now() - std::clamp<Moment>(time_of_day() - base->time, {},
                                                 std::chrono::ceil<Moment>(options_.base_interval()));
        bytes_since_base_ = bytes;
    }
    return {};
}

// A member that is cut off would wait for ever until it has a snapshot with a later entry.
std::vector<std::string> Uploader::endpoints_with(Index applied) const {
    std::vector<std::string> all = endpoints_(), usable;
    std::ranges::copy_if(all, std::back_inserter(usable), [&](const std::string& endpoint) {
        const Result<EndpointStatus> status = client_.status(endpoint);
        return status && status->applied >= applied.value;
    });
    return usable;
}

// A complete base without the log before it looks like a copy that has lost objects, and the next uploader
// would not fill the gap. If the log makes no progress, though, the base may be the only copy of its writes.
void Uploader::wait_for_log(Index through) {
    const auto is_on_its_way = [&] {
        const std::lock_guard lock(mutex_);
        const bool is_sent = sent_through_ && sent_through_->index >= through;
        return !is_sent && is_reading_ && !is_reader_failing_ && !is_sender_failing_;
    };
    while (is_on_its_way())
        if (!pause(options_.interval / reads_per_interval)) return;
}

Result<void> Uploader::copy_base(bool starts_chain, Index at_least) {
    Base base{
        .uploader = options_.id, .starts_chain = starts_chain, .is_encrypted = !options_.recipients.empty()};
    std::string part;
    std::size_t part_bytes = part_bytes_min;
    const auto begin = [&](const wire::BackupHead& head) -> Result<void> {
        const raft::SnapshotMeta& meta = head.manifest.meta;
        base.place = {meta.last.index, wire::newest_epoch_of(meta.membership).id};
        // No log continues from a snapshot that was taken between a leader's no-op and its epoch.
        const Result<wire::LogPiece> following = next_piece(base.place);
        const std::lock_guard lock(mutex_);
        if (head.cluster != cluster_ || wire::founding_of(meta.membership).id != founding_)
            return *(fatal_ =
                         Error{Code::wrong_cluster, "the cluster was founded anew; start the command again"});
        if (!following) return following.error();
        base.time = std::max(head.taken, last_base_.time + Moment{1});
        base.revision = head.manifest.header.revision;
        if (!starts_chain) return {};
        next_start_ = base.place;
        is_reading_ = true;
        sent_through_.reset();
        return {};
    };
    const auto send_part = [&](bool is_last) {
        base.bytes += part.size();
        const Instant begun = monotonic_now();
        Result<void> sent = put(base_folder + name_of(base, ++base.parts, is_last),
                                encrypted(std::exchange(part, {})), is_base_failing_);
        part_bytes = next_part_bytes(part_bytes, monotonic_now() - begun);
        return sent;
    };
    const auto append = [&](std::string_view bytes) {
        const Result<void> sent =
            !part.empty() && part.size() + bytes.size() > part_bytes ? send_part(false) : Result<void>{};
        part.reserve(part_bytes);
        part += bytes;
        return sent;
    };
    const std::vector<std::string> endpoints = endpoints_with(at_least);
    if (endpoints.empty()) return Error{Code::unavailable, "no member can be reached for a base"};
    Result<void> copied =
        client::stream_backup(client_, at_least, {begin, append},
                              {.endpoints = endpoints, .cancelled = [this] { return is_stopping_.load(); }});
    if (copied && !starts_chain) wait_for_log(base.place.index);
    if (copied) copied = send_part(true);
    if (!copied) return copied;

    std::fprintf(stderr, "Copied a base of %s at revision %ju to %s/%s\n", size_text(base.bytes).c_str(),
                 std::uintmax_t{base.revision.value}, shown_url(options_.url).c_str(),
                 repository_->folder().c_str());
    const std::lock_guard lock(mutex_);
    last_base_ = base;
    last_base_at_ = monotonic_now();
    bytes_since_base_ = 0;
    // The chain may have broken again meanwhile.
    if (starts_chain) has_base_ = is_reading_;
    return {};
}

bool Uploader::begins_check() {
    const std::lock_guard lock(mutex_);
    if (monotonic_now() < next_check_) return false;
    next_check_ = monotonic_now() + options_.check_interval();
    return true;
}

void Uploader::keep_bases() {
    Duration base_pause = options_.interval;
    for (Duration wait{}; pause(wait);) {
        wait = options_.interval / reads_per_interval;
        // No base is begun while the store is away, since each may cost a member a snapshot.
        const bool checks = begins_check();
        Result<void> done = checks ? check_repository() : Result<void>{};
        std::unique_lock lock(mutex_);
        if (checks) is_base_failing_ = !done;
        const bool starts_chain = !has_base_;
        const bool has_changed = read_through_ > last_base_.place.index;
        const bool is_old = has_changed && monotonic_now() - last_base_at_ >= options_.base_interval();
        const bool has_long_log =
            bytes_since_base_ >= std::max(last_base_.bytes, log_bytes_between_bases_min);
        // Only a long log is content with a snapshot that a member has already.
        const Index at_least = starts_chain || is_old ? Index{} : last_base_.place.index + 1;
        const bool is_due = (starts_chain || is_old || (has_long_log && has_changed)) && !is_sender_failing_;
        lock.unlock();
        const bool copies = done && is_due;
        if (copies) done = copy_base(starts_chain, at_least);
        if (copies && done) base_pause = options_.interval;
        if (!done) {
            warn(done.error().message);
            lock.lock();
            next_check_ = {};
            wait = copies ? base_pause : options_.interval;
            if (copies)
                base_pause =
                    std::max(options_.interval, std::min(2 * base_pause, options_.check_interval() / 6));
            continue;
        }
        if (!checks || options_.keep == Duration{}) continue;
        const Moment now =
            std::min(time_of_day(), started_ + std::chrono::floor<Moment>(monotonic_now() - started_at_));
        const Result<void> expired = repository_->expire(now - std::chrono::ceil<Moment>(options_.keep));
        if (!expired) warn("old objects stay: " + expired.error().message);
    }
}

}  // namespace kvbus::kvctl::offsite
