#include "kvctl/contexts/selection.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <span>

#include "base/text.h"
#include "client/key_files.h"
#include "client/links/etcd_endpoints.h"
#include "config/setting_values.h"
#include "kvctl/auth/credentials.h"
#include "kvctl/contexts/inheritance.h"
#include "kvctl/etcd_port/etcd_port.h"
#include "kvctl/output.h"
#include "kvctl/text_forms.h"
#include "wire/socket_directory.h"

namespace kvbus::kvctl {
namespace {

constexpr const char *local_native_address = "127.0.0.1:4370", *local_etcd_address = "127.0.0.1:2379";

std::vector<std::string> split_endpoints(const std::string& list) {
    std::vector<std::string> endpoints;
    for (const std::string_view endpoint : list_items(list))
        if (!endpoint.empty()) endpoints.emplace_back(endpoint);
    return endpoints;
}

std::string without_scheme(const std::string& url) {
    const auto scheme_end = url.find("://");
    return scheme_end == url.npos ? url : url.substr(scheme_end + 3);
}

bool are_all_among(const std::vector<std::string>& endpoints, const std::vector<std::string>& known) {
    return std::ranges::all_of(endpoints, [&](const std::string& each) {
        return std::ranges::count(known, without_scheme(each), without_scheme) > 0;
    });
}

wire::KeyFile key_file_or_none(const std::string& path) {
    const Result<wire::KeyFile> file = client::read_key_file(path);
    return file ? *file : wire::KeyFile{};
}

// A key file works in one cluster only, at whatever address.
bool leads_to(const Selection& selection, const Context& context) {
    const wire::KeyFile own = key_file_or_none(context.keys), used = key_file_or_none(selection.keys);
    if (!own.server_key.empty() && !used.server_key.empty() &&
        (own.server_key == used.server_key || own.next_server_key == used.server_key ||
         own.server_key == used.next_server_key))
        return true;
    return are_all_among(selection.endpoints,
                         context.endpoints.empty() ? own.endpoints : split_endpoints(context.endpoints));
}

bool is_true_in_go(const std::string& text) {
    return text == "1" || text == "t" || text == "T" || text == "true" || text == "True" || text == "TRUE";
}

// For switches that are on by default. A misspelt value counts as the safer one.
bool is_switched_off(const std::string& variable) {
    const std::string value = etcdctl_variable(variable);
    return !value.empty() && !is_true_in_go(value);
}

Context etcdctl_variables() {
    const auto value = etcdctl_variable;
    return {value("ENDPOINTS"),
            "",
            value("USER"),
            value("CACERT"),
            value("CERT"),
            value("KEY"),
            is_true_in_go(value("INSECURE_SKIP_TLS_VERIFY"))};
}

Context overlaid(Context base, const Context& over) {
    for (const auto field : {&Context::endpoints, &Context::keys, &Context::user, &Context::cacert,
                             &Context::cert, &Context::key})
        if (!(over.*field).empty()) base.*field = over.*field;
    base.skips_verification = base.skips_verification || over.skips_verification;
    return base;
}

void warn_of_ignored(const std::string& setting, const Selection& selection, const std::string& remedy) {
    write_warning(setting + " is ignored, and the command goes to " + cluster_name(selection) + "; " +
                  remedy);
}

class Selector {
  public:
    Selector(const SelectionFlags& flags, const Selection* shell) : flags_(flags), shell_(shell) {}

    Result<Selection> select() {
        take_defaults();
        if (const Result<void> taken = take_context(); !taken) return taken.error();
        settings_ = overlaid(settings_, flags_.given);
        if (const Result<void> chosen = choose_endpoints(); !chosen) return chosen.error();
        if (const Result<void> chosen = choose_credentials(); !chosen) return chosen.error();
        if (flags_.reads_contexts) warn_of_contradictions();
        return result_;
    }

