#include "kvctl/contexts/contexts.h"

#include <cerrno>
#include <cstring>
#include <filesystem>

#include <fcntl.h>
#include <nlohmann/json.hpp>
#include <sys/file.h>
#include <unistd.h>

#include "base/invalid_input.h"
#include "base/saved_text.h"
#include "base/write_and_sync.h"
#include "kvctl/auth/credentials.h"
#include "kvctl/input.h"
#include "kvctl/text/json_outline.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

constexpr const char* skips_verification_field = "insecure-skip-tls-verify";

std::filesystem::path contexts_path() {
    const std::string key = own_key_path();
    return key.empty() ? "" : std::filesystem::path(key).replace_filename("contexts.json");
}

Result<Context> context_in(const std::string& name, const nlohmann::json& object) {
    Context context;
    const std::map<std::string, std::string*> fields{
        {"endpoints", &context.endpoints}, {"keys", &context.keys}, {"user", &context.user},
        {"cacert", &context.cacert},       {"cert", &context.cert}, {"key", &context.key}};
    const auto bad = [&](const std::string& why) {
        return invalid_input("context " + go_quoted(name) + why);
    };
    if (!object.is_object()) return bad(" must be an object");
    for (const auto& [field, value] : object.items()) {
        if (field == skips_verification_field) {
            if (!value.is_boolean()) return bad(": " + field + " must be true or false");
            context.skips_verification = value.get<bool>();
            continue;
        }
        const auto known = fields.find(field);
        if (known == fields.end())
            return bad(" takes endpoints, keys, user, cacert, cert and key, and not " + go_quoted(field));
        if (!value.is_string())
            return bad(": " + field + " must be one string" + (field == "endpoints" ? ", with commas" : ""));
        *known->second = value.get<std::string>();
    }
    if (context.endpoints.empty() && context.keys.empty()) return bad(" has neither endpoints nor keys");
    return context;
}

// The library would silently take the last of two equal names.
Result<nlohmann::json> json_without_repeats(const std::string& text) {
    try {
        nlohmann::json parsed = nlohmann::json::parse(text, nullptr, true, true);
        if (const auto repeated = outline_of(text).repeated)
            return invalid_input(go_quoted(*repeated) + " stands twice");
        return parsed;
    } catch (const nlohmann::json::exception& error) {
        const std::string_view why = error.what();
        return invalid_input(printable(why.substr(why.find(' ') + 1)));
    }
}

}  // namespace

Result<Context> Contexts::find(const std::string& name) const {
    if (const auto found = named.find(name); found != named.end()) return found->second;
    std::string names;
    for (const auto& [known, context] : named)
        names += (names.empty() ? "; there are " : ", ") + printable(known);
    return invalid_input("there is no context " + go_quoted(name) +
                         (names.empty() ? "; 'kvctl context add' makes one" : names));
}

Result<Contexts> parse_contexts(std::string_view bytes) {
    const Result<std::string> text = decode_saved_text(bytes);
    if (!text) return text.error();
    if (text->find('\0') != std::string::npos) return invalid_input("it has a zero byte, so it is no text");
    const Result<nlohmann::json> file = json_without_repeats(*text);
    if (!file) return file.error();
    if (!file->is_object()) return invalid_input("it must be one JSON object");
    Contexts contexts;
    for (const auto& [field, value] : file->items()) {
        if (field == "current" && value.is_string()) {
            contexts.current = value.get<std::string>();
            continue;
        }
        if (field != "contexts" || !value.is_object())
            return invalid_input("it takes the string current and the object contexts, and not " +
                                 go_quoted(field));
        for (const auto& [name, object] : value.items()) {
            const Result<Context> context = context_in(name, object);
            if (!context) return context.error();
            contexts.named[name] = *context;
        }
    }
    return contexts;
}

std::string text_of(const Contexts& contexts) {
    nlohmann::json file{{"current", contexts.current}, {"contexts", nlohmann::json::object()}};
    for (const auto& [name, context] : contexts.named) {
        nlohmann::json& object = file["contexts"][name];
        object = {{"endpoints", context.endpoints}, {"keys", context.keys}, {"user", context.user}};
        // Releases before 0.22 refuse a file that has these fields.
        if (context.has_tls())
            object.update({{"cacert", context.cacert},
                           {"cert", context.cert},
                           {"key", context.key},
                           {skips_verification_field, context.skips_verification}});
    }
    return file.dump(2) + "\n";
}

Result<Contexts> read_contexts() {
    const std::string path = contexts_path();
    if (access(path.c_str(), F_OK) != 0) return Contexts{};
    auto in = open_input(path);
    const Result<std::string> bytes = in ? read_to_end(*in, path) : in.error();
    if (!bytes) return bytes.error();
    Result<Contexts> contexts = parse_contexts(*bytes);
    if (!contexts)
        return invalid_input(path + ": " + contexts.error().message + "; correct the file, or delete it");
    return contexts;
}

// The lock is on the directory, since each change replaces the file. write_contexts() reports a directory
// that is unusable.
Descriptor lock_contexts() {
    std::error_code ignored;
    std::filesystem::create_directories(contexts_path().parent_path(), ignored);
    Descriptor directory(
        open(std::filesystem::weakly_canonical(contexts_path(), ignored).parent_path().c_str(),
             O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    flock(directory.fd(), LOCK_EX);
    return directory;
}

Result<void> write_contexts(const Contexts& contexts) {
    if (contexts_path().empty())
        return Error{Code::io, "there is no place for contexts; set HOME or XDG_CONFIG_HOME"};
    std::error_code ignored;
    std::filesystem::create_directories(contexts_path().parent_path(), ignored);
    const std::string path = std::filesystem::weakly_canonical(contexts_path(), ignored);  // it may be a link
    std::string part = path + ".XXXXXX";
    const int fd = mkostemp(part.data(), O_CLOEXEC);
    const bool is_written =
        fd >= 0 && write_and_sync(fd, text_of(contexts)) && rename(part.c_str(), path.c_str()) == 0;
    const Error failure{Code::io, path + " cannot be written: " + std::strerror(errno)};
    if (fd >= 0) close(fd);
    if (is_written) return {};
    unlink(part.c_str());
    return failure;
}

}  // namespace kvbus::kvctl
