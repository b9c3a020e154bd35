#include "kvd/given_settings.h"

#include "base/log.h"
#include "base/nearest_name.h"
#include "kvd/keys.h"

namespace kvbus::kvd {
namespace {

Result<void> add_setting(GivenSettings& given, const SettingRow& flag, const FileSetting& setting) {
    if (!given.origins.emplace(flag.name, setting.place).second) return {};
    if (!setting.text) return setting.text.error();
    flag.parse_into(given.flags, *setting.text);
    return {};
}

void advertise_first(Flags& flags, const setting::Urls& advertised, const setting::Urls& listen) {
    for (const setting::Urls& urls : {advertised, listen, setting::Urls(std::string(default_etcd_url))})
        if (flags.advertise_etcd.empty()) flags.advertise_etcd = urls;
}

// Without --serve-etcd, the section is for a stand-alone kvetcd to check.
Result<void> add_etcd_section(GivenSettings& given, const Settings& section) {
    given.flags.has_etcd_section = true;
    const bool serves = *given.flags.serve_etcd;
    for (const auto& [key, setting] : section) {
        const SettingRow* flag = find_flag(key);
        // A line that was added at the end of the file has come into the section.
        if (flag != nullptr && !flag->is_api_setting())
            return Error{
                Code::invalid_argument,
                setting.place + ": '" + key + "' stands in the section [etcd]; move it above that line"};
        if (!serves || key == "kvbus-endpoints") continue;
        if (flag == nullptr)
            return Error{Code::invalid_argument,
                         setting.place + ": [etcd] has no key '" + key + "'" + suggestion(key, flag_names())};
        if (auto added = add_setting(given, *flag, setting); !added) return added;
    }
    if (!serves)
        advertise_first(given.flags, text_in(section, "advertise-client-urls"),
                        text_in(section, "listen-client-urls"));
    return {};
}

void complete_api(Flags& flags, const std::string& path) {
    flags.has_etcd_section = true;
    advertise_first(flags, flags.api.advertise_client_urls, flags.api.listen_client_urls);
    if (!flags.keys.empty() && flags.api.gateway_key.empty())
        flags.api.gateway_key = etcd::find_gateway_key(path);
}

Result<void> add_file(GivenSettings& given, const std::string& path) {
    const auto file = read_settings_file(path);
    if (!file) return file.error();
    if (file->node.empty() && !file->etcd) log_warn(path + " has no settings in it");
    for (const auto& [key, setting] : file->node) {
        const SettingRow* flag = find_flag(key);
        if (flag == nullptr)
            return Error{Code::invalid_argument, setting.place + ": unknown key '" + key +
                                                     "'; keys are the names of kvd's flags" +
                                                     suggestion(key, flag_names())};
        if (flag->is_api_setting())
            return Error{
                Code::invalid_argument,
                setting.place + ": '" + key + "' belongs in the section [etcd]; move it below that line"};
        if (auto added = add_setting(given, *flag, setting); !added) return added;
    }
    return file->etcd ? add_etcd_section(given, *file->etcd) : Result<void>{};
}

// An empty value suggests an unset variable in a script. The node would start alone, or in another directory.
Result<void> check_empty(const GivenSettings& given) {
    const std::pair<std::string, const char*> remedies[] = {
        {"data-dir", "leave it out for NAME.kvbus"},
        {"keys", "name this member's key file, or leave it out"},
        {"initial-cluster",
         given.flags.join.empty() ? "leave it out for a cluster of this member alone" : nullptr}};
    for (const auto& [name, remedy] : remedies) {
        if (remedy != nullptr && given.origins.contains(name) &&
            find_flag(name)->text_in(given.flags).empty())
            return located({Code::invalid_argument, "--" + name + ": is empty; " + remedy}, given.origins);
    }
    return {};
}

}  // namespace

Result<GivenSettings> with_file(GivenSettings given, const std::string& path) {
    if (const auto added = path.empty() ? Result<void>() : add_file(given, path); !added)
        return Error{added.error().code, "--config: " + added.error().message};
    if (const auto checked = check_empty(given); !checked) return checked.error();
    if (given.flags.keys.empty()) given.flags.keys = find_key_file(path);
    if (*given.flags.serve_etcd) complete_api(given.flags, path);
    return given;
}

Result<Config> check(const GivenSettings& given) {
    auto config = check(given.flags);
    if (!config) return located(config.error(), given.origins);
    return config;
}

}  // namespace kvbus::kvd
