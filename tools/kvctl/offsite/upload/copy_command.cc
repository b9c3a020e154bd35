// offsite copy: reports to the members, and runs an Uploader while they choose this process.
#include <cstdio>
#include <ranges>

#include "base/clock.h"
#include "base/invalid_input.h"
#include "client/extensions.h"
#include "kvctl/add_command.h"
#include "kvctl/flags.h"
#include "kvctl/go_duration.h"
#include "kvctl/interruption.h"
#include "kvctl/monitor/each_member.h"
#include "kvctl/offsite/age/cipher.h"
#include "kvctl/offsite/commands.h"
#include "kvctl/offsite/s3/settings.h"
#include "kvctl/offsite/upload/uploader.h"
#include "kvctl/output.h"

namespace kvbus::kvctl::offsite {
namespace {

constexpr int reports_per_interval = 5;
// Without a quorum, two calls to the cluster may time out too, and a supervisor allows 40 s in all.
constexpr Duration stop_time_max = std::chrono::seconds{10};

struct CopyFlags {
    UploadOptions options;
    std::vector<std::string> recipients;
    bool is_unencrypted = false;
};

void add_copy_flags(CLI::App& app, CopyFlags& flags) {
    add_required(app, "URL", flags.options.url, url_help);
    add_text(app, "--recipient",
             {"KEY", "", "A public key (age1…), or a file of such keys; several are separated by commas"},
             [&flags](std::string_view list) {
                 for (const auto item : std::views::split(list, ','))
                     flags.recipients.emplace_back(item.begin(), item.end());
                 return true;
             });
    add_switch(app, "--unencrypted", flags.is_unencrypted, "Store all data readable for the store's owner");
    add_parsed(app, "--keep", flags.options.keep, parse_duration,
               {"DURATION", "is no duration such as 720h",
                "How far back a restore can reach; 0s deletes nothing", false, "720h"});
    add_parsed(
        app, "--interval", flags.options.interval, parse_duration,
        {"DURATION", "is no duration such as 10s", "The time between two uploads of the log", false, "10s"});
}

Result<UploadOptions> options_of(const CopyFlags& flags) {
    UploadOptions options = flags.options;
    if (flags.recipients.empty() != flags.is_unencrypted)
        return invalid_input(
            "give either --recipient, with a public key from 'kvctl offsite keygen', or --unencrypted");
    if (options.interval < std::chrono::milliseconds{100} || options.interval > std::chrono::minutes{2})
        return invalid_input("--interval must be from 100ms to 2m");
    if (options.keep != Duration{} && options.keep < 10 * options.interval)
        return invalid_input("--keep must be 0s, or at least ten times --interval");
    for (const std::string& given : flags.recipients) {
        const bool is_key = given.starts_with("age1") || given.starts_with("AGE-");
        const Result<std::string> text = is_key ? given : read_small_file(given);
        const Result<std::vector<age::Recipient>> keys = text ? age::parse_recipients(*text) : text.error();
        if (!keys) return invalid_input("--recipient: " + keys.error().message);
        options.recipients.insert(options.recipients.end(), keys->begin(), keys->end());
    }
    if (options.recipients.size() > age::recipients_max)
        return invalid_input("--recipient: there are over 100 keys");
    options.id = new_uploader_id(options.recipients);
    return options;
}

// Only a wrong setting ends the command. A store or a cluster that is away may come back.
Result<void> check_store(const std::string& url, const Interruption& interruption) {
    const Result<std::shared_ptr<Store>> store = open_store(url, [&] { return interruption.signal() != 0; });
    Result<void> listed = store ? (*store)->list("", "", [](auto...) { return false; }) : store.error();
    if (listed || is_transient(listed.error()) || listed.error().code == Code::closed) return {};
    return listed;
}

class CopyLoop {
  public:
    CopyLoop(const Globals& globals, UploadOptions options, const Interruption& interruption)
        : globals_(globals),
          interruption_(interruption),
          client_(connect_for_long(globals)),
          options_(std::move(options)) {}

    Result<void> run() {
        do {
            if (const Result<void> done = turn(); !done) return done;
        } while (!interruption_.wait(options_.interval / reports_per_interval));
        if (!uploader_) return {};
        const Instant stopped = monotonic_now();
        const auto is_complete = [&] { return uploader_->standing().complete_until >= stopped; };
        for (uploader_->hurry(); !is_complete() && monotonic_now() < stopped + stop_time_max;)
            std::this_thread::sleep_for(between_looks);
        static_cast<void>(report(/*timeout=*/{}));  // The next uploader need not wait.
        if (is_complete()) return {};
        return Error{Code::timeout, "the last writes may not be in the copy; the next start sends them"};
    }

  private:
    Result<void> turn() {
        if (Result<std::vector<std::string>> found = member_endpoints(globals_, client_)) {
            const std::lock_guard lock(mutex_);
            endpoints_ = std::move(*found);
        }
        const Result<bool> is_chosen = report(options_.interval);
        if (!is_chosen) return retry_or_end(is_chosen.error());
        if (uploader_) {
            const Uploader::Standing standing = uploader_->standing();
            if (standing.fatal) return *standing.fatal;
            // The queue may have entries that the members have dropped.
            if (!*is_chosen && !standing.is_failing && !standing.has_queue) uploader_.reset();
        } else if (*is_chosen) {
            const Result<wire::LogPiece> cluster = client::read_log(client_, "", {});
            if (!cluster) return retry_or_end(cluster.error());
            uploader_.emplace(
                client_, [this] { return endpoints(); }, options_, cluster->header.cluster,
                cluster->founding);
        } else if (is_copy_complete_ && !has_seen_copy_) {
            if (const Result<void> same = check_same_store(); !same) return retry_or_end(same.error());
        }
        tell((uploader_ ? "Copying the cluster to " : "Standing by; another process copies the cluster to ") +
             shown_url(options_.url));
        return {};
    }

