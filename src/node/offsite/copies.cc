#include "node/offsite/copies.h"

#include <algorithm>
#include <sstream>

namespace kvbus::node {

// Each line has the retention in milliseconds, a blank, and the URL.
OffsiteCopies::OffsiteCopies(Disk& disk, std::string_view stored, Instant now) : disk_(disk) {
    std::istringstream lines{std::string(stored)};
    std::string url;
    for (std::int64_t retention = 0; copies_.size() < wire::offsite_copies_max && lines >> retention &&
                                     std::getline(lines.ignore(), url);)
        copies_.push_back({{.url = url.substr(0, wire::offsite_url_bytes_max),
                            .retention = std::chrono::milliseconds{std::max<std::int64_t>(retention, 0)}},
                           now});
}

std::string OffsiteCopies::stored_text() const {
    std::string text;
    for (const Copy& copy : copies_)
        text += std::to_string(copy.known.retention.count()) + ' ' + copy.known.url + '\n';
    return text;
}

Result<void> OffsiteCopies::note(Instant now, const wire::OffsiteReport& report) {
    constexpr std::chrono::milliseconds longest = std::chrono::years{10};  // Longer times could overflow.
    const wire::OffsiteCopy& told = report.copy;
    const std::string before = stored_text();
    auto copy = std::ranges::find(copies_, told.url, [](const Copy& each) { return each.known.url; });
    if (report.forgets) {
        if (copy != copies_.end()) copies_.erase(copy);
    } else {
        if (copy == copies_.end() && copies_.size() == wire::offsite_copies_max)
            return Error{Code::too_large,
                         "the cluster has " + std::to_string(copies_.size()) +
                             " off-site copies already; 'kvctl offsite forget' gives one up"};
        if (copy == copies_.end()) copy = copies_.insert(copy, {{.url = told.url}, now});
        wire::OffsiteCopy& known = copy->known;
        if (told.is_age_known) {
            const Instant until = now - std::min(told.age, longest);
            copy->complete_until = known.is_age_known ? std::max(copy->complete_until, until) : until;
            known.is_age_known = true;
        }
        const bool takes_over = now >= copy->uploader_expiry || (known.is_failing && !told.is_failing);
        if (told.uploader == known.uploader || takes_over) {
            known.uploader = told.uploader;
            known.retention = told.retention;
            known.is_failing = told.is_failing;
            copy->uploader_expiry = now + std::min(report.timeout, longest);
        }
    }
    if (const std::string after = stored_text(); after != before) disk_.mark_offsite_copies(after);
    return {};
}

void OffsiteCopies::add_figures(Instant now, wire::NodeStatus& status) const {
    for (const Copy& copy : copies_) {
        wire::OffsiteCopy& shown = status.offsite_copies.emplace_back(copy.known);
        shown.age = std::chrono::ceil<std::chrono::milliseconds>(now - copy.complete_until);
        if (now >= copy.uploader_expiry) shown.uploader = 0;
        status.offsite_age_ms =
            std::max(status.offsite_age_ms, static_cast<std::uint64_t>(shown.age.count()));
    }
}

}  // namespace kvbus::node
