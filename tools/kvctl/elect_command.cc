#include <condition_variable>
#include <deque>
#include <mutex>

#include <kvbus/lock.h>

#include "base/clock.h"
#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/interruption.h"
#include "kvctl/output.h"
#include "kvctl/place_in_line.h"

namespace kvbus::kvctl {
namespace {

struct ElectFlags {
    std::optional<std::string> value;
    bool listen = false;
    PlaceFlags place;
};

void add_flags(CLI::App& app, ElectFlags& flags) {
    add_required(app, "NAME", flags.place.name, "The election");
    add_optional(app, "VALUE", flags.value, "The value to publish as the leader");
    add_switch(app, "-l,--listen", flags.listen, "Only observe: show each new leader, until --timeout");
    add_place_flags(app, flags.place, "60");
}

// From the client's thread to the one that prints. Of leaders that nobody has printed yet the oldest are
// forgotten: the last is the one that counts.
class Leaders {
  public:
    void add(Result<KeyValue> leader) {
        constexpr std::size_t kept_max = 1000;
        const std::lock_guard lock(mutex_);
        if (waiting_.size() == kept_max) waiting_.pop_front();
        waiting_.push_back(std::move(leader));
        changed_.notify_one();
    }
    [[nodiscard]] std::optional<Result<KeyValue>> next() {
        std::unique_lock lock(mutex_);
        if (!changed_.wait_for(lock, between_looks, [&] { return !waiting_.empty(); })) return std::nullopt;
        auto leader = std::move(waiting_.front());
        waiting_.pop_front();
        return leader;
    }

  private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<Result<KeyValue>> waiting_;
};

Finish listen(const Globals& globals, const ElectFlags& flags) {
    if (const auto connected = await_connection(globals); !connected.ok()) return fail(connected.error());
    const Interruption interruption;
    Client& client = connect_for_long(globals);
    const auto printer = make_printer(globals.print);
    Leaders leaders;
    const Instant until = flags.place.timeout ? monotonic_now() + *flags.place.timeout : never;
    bool has_shown = false;
    const Watch watch =
        observe(client, flags.place.name, [&](Result<KeyValue> leader) { leaders.add(std::move(leader)); });
    while (!interruption.over()) {
        if (monotonic_now() >= until)
            return has_shown ? Finish{} : fail(exit_error, "no leader was seen within --timeout");
        auto leader = leaders.next();
        if (!leader) continue;
        if (!leader->ok()) return fail(leader->error());
        // The header, as etcdctl shows it.
        const auto now = client.get((*leader)->key, {.count_only = true});
        const GetResult shown{now.ok() ? now->header : Header{}, {std::move(leader->value())}};
        if (!write_out(printer->get(shown, false))) return fail(exit_error, cannot_write);
        has_shown = true;
    }
    return {};
}

Finish elect(const Globals& globals, const ElectFlags& flags) {
    if (flags.place.name.empty()) return fail(exit_input, "NAME is empty; an election needs a name");
    if (flags.listen && flags.value)
        return fail(exit_arguments, "-l only listens; leave out -l or the VALUE \"" + *flags.value + "\"");
    if (!flags.listen && !flags.value)
        return fail(exit_arguments,
                    "VALUE is missing: what this candidate says of itself; to listen only, -l");
    if (flags.listen && flags.place.ttl != std::chrono::seconds{60})
        write_warning("--ttl has no effect with -l");
    if (flags.listen) return listen(globals, flags);
    return hold_first_place(globals, flags.place, *flags.value,
                            {.lost = '"' + flags.place.name +
                                     "\" is led no longer: the lease has ended, or somebody removed the key",
                             .not_released = "nobody else leads before the lease ends"});
}

}  // namespace

void add_elect_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"elect", "Campaigns in a leader election, or observes one",
                 "Once elected, kvctl shows its key and VALUE. Waiters are served in FIFO order.\n\n"
                 "Exit status: 7 when the leadership is lost.\n\n"
                 "Examples: kvctl elect scheduler host-1\n"
                 "          kvctl elect -l scheduler\n"
                 "          kvctl elect -l scheduler -w jsonl --text"},
                add_flags, elect);
}

}  // namespace kvbus::kvctl
