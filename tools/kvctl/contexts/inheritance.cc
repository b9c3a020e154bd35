#include "kvctl/contexts/inheritance.h"

#include <cstdlib>
#include <map>

#include <unistd.h>

#include "kvctl/etcd_port/etcd_port.h"

namespace kvbus::kvctl {
namespace {

constexpr const char* token_variable = "KVBUS_TOKEN";

// Names the variable with the value that the parent has given to `name`, a line feed, and the value from
// before.
std::string record_of(const std::string& name) {
    return "KVBUS_INHERITED_" + name;
}

struct InheritedValue {
    std::string given, before;
};

std::optional<InheritedValue> inherited_value(const std::string& name) {
    const std::string record = environment_variable(record_of(name));
    const auto end = record.find('\n');
    if (end == record.npos) return std::nullopt;
    return InheritedValue{record.substr(0, end), record.substr(end + 1)};
}

std::map<std::string, std::string> variables_of(const Selection& selection) {
    std::map<std::string, std::string> variables{
        {"KVCTL_ENDPOINTS", selection.endpoint_list()},
        {"KVCTL_KEYS", absolute_path(selection.keys)},
        {"KVCTL_CONTEXT", ""},
        {token_variable, selection.is_at_etcd_port() ? selection.token : ""}};
    if (selection.user.empty() || selection.is_at_etcd_port())
        variables.insert({{"KVCTL_USER", ""}, {"KVCTL_PASSWORD", ""}});
    if (!selection.is_at_etcd_port()) {
        // The variable stays set, and its record shows whether the command changes it.
        variables["ETCDCTL_ENDPOINTS"] = environment_variable("ETCDCTL_ENDPOINTS");
        return variables;
    }
    const grpc::TlsFiles& tls = selection.etcd_port->files();
    variables[login_variable] = selection.etcd_port->share_login(selection.token);
    variables[server_name_variable] = tls.server_name;
    const std::map<std::string, std::string> settings{
        {"ENDPOINTS", selection.endpoint_list()},
        {"CACERT", absolute_path(tls.ca)},
        {"CERT", absolute_path(tls.certificate)},
        {"KEY", absolute_path(tls.key)},
        {"INSECURE_SKIP_TLS_VERIFY", tls.skips_verification ? "true" : ""}};
    // etcdctl refuses a flag beside its variable, so only the variables that are set get new values.
    for (const auto& [name, value] : settings) {
        variables["ETCDCTL_" + name] = environment_variable("ETCDCTL_" + name).empty() ? "" : value;
        variables["KVBUS_CLIENT_" + name] = value;
    }
    const bool is_same_user = selection.uses_etcdctl_variables &&
                              (environment_variable("ETCDCTL_USER") + ":").starts_with(selection.user + ":");
    if (!is_same_user) variables.insert({{"ETCDCTL_USER", ""}, {"ETCDCTL_PASSWORD", ""}});
    return variables;
}

std::map<std::string, InheritedValue> inherited_values() {
    const std::string prefix = record_of("");
    std::map<std::string, InheritedValue> values;
    for (char** entry = environ; *entry != nullptr; ++entry) {
        const std::string_view text = *entry;
        if (!text.starts_with(prefix)) continue;
        const std::string name(text.substr(prefix.size(), text.find('=') - prefix.size()));
        if (const auto value = inherited_value(name)) values[name] = *value;
    }
    return values;
}

}  // namespace

Environment with_selection(Environment environment, const Selection& selection) {
    for (const auto& [name, value] : variables_of(selection)) {
        const std::optional<InheritedValue> inherited = inherited_value(name);
        environment.push_back(std::string(name).append(value.empty() ? "" : "=").append(value));
        environment.push_back(record_of(name)
                                  .append("=" + value + "\n")
                                  .append(inherited ? inherited->before : environment_variable(name)));
    }
    return environment;
}

std::string settle_inherited_selection(bool flags_name_cluster) {
    if (!is_selection_inherited()) return "";
    const std::map<std::string, InheritedValue> values = inherited_values();
    const auto is_changed = [&](const std::string& name) {
        return values.contains(name) && values.at(name).given != environment_variable(name);
    };
    const bool names_cluster = flags_name_cluster || is_changed("KVCTL_ENDPOINTS") ||
                               is_changed("KVCTL_KEYS") || is_changed("KVCTL_CONTEXT") ||
                               is_changed("ETCDCTL_ENDPOINTS");
    if (!names_cluster) return environment_variable(token_variable);
    for (const auto& [name, value] : values) {
        unsetenv(record_of(name).c_str());
        if (is_changed(name)) continue;
        unsetenv(name.c_str());
        if (!value.before.empty()) setenv(name.c_str(), value.before.c_str(), 1);
    }
    return "";
}

std::string etcdctl_variable(const std::string& name) {
    const std::string value = environment_variable("ETCDCTL_" + name);
    return value.empty() ? environment_variable("KVBUS_CLIENT_" + name) : value;
}

bool is_selection_inherited() {
    return inherited_value("KVCTL_ENDPOINTS").has_value();
}

}  // namespace kvbus::kvctl
