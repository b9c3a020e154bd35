#include "kvbench/connection.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace kvbus::bench {
namespace {

constexpr std::size_t noise_bytes = 1 << 20;
constexpr std::chrono::seconds lock_timeout{30};

std::string make_noise(std::size_t bytes) {
    Random random{random_seed()};
    std::string noise(bytes, '\0');
    for (auto& byte : noise)
        byte = static_cast<char>(random.next());
    return noise;
}

const Error* missing_key() {
    static const Error error{Code::invalid_argument,
                             "a key is not there; run kvbench load, or leave out --no-preload"};
    return &error;
}

}  // namespace

Source::Source(Plan the_plan) : plan(std::move(the_plan)), noise(make_noise(noise_bytes + plan.value_size)) {}

Connection::Connection(Source& source, Share share, Listener& listener)
    : source_(source),
      plan_(source.plan),
      share_(share),
      listener_(listener),
      random_(random_seed()),
      key_(plan_.prefix),
      write_options_{.lease = plan_.leases.empty() ? LeaseId{} : plan_.leases.front()},
      read_options_{.serializable = plan_.workload == Workload::sget},
      client_(plan_.make_client(plan_.connections[share.connection])) {}

bool Connection::start(std::uint32_t slot, Instant started) {
    switch (plan_.workload) {
        case Workload::put:
        case Workload::failover:
            put(slot, random_key(), random_value());
            break;
        case Workload::get:
        case Workload::sget:
            get(slot, random_key(), 1);
            break;
        case Workload::load: {
            const std::uint64_t key = source_.next_key.fetch_add(1, std::memory_order_relaxed);
            if (key >= plan_.keys) return false;
            put(slot, key, random_value());
            break;
        }
        case Workload::mixed:
            if (random_.below(100) < plan_.read_percent)
                get(slot, random_key(), 1);
            else
                put(slot, random_key(), random_value());
            break;
        case Workload::range:
            range(slot);
            break;
        case Workload::txn:
            txn(slot);
            break;
        case Workload::watch:
            put(slot, random_key(), stamped_value(started));
            break;
        case Workload::lock:
            lock(slot);
            break;
    }
    return true;
}

// Each callback captures 16 bytes at most, which std::function holds without allocating.
void Connection::put(std::uint32_t slot, std::uint64_t key, std::string_view value) {
    key_.set(key);
    client_->put_async(key_.text(), value, write_options_, [this, slot](const Result<PutResult>& result) {
        listener_.ended(slot, result.ok() ? nullptr : &result.error());
    });
}

void Connection::get(std::uint32_t slot, std::uint64_t key, std::uint32_t records) {
    key_.set(key);
    client_->get_async(key_.text(), read_options_, [this, slot, records](const Result<GetResult>& result) {
        if (!result.ok()) return listener_.ended(slot, &result.error());
        listener_.ended(slot, result->kvs.size() < records ? missing_key() : nullptr);
    });
}

void Connection::range(std::uint32_t slot) {
    const std::uint64_t first = random_.between(0, plan_.keys - plan_.range_size);
    key_.set(first + plan_.range_size);
    read_options_.range_end = key_.text();
    get(slot, first, static_cast<std::uint32_t>(plan_.range_size));
}

// The shape of an optimistic update. The comparison always holds, so that each transaction writes.
void Connection::txn(std::uint32_t slot) {
    key_.set(random_key());
    Txn update;
    update.compares.push_back(mod_revision_of(key_.text(), Relation::greater, 0));
    update.success.push_back({TxnPut{key_.text(), std::string{random_value()}, write_options_}});
    update.failure.push_back({TxnGet{key_.text()}});
    client_->txn_async(update, [this, slot](const Result<TxnResult>& result) {
        if (!result.ok()) return listener_.ended(slot, &result.error());
        listener_.ended(slot, result->succeeded ? nullptr : missing_key());
    });
}

void Connection::lock(std::uint32_t slot) {
    const auto release = [this, slot](const Result<Candidacy>& held) {
        if (!held.ok()) return listener_.ended(slot, &held.error());
        client_->remove_async(held->key, {}, [this, slot](const Result<RemoveResult>& result) {
            listener_.ended(slot, result.ok() ? nullptr : &result.error());
        });
    };
    const std::uint32_t client = share_.first_client + slot;
    key_.set(client % plan_.locks);
    client_->campaign_async(key_.text(), plan_.leases[client], "", lock_timeout, release);
}

// The value after this one is drawn now, so that it is in the cache when its turn comes.
std::string_view Connection::random_value() {
    constexpr std::size_t line = 64, prefetched_max = 1024;
    const char* value = source_.noise.data() + std::exchange(next_value_, random_.next() % noise_bytes);
    for (std::size_t at = 0; at <= std::min<std::size_t>(plan_.value_size, prefetched_max); at += line)
        __builtin_prefetch(source_.noise.data() + next_value_ + at);
    return {value, plan_.value_size};
}

// Only the watchers of this process read the stamp, so its byte order does not matter.
std::string_view Connection::stamped_value(Instant started) {
    stamped_ = random_value();
    std::memcpy(stamped_.data(), &started, sizeof started);
    return stamped_;
}

}  // namespace kvbus::bench