  private:
    [[nodiscard]] bool flags_name_address() const {
        return flags_.has_endpoints || !flags_.given.keys.empty() || !flags_.discovery.domain.empty();
    }
    [[nodiscard]] bool flags_name_cluster() const { return flags_name_address() || !flags_.context.empty(); }
    [[nodiscard]] bool wants_tls() const { return flags_.wants_tls || settings_.has_tls(); }
    [[nodiscard]] bool variables_want_tls() const {
        return !context_ && (etcdctl_.has_tls() || is_switched_off("INSECURE_TRANSPORT"));
    }

    void take_defaults() {
        if (shell_ == nullptr) {
            result_.token = settle_inherited_selection(flags_name_cluster());
            settings_ = {environment_variable("KVCTL_ENDPOINTS"), environment_variable("KVCTL_KEYS"),
                         environment_variable("KVCTL_USER")};
            server_name_ = environment_variable(server_name_variable);
        } else {
            const grpc::TlsFiles tls = shell_->etcd_port ? shell_->etcd_port->files() : grpc::TlsFiles{};
            settings_ = {shell_->endpoint_list(), shell_->keys, shell_->user,          tls.ca,
                         tls.certificate,         tls.key,      tls.skips_verification};
            if (!flags_name_cluster()) {
                result_.context = shell_->context;
                result_.token = shell_->token;
                server_name_ = tls.server_name;
                result_.ignores_etcdctl_endpoints = shell_->ignores_etcdctl_endpoints;
            }
        }
        etcdctl_ = etcdctl_variables();
    }

    // --context overrides the variables and the shell, but not the flags beside it. Any other context applies
    // only if nothing else names a cluster.
    Result<void> take_context() {
        const bool is_named = flags_name_address() || !settings_.endpoints.empty() || !settings_.keys.empty();
        if (!flags_.reads_contexts || (is_named && flags_.context.empty())) return {};
        const Result<Contexts> contexts = read_contexts();
        if (!contexts) return contexts.error();
        for (const std::string& name :
             {contexts->current, environment_variable("KVCTL_CONTEXT"), flags_.context})
            if (!name.empty()) result_.context = name;
        if (result_.context.empty()) return {};
        const Result<Context> found = contexts->find(result_.context);
        if (!found) return found.error();
        context_ = *found;
        settings_ = overlaid(*found, {"", "", is_named ? "" : settings_.user});
        return {};
    }

    Result<void> choose_endpoints() {
        result_.keys = settings_.keys;
        if (!flags_.discovery.domain.empty()) return discover_endpoints();
        if (flags_.has_endpoints || !settings_.endpoints.empty()) {
            use_endpoints(flags_.has_endpoints ? flags_.given.endpoints : settings_.endpoints,
                          wants_tls() ? "https://" : "");
            if (!result_.is_at_etcd_port()) choose_keys(result_, /*are_endpoints_named=*/true);
            return {};
        }
        use_endpoints(local_native_address, "tcp://");
        if (!wants_tls() || !settings_.keys.empty()) choose_keys(result_, /*are_endpoints_named=*/false);
        if (!result_.keys.empty()) return {};
        // Releases before 0.22 ignore etcdctl's variables, so a node at the default address keeps its
        // commands.
        const bool has_domain = !etcdctl_variable("DISCOVERY_SRV").empty();
        const bool has_variables = !etcdctl_.endpoints.empty() || variables_want_tls() || has_domain;
        if (!wants_tls() && (!has_variables || may_listen(local_native_address, flags_.dial_timeout)))
            return {};
        if (has_domain) return discover_endpoints();
        use_endpoints(etcdctl_.endpoints.empty() ? local_etcd_address : etcdctl_.endpoints,
                      wants_tls() || variables_want_tls() ? "https://" : "http://");
        return {};
    }

    Result<void> discover_endpoints() {
        Discovery discovery = flags_.discovery;
        if (discovery.domain.empty()) discovery.domain = etcdctl_variable("DISCOVERY_SRV");
        if (discovery.service.empty()) discovery.service = etcdctl_variable("DISCOVERY_SRV_NAME");
        discovery.needs_tls = discovery.needs_tls || is_switched_off("INSECURE_DISCOVERY");
        Result<std::vector<std::string>> urls = discover_urls(discovery);
        if (!urls) return urls.error();
        result_.endpoints = std::move(*urls);
        server_name_ = discovery.needs_tls ? discovery.domain : "";
        return {};
    }

