#include <algorithm>
#include <condition_variable>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include <kvbus/cache.h>

#include "client/client_impl.h"
#include "client/watch_impl.h"

namespace kvbus {
namespace {

using CachedKeys = std::map<std::string, KeyValue, std::less<>>;

constexpr std::chrono::milliseconds reload_interval{100};

std::vector<WatchEvent> difference(const CachedKeys& before, const CachedKeys& after, Revision revision) {
    std::vector<WatchEvent> events;
    for (const auto& [key, kv] : before)
        if (!after.contains(key)) events.push_back({false, {.key = key, .mod_revision = revision}, kv});
    for (const auto& [key, kv] : after) {
        const auto old = before.find(key);
        if (old == before.end()) events.push_back({true, kv, std::nullopt});
        if (old != before.end() && old->second != kv) events.push_back({true, kv, old->second});
    }
    return events;
}

}  // namespace

// Only the cache's thread changes `keys` and `revision`, so that thread reads them without the lock.
struct Cache::State {
    State(Client& given, std::string_view prefix, CacheOptions chosen)
        : client(given),
          first(prefix.empty() ? open_end() : std::string(prefix)),
          end(prefix.empty() ? open_end() : prefix_end(prefix)),
          options(std::move(chosen)) {}
    ~State() {
        if (!thread.joinable()) return;
        change([this] { is_closing = true; });
        thread.join();
    }

    void change(const auto& make) {
        const std::lock_guard lock(mutex);
        make();
        changed.notify_all();
    }

    Result<void> load(bool reports) {
        CachedKeys loaded;
        const Result<Header> read = client.scan(first, {.range_end = end}, [&](std::vector<KeyValue>& part) {
            for (KeyValue& kv : part)
                loaded.emplace_hint(loaded.end(), std::string(kv.key), std::move(kv));
            const std::lock_guard lock(mutex);
            return !is_closing;
        });
        if (!read) return read.error();
        if (!goes_on_after({})) return Error{Code::closed, "the cache was closed"};
        const auto events =
            reports && options.changed ? difference(keys, loaded, read->revision) : std::vector<WatchEvent>{};
        change([&] {
            keys.swap(loaded);
            revision = read->revision;
        });
        if (!events.empty()) options.changed(events);
        return {};
    }

    // Applies the events of complete revisions, and leaves the others in `events`.
    void apply(std::vector<WatchEvent>& events, Revision next) {
        const auto incomplete =
            std::ranges::find(events, next, [](const WatchEvent& event) { return event.kv.mod_revision; });
        std::vector<WatchEvent> applied(std::make_move_iterator(events.begin()),
                                        std::make_move_iterator(incomplete));
        events.erase(events.begin(), incomplete);
        change([&] {
            for (WatchEvent& event : applied) {
                if (auto old = keys.extract(event.kv.key)) event.previous = std::move(old.mapped());
                if (event.is_put) keys.emplace(event.kv.key, event.kv);
            }
            revision = std::max(revision, Revision{next.value - 1});
        });
        if (!applied.empty() && options.changed) options.changed(applied);
    }

    // Runs until the watch or the cache ends.
    Error follow() {
        std::optional<Result<WatchBatch>> arrived;
        const auto watch = std::make_shared<Watch::Impl>(
            Client::Impl::of(client).gate(), first,
            WatchOptions{.range_end = end, .revision = Revision{revision.value + 1}, .progress = true},
            Watch::Impl::Pace::asked,
            [&](Result<WatchBatch> batch) { change([&] { arrived.emplace(std::move(batch)); }); });
        const Watch cancels_on_return(watch);
        watch->start();
        for (std::vector<WatchEvent> events;; watch->next()) {
            std::unique_lock lock(mutex);
            changed.wait(lock, [&] { return arrived || is_closing; });
            if (is_closing) return {Code::closed, "the cache was closed"};
            Result<WatchBatch> batch = *std::exchange(arrived, std::nullopt);
            lock.unlock();
            if (!batch) return batch.error();
            events.insert(events.end(), std::make_move_iterator(batch->events.begin()),
                          std::make_move_iterator(batch->events.end()));
            apply(events, batch->next);
        }
    }

    bool goes_on_after(std::chrono::milliseconds pause) {
        std::unique_lock lock(mutex);
        return !changed.wait_for(lock, pause, [this] { return is_closing; });
    }

    void run() {
        for (Error failure = follow();;) {
            const Category category = category_of(failure.code);
            if (failure.code == Code::closed || category == Category::fault ||
                category == Category::invalid || !goes_on_after(reload_interval))
                return change([&] { error = failure; });
            const Result<void> loaded = load(true);
            failure = loaded ? follow() : loaded.error();
        }
    }

    Client& client;
    const std::string first, end;
    const CacheOptions options;
    std::mutex mutex;
    std::condition_variable changed;
    CachedKeys keys;
    Revision revision;
    std::optional<Error> error;
    bool is_closing = false;
    std::thread thread;
};

Cache::Cache(std::unique_ptr<State> state) : state_(std::move(state)) {}
Cache::Cache(Cache&&) noexcept = default;
Cache& Cache::operator=(Cache&&) noexcept = default;
Cache::~Cache() = default;

Result<Cache> Cache::open(Client& client, std::string_view prefix, CacheOptions options) {
    auto state = std::make_unique<State>(client, prefix, std::move(options));
    if (const Result<void> loaded = state->load(false); !loaded) return loaded.error();
    try {
        state->thread = std::thread(&State::run, state.get());
    } catch (const std::system_error& error) {
        return Error{Code::io, std::string("cannot start the cache's thread: ") + error.what()};
    }
    return Cache(std::move(state));
}

std::optional<KeyValue> Cache::get(std::string_view key) const {
    const std::lock_guard lock(state_->mutex);
    const auto found = state_->keys.find(key);
    return found == state_->keys.end() ? std::nullopt : std::optional(found->second);
}

CacheContents Cache::list(std::string_view prefix) const {
    const std::lock_guard lock(state_->mutex);
    CacheContents contents{state_->revision, {}};
    for (auto next = state_->keys.lower_bound(prefix);
         next != state_->keys.end() && next->first.starts_with(prefix); ++next)
        contents.kvs.push_back(next->second);
    return contents;
}

std::size_t Cache::size() const {
    const std::lock_guard lock(state_->mutex);
    return state_->keys.size();
}

Revision Cache::revision() const {
    const std::lock_guard lock(state_->mutex);
    return state_->revision;
}

Result<void> Cache::wait_for(Revision revision, std::chrono::milliseconds timeout) const {
    std::unique_lock lock(state_->mutex);
    state_->changed.wait_for(lock, timeout, [&] { return state_->revision >= revision || state_->error; });
    if (state_->revision >= revision) return {};
    return state_->error.value_or(
        Error{Code::timeout, "the cache is still at revision " + std::to_string(state_->revision.value)});
}

std::optional<Error> Cache::error() const {
    const std::lock_guard lock(state_->mutex);
    return state_->error;
}

}  // namespace kvbus
