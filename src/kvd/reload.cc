#include "kvd/reload.h"

#include <filesystem>
#include <system_error>

#include <fmt/format.h>

#include "base/background.h"
#include "base/check.h"
#include "base/log.h"

namespace kvbus::kvd {

Reloader::Reloader(const CommandLine& line)
    : line_(line), in_force_(line.settings), written_(line.settings) {}

void Reloader::begin() {
    if (line_.config_path.empty())
        return log_warn("SIGHUP changes no setting: the member was started without --config");
    loads_again_ = is_loading_;
    if (is_loading_) return;
    try {
        run_in_background(
            [results = results_, without_file = line_.without_file, path = line_.config_path,
             in_force = in_force_] { (void)results->push(load(without_file, path, in_force)); });
        is_loading_ = true;
    } catch (const std::system_error& error) {
        log_error(std::string("the settings stay as they are: no thread can be started: ") + error.what());
    }
}

Result<Reloader::Loaded> Reloader::load(const GivenSettings& without_file, const std::string& path,
                                        GivenSettings in_force) {
    std::error_code unknown;
    if (std::filesystem::is_other(path, unknown))
        return Error{Code::io, path + " is a pipe, which can be read once only"};
    auto written = with_file(without_file, path);
    if (!written) return written.error();
    if (const auto next_start = check(*written); !next_start) return next_start.error();
    for (const SettingRow& flag : setting_table()) {
        if (!flag.changes_while_running && flag.text_in(in_force.flags) != flag.text_in(written->flags))
            continue;
        flag.visit([](auto& value, const auto& next) { value = next; }, in_force.flags, written->flags);
        in_force.origins.erase(flag.name);
        if (written->origins.contains(flag.name))
            in_force.origins[flag.name] = written->origins.at(flag.name);
    }
    auto config = check(in_force);
    if (!config) return config.error();
    return Loaded{std::move(*written), std::move(in_force), std::move(*config)};
}

std::optional<Config> Reloader::finish() {
    auto results = results_->take_all();
    if (results.empty()) return std::nullopt;
    KV_CHECK(is_loading_ && results.size() == 1, "one load runs at a time");
    is_loading_ = false;
    Result<Loaded>& loaded = results.front();
    if (loaded) {
        // The lines about the changes get the new format, and are written at any level.
        set_log_format(loaded->config.log_format);
        set_log_level(std::min(LogLevel::info, loaded->config.log_level));
        log_changes(*loaded);
        set_log_level(loaded->config.log_level);
        in_force_ = std::move(loaded->in_force);
        written_ = std::move(loaded->written);
    } else {
        log_error("the settings stay as they are: " + loaded.error().message);
    }
    if (loads_again_) begin();
    return loaded ? std::optional(std::move(loaded->config)) : std::nullopt;
}

void Reloader::log_changes(const Loaded& loaded) const {
    std::size_t changes = 0;
    for (const SettingRow& flag : setting_table()) {
        const std::string before = flag.text_in(in_force_.flags);
        const std::string written = flag.text_in(loaded.written.flags);
        if (before == written) continue;
        if (flag.changes_while_running) {
            ++changes;
            log_info(fmt::format("the setting {} is '{}' now, and was '{}'", flag.name, written, before));
        } else {
            log_warn(fmt::format("the setting {} stays '{}': it becomes '{}' with the next start", flag.name,
                                 before, written));
        }
    }
    log_info(fmt::format("{} was read again; settings that changed: {}", line_.config_path, changes));
}

std::vector<NodeSetting> Reloader::settings() const {
    std::vector<NodeSetting> all;
    for (const SettingRow& flag : setting_table()) {
        if (flag.is_api_setting() && !*in_force_.flags.serve_etcd) continue;
        const std::string value = flag.value_in(in_force_.flags);
        const std::string written = flag.value_in(written_.flags);
        const auto origin = in_force_.origins.find(flag.name);
        all.push_back({flag.name, value, origin == in_force_.origins.end() ? "default" : origin->second,
                       value == written ? "" : "'" + written + "' with the next start"});
    }
    return all;
}

}  // namespace kvbus::kvd
