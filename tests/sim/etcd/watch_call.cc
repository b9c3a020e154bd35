// A stream of Watch, whose replies are compared with the committed history.
#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "sim/etcd/client_call.h"
#include "sim/key_range.h"

namespace kvbus::sim {
namespace {

class WatchCall final : public ClientCall {
  public:
    WatchCall(EtcdClients& clients, EtcdConnection& connection)
        : ClientCall(clients, connection, "Watch/Watch") {
        create();
    }

    void act() override {
        constexpr std::size_t watches_max = 6;
        if (clients_.random.chance(0.4)) return request_progress();
        if (watches_.size() + requested_.size() <= clients_.random.below(watches_max)) return create();
        if (watches_.empty()) return;
        auto& [id, watch] =
            *std::next(watches_.begin(), static_cast<int>(clients_.random.below(watches_.size())));
        watch.is_canceled = true;
        pb::WatchRequest request;
        request.mutable_cancel_request()->set_watch_id(id);
        send(request);
    }

    // Events must arrive without a progress request, which might revive a watch that is stuck.
    [[nodiscard]] bool settle(std::int64_t revision) override {
        const auto is_owed = [&](const auto& each) {
            return each.second.is_canceled || !missing(each.second, revision).empty();
        };
        if (!requested_.empty() || std::ranges::any_of(watches_, is_owed)) return false;
        if (progress_ < revision) request_progress();
        return progress_ >= revision;
    }

  private:
    struct Watched {
        pb::WatchCreate request;
        std::int64_t floor = 0;    // The process had sent this revision before the request.
        std::int64_t next = 0;     // The client would resume from this revision.
        bool is_canceled = false;  // The client has asked to cancel it.
    };

    // There are few kinds of watches, so that they share feeds.
    void create() {
        Random& random = clients_.random;
        pb::WatchRequest request;
        pb::WatchCreate& watch = *request.mutable_create_request();
        watch.set_key(random.chance(0.3) ? clients_.any_key() : "e");
        if (watch.key() == "e") watch.set_range_end(std::string(random.chance(0.5) ? "f" : to_the_end));
        watch.set_prev_kv(random.chance(0.2));
        watch.set_progress_notify(random.chance(0.5));
        if (random.chance(0.1)) watch.add_filters(pb::WatchCreate::NOPUT);
        const auto age = static_cast<std::int64_t>(random.below(random.chance(0.5) ? 6 : 100));
        if (random.chance(0.6))
            watch.set_start_revision(
                std::max<std::int64_t>(1, clients_.committed() + future_revisions_max - age));
        requested_.push_back({watch, connection_.highest_revision});
        send(request);
    }

    void request_progress() {
        pb::WatchRequest request;
        request.mutable_progress_request();
        ++progress_requests_;
        send(request);
    }

    [[nodiscard]] std::vector<const oracle::Change*> missing(const Watched& watch, std::int64_t last) const {
        std::vector<const oracle::Change*> changes;
        for (std::int64_t revision = watch.next; revision <= last; ++revision) {
            for (const oracle::Change& change : clients_.changes_at(revision)) {
                if (change.is_put && !watch.request.filters().empty()) continue;
                if (covers(watch.request.key(), watch.request.range_end(), change.record.key))
                    changes.push_back(&change);
            }
        }
        return changes;
    }

    void check_reply(std::string_view bytes) override {
        const auto reply = parse<pb::WatchReply>(bytes);
        if (reply.created()) return check_created(reply);
        if (reply.watch_id() == -1) return check_progress_of_all(reply.header().revision());
        require(watches_.contains(reply.watch_id()), "a reply is for a watch that does not exist");
        Watched& watch = watches_.at(reply.watch_id());
        if (reply.canceled()) return check_canceled(watch, reply);
        if (!reply.events().empty()) return check_events(watch, reply);
        require(watch.request.progress_notify(), "a watch got a notification that it did not ask for");
        check_progress(watch, reply.header().revision());
        ++clients_.coverage["notification"];
    }
    [[nodiscard]] bool may_succeed() const override { return false; }

    void check_created(const pb::WatchReply& reply) {
        require(!requested_.empty(), "a watch was created twice");
        Watched watch = std::move(requested_.front());
        requested_.pop_front();
        if (reply.canceled()) return;
        watch.next = watch.request.start_revision();
        if (watch.next == 0) {
            watch.next = reply.header().revision() + 1;
            require(watch.next > watch.floor, "a watch from now begins in the past");
        }
        require(watches_.emplace(reply.watch_id(), std::move(watch)).second, "two watches have one id");
    }

    void check_canceled(const Watched& watch, const pb::WatchReply& reply) {
        const bool is_compacted = reply.compact_revision() != 0;
        require(is_compacted ? std::cmp_less_equal(watch.next, clients_.history().compacted().value)
                             : watch.is_canceled,
                "a watch was canceled without a cause: " + reply.ShortDebugString());
        ++clients_.coverage[is_compacted ? "compacted" : "canceled"];
        watches_.erase(reply.watch_id());
    }

    void check_events(Watched& watch, const pb::WatchReply& reply) {
        const auto is_same = [&](const pb::Event& event, const oracle::Change* change) {
            if ((event.type() == pb::Event::PUT) != change->is_put ||
                !is_same_record(event.kv(), change->record))
                return false;
            if (!watch.request.prev_kv() || !change->previous) return !event.has_prev_kv();
            if (!event.has_prev_kv()) return change->record.mod_revision <= clients_.history().compacted();
            return is_same_record(event.prev_kv(), *change->previous);
        };
        const auto expected = missing(watch, reply.header().revision());
        if (!std::equal(reply.events().begin(), reply.events().end(), expected.begin(), expected.end(),
                        is_same))
            fail(watch, "events differ from the history: " + reply.ShortDebugString());
        watch.next = reply.header().revision() + 1;
        ++clients_.coverage["events"];
    }

    void check_progress_of_all(std::int64_t revision) {
        require(progress_requests_-- > 0, "a progress request was answered twice");
        for (auto& [id, watch] : watches_)
            check_progress(watch, revision);
        progress_ = revision;
        ++clients_.coverage["progress"];
    }

    // A client resumes after this revision, so it must neither skip nor repeat an event.
    void check_progress(Watched& watch, std::int64_t revision) const {
        if (!missing(watch, revision).empty())
            fail(watch, "progress runs ahead to " + std::to_string(revision));
        if (revision + 1 < watch.next) fail(watch, "progress goes back to " + std::to_string(revision));
        watch.next = revision + 1;
    }

    [[noreturn]] static void fail(const Watched& watch, const std::string& what) {
        throw scenario::Violation("watch {" + watch.request.ShortDebugString() + "} at revision " +
                                  std::to_string(watch.next) + ": " + what);
    }

    std::deque<Watched> requested_;
    std::map<std::int64_t, Watched> watches_;
    int progress_requests_ = 0;  // These are unanswered.
    std::int64_t progress_ = 0;
};

}  // namespace

std::unique_ptr<ClientCall> make_watch(EtcdClients& clients, EtcdConnection& connection) {
    return std::make_unique<WatchCall>(clients, connection);
}

}  // namespace kvbus::sim
