// offsite keygen, list and forget.
#include "kvctl/offsite/commands.h"

#include <fcntl.h>

#include "base/descriptor.h"
#include "client/extensions.h"
#include "kvctl/add_command.h"
#include "kvctl/commands.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/offsite/repository.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace offsite {
namespace {

struct Argument {
    std::string text;
};

void add_url(CLI::App& app, Argument& url) {
    add_required(app, "URL", url.text, url_help);
}

void add_key_file(CLI::App& app, Argument& file) {
    add_required(app, "FILE", file.text, "A new file for the secret key");
}

Finish generate_key(const Globals& /*globals*/, const Argument& file) {
    const age::Identity identity = age::new_identity();
    const std::string recipient = text_of(recipient_of(identity));
    const std::string text = "# public key: " + recipient + '\n' + text_of(identity) + '\n';
    const Descriptor created(open(file.text.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!created || write(created.fd(), text.data(), text.size()) != std::ssize(text) ||
        fsync(created.fd()) != 0)
        return fail(exit_input, system_failure("write " + file.text).message);
    return {exit_ok, recipient + '\n', {}};
}

// The times that one chain can restore.
struct Span {
    Moment from{}, until{};
    Revision first_revision;
    wire::LogPlace end;
};

std::vector<Span> spans_of(std::span<const Base> bases, std::span<const Segment> segments) {
    std::vector<Span> spans;
    for (const Base& base : bases) {
        if (!base.is_complete) continue;
        const bool is_reached = !spans.empty() && base.place.index <= spans.back().end.index &&
                                (!base.starts_chain || base.place.epoch == spans.back().end.epoch);
        // Times are shown in whole seconds, and each must be valid after --until.
        const Moment from = std::chrono::ceil<std::chrono::seconds>(base.time);
        Span& span =
            is_reached ? spans.back() : spans.emplace_back(Span{from, from, base.revision, base.place});
        span.until = std::max(span.until, base.time);
        for (const Segment* next = nullptr; (next = next_segment(segments, span.end)) != nullptr;
             span.end = next->last)
            span.until = std::max(span.until, next->time);
    }
    return spans;
}

// Returns the text for people, and adds the rows for programs.
Result<std::string> describe(const Repository& repository, const std::string& url, Rows& rows) {
    const Result<std::vector<Base>> bases = repository.bases();
    const Result<std::vector<Segment>> segments = bases ? repository.segments({}) : bases.error();
    if (!segments) return segments.error();
    std::uint64_t bytes = 0;
    for (const Base& base : *bases)
        bytes += base.bytes;
    for (const Segment& segment : *segments)
        bytes += segment.bytes;
    std::string text = url + " has " + std::to_string(bases->size()) + " bases and " +
                       std::to_string(segments->size()) + " segments, " + size_text(bytes) + '\n';
    for (const Span& span : spans_of(*bases, *segments)) {
        const std::string from = utc_text(span.from), until = utc_text(span.until);
        text.append("  from ").append(from).append(" (revision " + std::to_string(span.first_revision.value));
        text.append(") to ").append(until).append("\n");
        rows.add_row(
            {Rows::text(url), Rows::text(from), Rows::text(until), Rows::number(span.first_revision.value)});
    }
    return text;
}

Finish list(const Globals& globals, const Argument& url) {
    return list_copies(globals, url.text);
}

Finish forget(const Globals& globals, const Argument& url) {
    Client& client = connect(globals);
    const Result<std::vector<std::string>> endpoints = member_endpoints(globals, client);
    if (!endpoints) return fail(endpoints.error());
    Finish finish;
    bool was_known = false;
    const wire::OffsiteReport report{.copy = {.url = shown_url(url.text)}, .forgets = true};
    for (const std::string& endpoint : *endpoints) {
        Result<wire::NodeStatus> status = client::full_status(client, endpoint);
        if (status) {
            was_known = was_known || std::ranges::count(status->offsite_copies, report.copy.url,
                                                        &wire::OffsiteCopy::url) > 0;
            status = client::report_offsite(client, endpoint, report, globals.timeout);
        }
        if (status) continue;
        finish.status = exit_status_of(status.error().code);
        finish.errors.push_back(endpoint + ": " + status.error().message +
                                "; repeat the command when it is back");
    }
    if (!finish.errors.empty()) return finish;
    if (!was_known)
        return fail(exit_input,
                    "no member expects a copy at " + report.copy.url + "; 'kvctl doctor' shows the URLs");
    return {
        exit_ok, "The members no longer expect a copy at " + report.copy.url + "; its objects stay\n", {}};
}

}  // namespace

Finish list_copies(const Globals& globals, const std::string& url) {
    const Result<std::shared_ptr<Store>> store = open_store(url, [] { return false; });
    const Result<std::vector<std::string>> folders = store ? cluster_folders(**store) : store.error();
    if (!folders) return fail(exit_input, folders.error().message);
    if (folders->empty()) return fail(exit_input, shown_url(url) + " has no copy of a cluster");
    const std::size_t query = url.starts_with("s3://") ? std::min(url.find('?'), url.size()) : url.size();
    Finish finish;
    Rows rows({{"URL", "url"}, {"FROM", "from"}, {"UNTIL", "until"}, {"FIRST REVISION", "firstRevision"}});
    for (const std::string& folder : *folders) {
        const Result<std::string> text =
            describe({*store, folder}, shown_url(url) + '/' + folder + url.substr(query), rows);
        if (!text) return fail(exit_input, text.error().message);
        finish.out += *text;
    }
    if (is_for_programs(globals.print.format)) finish.out = rows.printed(globals.print);
    return finish;
}

}  // namespace offsite

void add_offsite_commands(CLI::App& app, Command& chosen) {
    using namespace offsite;
    CLI::App& group = add_group(app, "offsite", "Keeps an encrypted copy in a directory or an S3 bucket",
                                "Example: kvctl offsite copy s3://backups/kvbus --recipient age1…");
    add_command(
        group, chosen,
        {"keygen", "Makes a key pair for a copy, and prints its public key",
         "Keep FILE away from the cluster and from the bucket. Without it nothing can be restored. A key "
         "from age-keygen does as well.\n\nExample: kvctl offsite keygen offsite.key"},
        add_key_file, generate_key);
    add_copy_command(group, chosen);
    add_command(
        group, chosen,
        {"list", "Shows the clusters and the times that a copy can restore",
         "It reads only the names of objects, and needs no key. 'kvctl snapshot verify URL' checks the "
         "contents.\n\nExample: kvctl offsite list s3://backups/kvbus"},
        add_url, list);
    add_command(group, chosen,
                {"forget", "Ends the warnings about a copy that is given up",
                 "Stop its uploaders first. No object is deleted.\n\nExample: kvctl offsite forget "
                 "s3://backups/kvbus"},
                add_url, forget);
}

}  // namespace kvbus::kvctl