    // A probe would cost a native endpoint a connection, so something must point to etcd's API.
    [[nodiscard]] bool may_be_client_port(const std::string& address) const {
        if (address.ends_with("2379")) return true;
        if (address.ends_with(":4370") || !settings_.keys.empty()) return false;
        return variables_want_tls() || !etcdctl_.user.empty() || !settings_.user.empty();
    }

    // `scheme` is for HOST:PORT. Without one, a client URL in the list decides, or else a port that may be
    // etcd's is asked what it speaks.
    void use_endpoints(const std::string& list, std::string scheme) {
        result_.endpoints = split_endpoints(list);
        for (std::string& each : result_.endpoints) {
            for (char& letter : std::span(each).first(each.size() - without_scheme(each).size()))
                letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
            // etcdctl takes unix:PATH too, and uses TLS on a socket whenever it has settings for that.
            if ((each.starts_with("unix:") || each.starts_with("unixs:")) && each == without_scheme(each))
                each.insert(each.find(':') + 1, "//");
            if (each.starts_with("unix://") && (wants_tls() || variables_want_tls()))
                each.insert(each.find(':'), "s");
            if (scheme.empty() && each.starts_with("https://")) scheme = "https://";
            if (scheme.empty() && each.starts_with("http://"))
                scheme = variables_want_tls() ? "https://" : "http://";
        }
        for (const std::string& each : result_.endpoints) {
            if (!scheme.empty() || each != without_scheme(each) || !may_be_client_port(each)) continue;
            scheme = scheme_at(each, flags_.dial_timeout).value_or("");
            if (scheme == "http://" && variables_want_tls()) scheme = "https://";
        }
        for (std::string& each : result_.endpoints)
            if (each == without_scheme(each)) each.insert(0, scheme.empty() ? "tcp://" : scheme);
    }

    // As in etcdctl, a URL's scheme wins over the files for TLS.
    [[nodiscard]] Result<void> check_plain_urls(bool uses_variables) const {
        const auto plain = std::ranges::find_if(
            result_.endpoints, [](const std::string& url) { return url.starts_with("http://"); });
        if (plain == result_.endpoints.end()) return {};
        if (flags_.wants_tls || (uses_variables && is_switched_off("INSECURE_TRANSPORT")))
            return Error{
                Code::invalid_argument,
                std::string(flags_.wants_tls ? "--insecure-transport" : "ETCDCTL_INSECURE_TRANSPORT") +
                    "=false asks for TLS, which " + printable(*plain) +
                    " lacks; use https://, or drop that setting"};
        if (!(flags_.given.cacert + flags_.given.cert).empty())
            write_warning(printable(*plain) +
                          " has no TLS, so --cacert and --cert do not protect it; use https://");
        return {};
    }

    Result<void> choose_credentials() {
        const auto refusal = [](const std::string& why) { return Error{Code::invalid_argument, why}; };
        const auto urls =
            static_cast<std::size_t>(std::ranges::count_if(result_.endpoints, client::is_etcd_endpoint));
        if (urls > 0 && urls < result_.endpoints.size())
            return refusal("the endpoints mix client URLs and native ones: " + result_.endpoint_list() +
                           "; give one kind");
        result_.user = settings_.user;
        if (urls == 0 && !result_.is_at_socket()) {
            if (!flags_.given.has_tls() && !flags_.wants_tls) return {};
            return refusal(cluster_name(result_) +
                           " is a native endpoint, which has no TLS; name a key file with --keys, or a "
                           "client URL with --endpoints https://HOST:2379");
        }
        if (urls > 0 && !flags_.given.keys.empty())
            return refusal("--keys is not for the client URL " + result_.endpoints.front() +
                           "; use --cert and --key or --user, or a native endpoint");
        // A context is complete, so that another cluster's password is not sent to it.
        const bool uses_variables = !context_ && (shell_ == nullptr || flags_name_address());
        if (const Result<void> checked = check_plain_urls(uses_variables); !checked) return checked;
        if (uses_variables) settings_ = overlaid(etcdctl_, settings_);
        if (settings_.cert.empty() != settings_.key.empty() && (urls > 0 || flags_.given.has_tls()))
            return refusal("--cert and --key go together, as do their variables; give both");
        const grpc::TlsFiles files{settings_.cacert, settings_.cert, settings_.key,
                                   settings_.skips_verification && !flags_.wants_verification, server_name_};
        const bool is_as_in_shell =
            shell_ != nullptr && shell_->etcd_port && shell_->etcd_port->files() == files;
        result_.etcd_port = is_as_in_shell ? shell_->etcd_port : std::make_shared<EtcdPort>(files);
        if (urls == 0) return {};
        if (shell_ == nullptr && !result_.token.empty())
            result_.etcd_port->adopt_login(result_.token, environment_variable(login_variable));
        result_.keys.clear();
        result_.user = settings_.user;
        result_.uses_etcdctl_variables = uses_variables;
        return {};
    }

