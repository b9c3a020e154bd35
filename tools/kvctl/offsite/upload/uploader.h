// Copies a cluster into a repository, while it exists. Any thread may call it.
//
// One thread reads the log from the members, and queues segments. A second one sends them in order, so that a
// store that is away delays no read. A third one copies bases and expires old objects, so that neither delays
// a segment. When the members no longer have the next entry, a new base starts a new chain.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <span>
#include <thread>

#include <kvbus/client.h>

#include "base/clock.h"
#include "kvctl/offsite/repository.h"
#include "kvctl/offsite/upload/segment_builder.h"

namespace kvbus::kvctl::offsite {

struct UploadOptions {
    std::string url;
    std::vector<age::Recipient> recipients;  // Without any, nothing is encrypted.
    Duration interval = std::chrono::seconds{10};
    Duration keep = std::chrono::days{30};  // 0: nothing is deleted.
    std::uint64_t id = 0;                   // From new_uploader_id().

    // A changed state gets a new base after this time, so that old values can expire.
    [[nodiscard]] Duration base_interval() const {
        return keep == Duration{} ? std::chrono::days{1} : std::min<Duration>(std::chrono::days{1}, keep / 4);
    }
    [[nodiscard]] Duration check_interval() const { return base_interval() / 24; }
};

// The lower half of an id is random. The upper half is a hash of the public keys, so that the names of
// objects show whether an uploader with these keys can continue their chain.
[[nodiscard]] std::uint64_t new_uploader_id(std::span<const age::Recipient> recipients);

// The size of the next part of a base, by the time that the last one took.
[[nodiscard]] std::size_t next_part_bytes(std::size_t part_bytes, Duration sent_in);

class Uploader {
  public:
    // The client outlives it. `endpoints` returns those of all members with data.
    using Endpoints = std::function<std::vector<std::string>()>;
    using OpenStore = std::function<decltype(open_store)>;
    Uploader(Client& client, Endpoints endpoints, const UploadOptions& options, ClusterId cluster,
             std::uint64_t founding, const OpenStore& open = open_store);
    ~Uploader();  // Abandons what is in flight.

    struct Standing {
        std::optional<Instant> complete_until;  // The repository can restore all writes before it.
        bool is_failing = false;                // A request to the store has failed, and is being repeated.
        std::optional<Error> fatal;
        bool has_queue = false;
    };
    [[nodiscard]] Standing standing() const;
    void hurry();  // From now on, no entry waits for the interval.

  private:
    struct Queued {
        Segment segment;
        std::string bytes;
        std::optional<Instant> complete_until;
    };

    void read_log();
    [[nodiscard]] Result<wire::LogPiece> next_piece(wire::LogPlace after);
    void seal(SegmentBuilder& builder, std::optional<Instant> complete_until);
    void send_segments();
    void keep_bases();
    [[nodiscard]] bool begins_check();
    [[nodiscard]] Result<void> check_repository();
    [[nodiscard]] std::vector<std::string> endpoints_with(Index applied) const;
    void wait_for_log(Index through);
    [[nodiscard]] Result<void> copy_base(bool starts_chain, Index at_least);

    [[nodiscard]] std::string encrypted(std::string plain) const;
    [[nodiscard]] Result<void> put(const std::string& name, std::string_view bytes, bool& is_failing);
    void warn(const std::string& message);
    // Both return false once the uploader stops.
    bool pause(Duration time);
    bool pause_reading();

    Client& client_;
    const Endpoints endpoints_;
    const UploadOptions options_;
    const ClusterId cluster_;
    const std::uint64_t founding_;
    std::atomic<bool> is_stopping_ = false;
    std::optional<Repository> repository_;
    // Retention counts from these, so that a clock that jumps forward deletes nothing.
    const Moment started_ = time_of_day();
    const Instant started_at_ = monotonic_now();

    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::optional<wire::LogPlace> next_start_;  // The reader shall begin a chain here.
    bool is_reading_ = false;                   // The reader has a chain.
    bool has_base_ = false;                     // That chain has a complete base in the repository.
    Index read_through_;
    std::optional<wire::LogPlace> sent_through_;
    std::deque<Queued> queue_;
    std::size_t queued_bytes_ = 0;
    Instant next_check_{};
    Base last_base_;
    Instant last_base_at_{};
    std::uint64_t bytes_since_base_ = 0;
    std::optional<Instant> sent_until_;  // As Standing::complete_until, if the chain has a base.
    std::optional<Instant> complete_until_;
    bool is_reader_failing_ = false;
    bool is_sender_failing_ = false;
    bool is_base_failing_ = false;
    bool hurries_ = false;
    std::optional<Error> fatal_;
    std::string last_warning_;
    Instant last_warned_{};

    std::vector<std::jthread> threads_;
};

}  // namespace kvbus::kvctl::offsite
