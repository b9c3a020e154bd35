#include "kvctl/offsite/s3/settings.h"

#include <algorithm>
#include <filesystem>
#include <initializer_list>

#include "base/text.h"
#include "kvctl/input.h"
#include "kvctl/offsite/saved_lines.h"

namespace kvbus::kvctl::offsite {
namespace {

std::string first_given(std::initializer_list<std::string> values) {
    const auto* given = std::ranges::find_if(values, [](const std::string& value) { return !value.empty(); });
    return given != values.end() ? *given : "";
}

std::string_view without_quotes(std::string_view text) {
    const bool is_quoted =
        text.size() >= 2 && text.front() == text.back() && (text[0] == '"' || text[0] == '\'');
    return is_quoted ? text.substr(1, text.size() - 2) : text;
}

// Drops the returned text and the separator from `text`.
std::string take_until(std::string_view& text, char separator) {
    const std::string_view taken = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(taken.size() + 1, text.size()));
    return std::string(taken);
}

Result<Profile> options_of(std::string_view query) {
    Profile options{{"endpoint", ""}, {"region", ""}, {"profile", ""}, {"path-style", ""}};
    while (!query.empty()) {
        const auto option = options.find(take_until(query, '='));
        if (option == options.end())
            return invalid_input("after the ?, a URL takes only endpoint, region, profile and path-style");
        option->second = take_until(query, '&');
    }
    const std::string& style = options["path-style"];
    if (!style.empty() && style != "true" && style != "false")
        return invalid_input("path-style is true or false");
    return options;
}

// The file of credentials overrides the other one.
Result<Profile> read_profile(const std::string& chosen, const Variables& variable) {
    Profile merged;
    for (const auto& [override_name, usual] : {std::pair("AWS_SHARED_CREDENTIALS_FILE", "/.aws/credentials"),
                                               {"AWS_CONFIG_FILE", "/.aws/config"}}) {
        const std::string path = first_given({variable(override_name), variable("HOME") + usual});
        if (std::error_code unknown; !std::filesystem::exists(path, unknown)) continue;
        const Result<std::string> saved = read_small_file(path);
        if (!saved) return saved.error();
        Result<Profile> profile = parse_profile(*saved, first_given({chosen, "default"}));
        if (!profile) return invalid_input(path + ": " + profile.error().message);
        merged.merge(*profile);
        if (const auto services = merged.find("services"); services != merged.end())
            merged.merge(*parse_profile(*saved, "services " + services->second));
    }
    if (merged.empty() && !chosen.empty())
        return invalid_input("neither ~/.aws/config nor ~/.aws/credentials has the profile " + chosen);
    return merged;
}

Result<std::string> origin_of(std::string endpoint) {
    if (endpoint.find("://") == std::string::npos) endpoint.insert(0, "https://");
    if (endpoint.ends_with('/')) endpoint.pop_back();
    const bool has_tls = endpoint.starts_with("https://");
    if (!(has_tls || endpoint.starts_with("http://")) ||
        endpoint.find_first_of("/@?", endpoint.find("://") + 3) != std::string::npos)
        return invalid_input("an endpoint must be https://HOST[:PORT], without a path or a user");
    // A proxy may drop the default port from the host's name, which is signed.
    if (endpoint.ends_with(has_tls ? ":443" : ":80")) endpoint.erase(endpoint.rfind(':'));
    return endpoint;
}

Result<void> find_credentials(BucketSettings& settings, Profile& profile, const Variables& variable) {
    Credentials& credentials = settings.credentials;
    WebIdentity& web = settings.web_identity;
    credentials = {variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
                   variable("AWS_SESSION_TOKEN")};
    if (credentials.key_id.empty()) {
        web.token_file =
            first_given({variable("AWS_WEB_IDENTITY_TOKEN_FILE"), profile["web_identity_token_file"]});
        web.role = first_given({variable("AWS_ROLE_ARN"), profile["role_arn"]});
        web.session_name =
            first_given({variable("AWS_ROLE_SESSION_NAME"), profile["role_session_name"], "kvctl"});
        if (!web.token_file.empty())
            return web.role.empty() ? invalid_input("a web identity token needs AWS_ROLE_ARN")
                                    : Result<void>{};
        if (!profile["role_arn"].empty())
            return invalid_input(
                "the profile assumes a role without a web identity token, which kvctl cannot do");
        credentials = {profile["aws_access_key_id"], profile["aws_secret_access_key"],
                       profile["aws_session_token"]};
    }
    if (credentials.key_id.empty() || credentials.secret.empty())
        return invalid_input(
            "there are no credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, put them into "
            "~/.aws/credentials, or set AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN");
    return {};
}

}  // namespace

