#include "etcd/watch/feeds.h"

#include <utility>

namespace kvbus::etcd {

void Feed::add(const std::shared_ptr<Subscriber>& subscriber) {
    if (subscribers_.size() == subscribers_.capacity()) {
        remove_expired();
        subscribers_.reserve(2 * subscribers_.size());
    }
    subscribers_.push_back(subscriber);
    subscriber->feed = shared_from_this();
}

void Feed::run(Watch upstream, std::function<void(Watch&)> continue_upstream) {
    upstream_ = std::move(upstream);
    continue_upstream_ = std::move(continue_upstream);
}

// A subscriber may stop or start any watch, but no subscriber moves meanwhile.
void Feed::deliver(const Result<FeedBatch>& batch) {
    if (!batch) return fail(batch.error());
    for (const std::weak_ptr<Subscriber>& each : subscribers_)
        if (const auto subscriber = each.lock()) subscriber->use(batch);
    remove_expired();
    next_ = batch->next;
    is_within_revision_ = batch->fragment;
    const bool is_continuous = key_ || open_;
    if (key_ && !is_within_revision_ && !subscribers_.empty()) share(next_ > batch->header.revision);
    if (is_continuous && continue_upstream_ && !subscribers_.empty())
        std::exchange(continue_upstream_, {})(upstream_);
}

// The error may not apply to a subscriber that has moved here, since its cursor may be further.
void Feed::fail(const Error& error) {
    close();
    for (const std::weak_ptr<Subscriber>& each : subscribers_) {
        const auto subscriber = each.lock();
        if (subscriber && subscriber->has_moved) {
            subscriber->restart();
        } else if (subscriber) {
            subscriber->use(error);
        }
    }
}

void Feed::share(bool has_caught_up) {
    const auto found = feeds_.open.find(*key_);
    if (found == feeds_.open.end()) {
        if (has_caught_up) open_ = feeds_.open.emplace(*std::exchange(key_, std::nullopt), this).first;
        return;
    }
    Feed& equal = *found->second;
    if (equal.is_within_revision_ || equal.next_ > next_) return;
    for (const std::weak_ptr<Subscriber>& each : std::exchange(subscribers_, {})) {
        const auto subscriber = each.lock();
        subscriber->has_moved = true;
        equal.add(subscriber);
    }
}

void Feed::remove_expired() {
    std::erase_if(subscribers_, [](const std::weak_ptr<Subscriber>& each) { return each.expired(); });
}

void Feed::close() {
    if (open_) feeds_.open.erase(*std::exchange(open_, std::nullopt));
}

}  // namespace kvbus::etcd
