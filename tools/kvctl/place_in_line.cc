#include "kvctl/place_in_line.h"

#include <future>
#include <stop_token>
#include <utility>

#include <kvbus/lock.h>

#include "kvctl/child_process.h"
#include "kvctl/contexts/inheritance.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/interruption.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"

namespace kvbus::kvctl {
namespace {

Environment lock_environment(const Leadership& held) {
    const std::string token = std::to_string(held.token().value);
    return {"KVBUS_LOCK_KEY=" + held.key(), "KVBUS_LOCK_TOKEN=" + token, "ETCD_LOCK_KEY=" + held.key(),
            "ETCD_LOCK_REV=" + token};
}

Finish end_command(ChildProcess& child, int status) {
    const auto ended = child.terminate();
    return ended.ok() ? Finish{status, {}, {}} : fail(exit_lost, ended.error().message);
}

// kvctl has a lease of its own, so that it can wait for its revocation before it exits.
struct Candidate {
    const Globals& globals;
    Interruption& interruption;
    LeaseId lease;
    KeepAlive keep_alive;
    std::string lost_message;
    std::promise<void> key_removed{};

    [[nodiscard]] Result<Leadership> wait(const PlaceFlags& flags, const std::string& value) {
        Client& client = connect_for_long(globals);
        std::stop_source stop;
        auto campaign = std::async(std::launch::async, [&] {
            return Leadership::campaign_cancellable(
                client, flags.name, value,
                {.lease = lease,
                 .timeout = flags.timeout,
                 .lost = [this](const Error&) { key_removed.set_value(); }},
                stop.get_token());
        });
        while (campaign.wait_for(between_looks) != std::future_status::ready) {
            if (interruption.signal() != 0 || keep_alive.lost()) stop.request_stop();
        }
        auto place = campaign.get();
        const std::string name = '"' + flags.name + '"';
        if (interruption.signal() != 0) return Error{Code::closed, "interrupted while waiting for " + name};
        if (place.ok() ? keep_alive.lost()
                       : place.error().code == Code::closed || place.error().code == Code::lease_not_found)
            return Error{Code::lease_not_found,
                         "the session expired during the wait for " + name +
                             "; try again, with a longer --ttl if outages last this long"};
        if (!place.ok() && place.error().code == Code::place_lost)
            return Error{
                Code::place_lost,
                "the session expired during the wait for " + name +
                    ", or its key was deleted; try again, with a longer --ttl if there was an outage"};
        if (place.ok() || !flags.timeout) return place;
        const Code code = place.error().code;
        if (code != Code::timeout && code != Code::not_first && code != Code::outcome_unknown) return place;
        return Error{Code::timeout, name + " was not to be had within --timeout: somebody else is first"};
    }

    // As etcdctl: shows the key, and holds it until a signal.
    [[nodiscard]] Finish hold(const Leadership& place) {
        const auto entry = connect_for_long(globals).get(place.key());
        if (!entry.ok()) return fail(entry.error());
        if (!write_out(make_printer(globals.print)->get(*entry, false)))
            return fail(exit_error, cannot_write);
        const std::future<void> removal = key_removed.get_future();
        while (interruption.signal() == 0) {
            if (place.lost() || keep_alive.lost()) return fail(exit_lost, lost_message);
            removal.wait_for(between_looks);
        }
        return {};
    }

    // Signals are passed on to the command. When it ends after one, so do the processes that it had started.
    [[nodiscard]] Finish run_command(const Leadership& place) const {
        auto child = ChildProcess::start(globals.run, with_selection(lock_environment(place), globals));
        if (!child.ok()) return fail(exit_error, child.error().message);
        for (bool signalled = false;;) {
            if (const auto status = child->wait(between_looks))
                return signalled ? end_command(*child, *status) : Finish{*status, {}, {}};
            if (place.lost() || keep_alive.lost()) {
                write_error(lost_message + "; the command is terminated");
                return end_command(*child, exit_lost);
            }
            if (interruption.signal() == 0) continue;
            if (!interruption.from_terminal()) {
                signalled = true;
                if (const auto sent = child->signal(interruption.signal()); !sent.ok())
                    write_error(sent.error().message);
            }
            interruption.forget();
        }
    }
};

}  // namespace

void add_place_flags(CLI::App& app, PlaceFlags& flags, const char* standard) {
    flags.ttl = *parse_ttl(standard);
    add_parsed(app, "--ttl", flags.ttl, parse_ttl,
               {"TTL", not_a_ttl, "The TTL of the session's lease: seconds, or a duration as in 1m30s", false,
                standard});
    add_parsed(app, "--timeout", flags.timeout, parse_ttl,
               {"DURATION", not_a_ttl, "Give up after this time, with exit status 1", false, "for ever"});
}

Finish hold_first_place(const Globals& given, const PlaceFlags& flags, const std::string& value,
                        const PlaceMessages& messages) {
    const Globals globals = flags.timeout ? with_calls_within(given, *flags.timeout) : given;
    Interruption interruption;
    Client& client = connect_for_long(globals);
    const auto granted = client.grant_lease(flags.ttl);
    if (!granted.ok()) return fail(granted.error());
    Candidate candidate{globals, interruption, granted->lease,
                        KeepAlive(client, granted->lease, granted->ttl), messages.lost};
    const Result<Leadership> place = candidate.wait(flags, value);
    Finish finish = !place.ok()           ? fail(place.error())
                    : globals.run.empty() ? candidate.hold(*place)
                                          : candidate.run_command(*place);
    const auto revoked = client.revoke_lease(granted->lease);
    if (!revoked.ok() && revoked.error().code != Code::lease_not_found)
        finish.errors.push_back(messages.not_released + ": " + revoked.error().message);
    return finish;
}

}  // namespace kvbus::kvctl