    // One URL may name different stores on two hosts. This process would then stand by for ever.
    Result<void> check_same_store() {
        const Result<wire::LogPiece> cluster = client::read_log(client_, "", {});
        const Result<std::shared_ptr<Store>> store =
            cluster ? open_store(options_.url, [this] { return interruption_.signal() != 0; })
                    : cluster.error();
        if (!store) return store.error();
        const Result<std::vector<Base>> bases =
            Repository(*store, folder_of(cluster->header.cluster, cluster->founding)).bases();
        if (!bases) return {};  // The next turn tries again.
        has_seen_copy_ = !bases->empty();
        if (has_seen_copy_) return {};
        return invalid_input(
            "another process copies the cluster to " + shown_url(options_.url) +
            ", but this host finds nothing there; give each store a folder with a name of its own");
    }

    Result<void> retry_or_end(const Error& error) {
        if (error.code == Code::unsupported)
            return Error{error.code, "a member's release cannot be copied off site; upgrade all members"};
        const Category category = category_of(error.code);
        if (category != Category::unavailable && category != Category::overloaded) return error;
        tell("Waiting for the cluster: " + error.message);
        return {};
    }

    void tell(const std::string& line) {
        if (std::exchange(last_line_, line) != line) std::fprintf(stderr, "%s\n", line.c_str());
    }

    std::vector<std::string> endpoints() {
        const std::lock_guard lock(mutex_);
        return endpoints_;
    }

    // Returns whether this process shall upload. The leader decides, so that the uploaders agree.
    Result<bool> report(Duration timeout) {
        using std::chrono::ceil, std::chrono::milliseconds;
        const Uploader::Standing standing = uploader_ ? uploader_->standing() : Uploader::Standing{};
        const Duration retention = options_.keep + options_.base_interval() + options_.check_interval();
        wire::OffsiteReport report{
            {.url = shown_url(options_.url),
             .uploader = options_.id,
             .retention = options_.keep == Duration{} ? milliseconds{} : ceil<milliseconds>(retention),
             .is_age_known = standing.complete_until.has_value(),
             .is_failing = standing.is_failing},
            ceil<milliseconds>(timeout)};
        if (standing.complete_until)
            report.copy.age = ceil<milliseconds>(monotonic_now() - *standing.complete_until);
        // A member that is down must not make this uploader look silent to the others.
        const auto replies =
            ask_each<Result<wire::NodeStatus>>(endpoints(), [&](const std::string& endpoint) {
                return client::report_offsite(client_, endpoint, report,
                                              std::max<Duration>(options_.interval / 4, between_looks));
            });
        const auto rank = [](const Result<wire::NodeStatus>& reply) {
            return reply ? 1 + (reply->role == "leader") : 0;
        };
        const Result<wire::NodeStatus>& best = *std::ranges::max_element(replies, {}, rank);
        if (!best) return best.error();
        const auto copy = std::ranges::find(best->offsite_copies, report.copy.url, &wire::OffsiteCopy::url);
        if (copy == best->offsite_copies.end()) return false;
        is_copy_complete_ = copy->is_age_known && copy->age < 2 * options_.interval;
        return copy->uploader == options_.id;
    }

    const Globals& globals_;
    const Interruption& interruption_;
    Client& client_;
    const UploadOptions options_;
    std::mutex mutex_;
    std::vector<std::string> endpoints_ = globals_.endpoints;
    std::string last_line_;
    bool is_copy_complete_ = false;  // as another uploader reports
    bool has_seen_copy_ = false;
    std::optional<Uploader> uploader_;
};

Finish copy(const Globals& globals, const CopyFlags& flags) {
    Result<UploadOptions> options = options_of(flags);
    if (!options) return fail_on_argument(options.error());
    const Interruption interruption;
    if (const Result<void> usable = check_store(options->url, interruption); !usable)
        return fail(exit_input, usable.error().message);
    const Result<void> ran = CopyLoop(globals, std::move(*options), interruption).run();
    return ran ? Finish{} : fail(ran.error());
}

}  // namespace

Result<std::vector<std::string>> member_endpoints(const Globals& globals, Client& client) {
    if (globals.is_at_socket()) return globals.endpoints;  // The caller at a socket is root only there.
    const Result<MemberList> list = client.members();
    if (!list) return list.error();
    std::vector<std::string> endpoints;
    for (const Member& member : list->members)
        if (!member.client_url.empty()) endpoints.push_back(member.client_url);
    return endpoints.empty() ? globals.endpoints : endpoints;
}

void add_copy_command(CLI::App& group, Command& chosen) {
    add_command(
        group, chosen,
        {"copy", "Copies the cluster continuously to a directory or a bucket",
         "Runs until it is stopped, and needs root's rights. Several processes may copy to one URL: one "
         "uploads, and the others stand by. 'kvctl snapshot restore URL' restores any moment.\n\n"
         "Example: kvctl offsite copy s3://backups/kvbus --recipient age1…"},
        add_copy_flags, copy);
}

}  // namespace kvbus::kvctl::offsite