    void warn_of_contradictions() {
        if (context_ && flags_name_address() && !leads_to(result_, *context_)) {
            const std::string name = printable(std::exchange(result_.context, ""));
            warn_of_ignored("the cluster of context " + name, result_,
                            "give either --context, or --endpoints and --keys");
        }
        if (flags_name_cluster() || shell_ != nullptr || is_selection_inherited()) return;
        if (result_.is_at_etcd_port() && !environment_variable("KVCTL_KEYS").empty())
            warn_of_ignored("KVCTL_KEYS", result_, "unset it, or KVCTL_ENDPOINTS");
        if (!context_ && !environment_variable("KVCTL_CONTEXT").empty())
            warn_of_ignored("KVCTL_CONTEXT", result_, "unset it, or KVCTL_ENDPOINTS and KVCTL_KEYS");
        result_.ignores_etcdctl_endpoints =
            !etcdctl_.endpoints.empty() &&
            !are_all_among(result_.endpoints, split_endpoints(etcdctl_.endpoints));
    }

    const SelectionFlags& flags_;
    const Selection* shell_;
    Context settings_, etcdctl_;
    std::optional<Context> context_;
    std::string server_name_;  // See grpc::TlsFiles.
    Selection result_;
};

}  // namespace

bool Selection::is_at_etcd_port() const {
    return !endpoints.empty() && client::is_etcd_endpoint(endpoints.front());
}

bool Selection::is_at_socket() const {
    return !endpoints.empty() && endpoints.front().starts_with(wire::ipc_scheme);
}

std::string Selection::endpoint_list() const {
    return joined_by(endpoints, ",");
}

Result<Selection> select_cluster(const SelectionFlags& flags, const Selection* shell) {
    return Selector(flags, shell).select();
}

void warn_of_etcdctl_endpoints(const Selection& selection, Client& client) {
    if (!selection.ignores_etcdctl_endpoints) return;
    client.members_async([selection, named = split_endpoints(etcdctl_variables().endpoints)](
                             const Result<MemberList>& list) {
        if (!list) return;
        for (const Member& member : list->members)
            for (const std::string& url : split_endpoints(member.etcd_urls))
                if (are_all_among({url}, named)) return;
        warn_of_ignored("ETCDCTL_ENDPOINTS", selection, "unset it, or choose with --endpoints or --context");
    });
}

std::string cluster_name(const Selection& selection) {
    if (!selection.context.empty()) return printable(selection.context);
    if (selection.endpoints.empty()) return "kvctl";
    const std::size_t others = selection.endpoints.size() - 1;
    return selection.endpoints.front() + (others > 0 ? "+" + std::to_string(others) : "");
}

std::string cluster_name(const Selection& selection, ClusterId reached) {
    return cluster_name(selection) + " (cluster " + hex_number(reached.value) + ")";
}

std::string environment_variable(const std::string& name) {
    const char* value = std::getenv(name.c_str());
    return value == nullptr ? "" : value;
}

std::string absolute_path(const std::string& path) {
    std::error_code ignored;
    return path.empty() ? path : std::filesystem::absolute(path, ignored).lexically_normal().native();
}

}  // namespace kvbus::kvctl