Result<std::string> read_small_file(const std::string& path) {
    Result<std::ifstream> in = open_input(path);
    if (!in) return invalid_input(in.error().message);
    std::string bytes(saved_bytes_max + 1, '\0');
    bytes.resize(static_cast<std::size_t>(in->read(bytes.data(), std::ssize(bytes)).gcount()));
    if (const auto reason = read_error(*in)) return invalid_input(path + " cannot be read: " + *reason);
    if (bytes.size() > saved_bytes_max) return invalid_input(path + " has more than 1 MiB");
    return bytes;
}

Result<Profile> parse_profile(std::string_view saved, std::string_view name) {
    const Result<std::vector<SavedLine>> lines = saved_lines(saved);
    if (!lines) return lines.error();
    Profile profile;
    bool is_wanted = false;
    std::string parent;  // The last setting without a value, and a dot.
    for (const SavedLine& line : *lines) {
        const std::string_view text = line.text;
        if (text.starts_with('[') && text.ends_with(']')) {
            std::string_view section = without_blanks(text.substr(1, text.size() - 2));
            if (section.starts_with("profile ")) section = without_blanks(section.substr(section.find(' ')));
            is_wanted = without_quotes(section) == name;
            parent.clear();
        } else if (const std::size_t equals = text.find_first_of("=:"); equals == std::string_view::npos) {
            return invalid_input("line " + std::to_string(line.number) +
                                 " is neither [PROFILE] nor NAME = VALUE");
        } else if (is_wanted) {
            const std::string key = lower_case(without_blanks(text.substr(0, equals)));
            const std::string_view value = without_quotes(without_blanks(text.substr(equals + 1)));
            if (!line.is_indented || value.empty()) parent = value.empty() ? key + '.' : "";
            if (!value.empty()) profile[parent + key] = value;
        }
    }
    return profile;
}

Result<BucketSettings> bucket_settings(std::string_view url, const Variables& variable) {
    url.remove_prefix(std::string_view("s3://").size());
    const std::string location = take_until(url, '?');
    std::string_view prefix = location;
    const std::string bucket = take_until(prefix, '/');
    if (bucket.empty() || percent_encoded(bucket) != bucket)
        return invalid_input("a bucket's URL is s3://BUCKET/FOLDER, without a host or credentials");
    Result<Profile> given = options_of(url);
    if (!given) return given.error();
    Profile& options = *given;
    Result<Profile> read = read_profile(first_given({options["profile"], variable("AWS_PROFILE")}), variable);
    if (!read) return read.error();
    Profile& profile = *read;

    BucketSettings settings;
    while (!prefix.empty())
        if (const std::string folder = take_until(prefix, '/'); !folder.empty())
            settings.prefix += folder + '/';
    settings.region = first_given({options["region"], variable("AWS_REGION"), variable("AWS_DEFAULT_REGION"),
                                   profile["region"], "us-east-1"});
    settings.ca_file = first_given({variable("AWS_CA_BUNDLE"), profile["ca_bundle"]});
    const std::string domain =
        settings.region + (settings.region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
    const auto endpoint_for = [&](const std::string& service) {
        return first_given({variable(("AWS_ENDPOINT_URL_" + upper_case(service)).c_str()),
                            variable("AWS_ENDPOINT_URL"), profile[service + ".endpoint_url"],
                            profile["endpoint_url"]});
    };
    const std::string own_endpoint = first_given({options["endpoint"], endpoint_for("s3")});
    const Result<std::string> origin = origin_of(first_given({own_endpoint, "s3." + domain}));
    const Result<std::string> token_service = origin_of(first_given({endpoint_for("sts"), "sts." + domain}));
    if (!origin || !token_service) return (origin ? token_service : origin).error();
    settings.origin = *origin;
    settings.web_identity.endpoint = *token_service;
    // Few private servers have a name for each bucket, and no certificate covers one with dots.
    bool is_path_style = !own_endpoint.empty() || bucket.find('.') != std::string::npos;
    if (const std::string& style = profile["s3.addressing_style"]; style == "path" || style == "virtual")
        is_path_style = style == "path";
    if (const std::string& style = options["path-style"]; !style.empty()) is_path_style = style == "true";
    if (is_path_style) {
        settings.path = '/' + bucket;
    } else {
        settings.origin.insert(origin->find("://") + 3, bucket + '.');
    }
    // A profile that the URL names also overrides the credentials in variables.
    const Variables unset = [](const char*) { return std::string(); };
    if (const Result<void> found =
            find_credentials(settings, profile, options["profile"].empty() ? variable : unset);
        !found)
        return found.error();
    return settings;
}

}  // namespace kvbus::kvctl::offsite
