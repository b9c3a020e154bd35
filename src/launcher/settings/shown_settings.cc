#include "launcher/settings/shown_settings.h"

#include <algorithm>
#include <optional>

namespace kvbus::launcher {
namespace {

// As NodeSetting::origin has it. An origin in the YAML file ends with the key, which the row shows already.
std::string shown_origin(const Setting& given) {
    if (given.origin.starts_with("--")) return flag_origin;
    return given.origin.substr(0, given.origin.rfind(": "));
}

class SettingsView {
  public:
    SettingsView(const EtcdSettings& settings, const Plan& plan, std::span<const NodeSetting> member,
                 std::uint64_t quota_bytes)
        : settings_(settings), plan_(plan), member_(member), quota_bytes_(quota_bytes) {}

    [[nodiscard]] NodeSetting row_of(std::string_view flag) const {
        const NodeSetting* const own = member_row(flag);
        NodeSetting row{std::string(flag), value_of(flag), "default", own != nullptr ? own->pending : ""};
        if (const auto given = settings_.by_flag.find(flag); given != settings_.by_flag.end()) {
            row.origin = shown_origin(given->second);
        } else if (own != nullptr && own->origin != flag_origin) {
            // The plan gives its own defaults the origin of a flag. Any other origin is the user's.
            row.origin = own->origin;
        } else if (flag == "history-age" && own != nullptr) {
            row.origin = "auto-compaction-retention";
        }
        return row;
    }

  private:
    [[nodiscard]] const NodeSetting* member_row(std::string_view name) const {
        const auto found = std::ranges::find(member_, name, &NodeSetting::name);
        return found == member_.end() ? nullptr : &*found;
    }

    [[nodiscard]] std::string given_or_default(std::string_view flag) const {
        return find_flag(flag).value().type == Type::boolean ? settings_.text(flag, "false")
                                                             : settings_.text(flag);
    }

    // Returns nothing unless the member's row of this name has another value than the flag means.
    [[nodiscard]] std::optional<std::string> translated_value(std::string_view flag) const {
        if (flag == "name") return plan_.name;
        if (flag == "data-dir") return data_dir_of(settings_);
        if (flag == "initial-advertise-peer-urls") return plan_.peer_url;
        if (flag == "advertise-client-urls") return plan_.member.flags.advertise_etcd.text();
        // The API checks a quota that is too small for the member.
        if (flag == "quota-backend-bytes" && member_row(flag)->value.empty())
            return std::to_string(quota_bytes_);
        if (flag == "listen-client-urls") return settings_.text(flag);
        if (flag == "log-format" && settings_.text("logger") == "zap") return settings_.text(flag, "json");
        for (const std::string_view rewritten : {"initial-cluster", "initial-cluster-token", "log-format"})
            if (flag == rewritten) return settings_.text(flag);
        return std::nullopt;
    }

    [[nodiscard]] std::string value_of(std::string_view flag) const {
        if (const std::optional<std::string> translated = translated_value(flag)) return *translated;
        // The member's value is the one within the limits of kvbus.
        const NodeSetting* const own = member_row(flag);
        const bool is_in_force = own != nullptr && (own->origin != "default" || !settings_.has(flag));
        return is_in_force && !own->value.empty() ? own->value : given_or_default(flag);
    }

    const EtcdSettings& settings_;
    const Plan& plan_;
    const std::span<const NodeSetting> member_;
    const std::uint64_t quota_bytes_;
};

}  // namespace

std::vector<NodeSetting> shown_settings(const EtcdSettings& settings, const Plan& plan,
                                        std::span<const NodeSetting> member, std::uint64_t quota_bytes) {
    const SettingsView view(settings, plan, member, quota_bytes);
    std::vector<NodeSetting> rows;
    for (const FlagGroup& group : flag_groups()) {
        for (const Flag& flag : group.flags) {
            if (group.effect == Effect::mapped) {
                rows.push_back(view.row_of(flag.name));
            } else if (const auto given = settings.by_flag.find(flag.name); given != settings.by_flag.end()) {
                // No value is in force, and that of a discovery flag may be a password.
                rows.push_back(
                    {std::string(flag.name), "", shown_origin(given->second) + ", without effect", ""});
            }
        }
    }
    return rows;
}

}  // namespace kvbus::launcher
