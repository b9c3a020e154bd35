#include "kvctl/offsite/findings.h"

#include "base/clock.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl::offsite {
namespace {

void merge_copies(std::vector<wire::OffsiteCopy>& copies, const wire::NodeStatus& member) {
    for (const wire::OffsiteCopy& told : member.offsite_copies) {
        const auto known = std::ranges::find(copies, told.url, &wire::OffsiteCopy::url);
        if (known == copies.end()) {
            copies.push_back(told);
            continue;
        }
        // A known age is an upper bound. Any other is only the time for which the member has waited.
        const bool is_better = told.is_age_known ? !known->is_age_known || told.age < known->age
                                                 : !known->is_age_known && told.age > known->age;
        if (is_better) *known = told;
    }
}

}  // namespace

std::vector<wire::OffsiteCopy> copies_in(const Survey& survey) {
    std::vector<wire::OffsiteCopy> copies;
    for (const auto& [member, report] : survey)
        if (report) merge_copies(copies, report->status);
    return copies;
}

std::string age_text(const wire::OffsiteCopy& copy) {
    const std::string seconds = std::to_string(copy.age.count() / 1000) + " s";
    return "the off-site copy " + copy.url +
           (copy.is_age_known ? " has all writes up to " + seconds + " ago"
                              : " has not been complete for at least " + seconds);
}

std::vector<Finding> findings_of(const Survey& survey) {
    std::vector<Finding> findings;
    for (const wire::OffsiteCopy& copy : copies_in(survey)) {
        if (copy.uploader == 0) {
            findings.push_back(
                {"offsite", age_text(copy) + ", and no uploader runs",
                 "Start 'kvctl offsite copy' again, or give the copy up with 'kvctl offsite forget'"});
        } else if (copy.is_failing || copy.age > wire::offsite_age_max) {
            findings.push_back({"offsite", age_text(copy) + (copy.is_failing ? ", and its store fails" : ""),
                                "The log of 'kvctl offsite copy' says why"});
        }
    }
    return findings;
}

std::string retention_text(std::span<const wire::NodeStatus> members) {
    std::vector<wire::OffsiteCopy> copies;
    for (const wire::NodeStatus& member : members)
        merge_copies(copies, member);
    std::string text;
    for (const wire::OffsiteCopy& copy : copies) {
        text += "The off-site copy " + copy.url + " keeps the values until " +
                (copy.retention.count() == 0
                     ? "you delete its objects"
                     : utc_text(time_of_day() + copy.retention) +
                           ", if its uploader runs and may delete, and the bucket keeps no old versions") +
                '\n';
    }
    return text;
}

}  // namespace kvbus::kvctl::offsite
