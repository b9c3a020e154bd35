#include "kvctl/ui/console.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/secrets.h"
#include "http/built_in_files.h"
#include "http/same_origin.h"
#include "kvctl/parse_text.h"
#include "kvctl/text/json_outline.h"
#include "kvctl/ui/call.h"

namespace kvbus::kvctl {
namespace {

struct UiRoute {
    std::string_view path;
    UiReply (*answer)(const UiCall&);
    bool writes = false;
};

constexpr UiRoute ui_routes[] = {{"/api/state", ui_state},
                                 {"/api/list", ui_list},
                                 {"/api/sizes", ui_sizes},
                                 {"/api/search", ui_search},
                                 {"/api/get", ui_get},
                                 {"/api/save", ui_save, true},
                                 {"/api/delete", ui_delete, true},
                                 {"/api/export", ui_export},
                                 {"/api/planDeletion", ui_plan_deletion, true},
                                 {"/api/deleteFolder", ui_delete_folder, true},
                                 {"/api/decode", ui_decode},
                                 {"/api/diff", ui_diff},
                                 {"/api/time", ui_time},
                                 {"/api/history", ui_history},
                                 {"/api/changes", ui_changes},
                                 {"/api/searchBounds", ui_search_bounds},
                                 {"/api/reach", ui_reach},
                                 {"/api/plan", ui_plan},
                                 {"/api/revert", ui_revert, true},
                                 {"/api/leases", ui_leases},
                                 {"/api/locks", ui_locks},
                                 {"/api/members", ui_members},
                                 {"/api/load", ui_load}};

http::Response refused_with(unsigned status, const std::string& why) {
    return {.status = status, .body = why + "\n"};
}

bool read_arguments(std::string_view body, UiCall& call) {
    if (outline_of(body).depth != 1) return false;
    const nlohmann::json arguments = nlohmann::json::parse(body, nullptr, false);
    if (!arguments.is_object()) return false;
    for (const auto& [name, value] : arguments.items()) {
        if (value.is_number_unsigned() || value.is_boolean()) {
            call.numbers[name] =
                value.is_boolean() ? std::uint64_t{value.get<bool>()} : value.get<std::uint64_t>();
            continue;
        }
        std::optional<std::string> bytes =
            value.is_string() ? parse_base64(value.get_ref<const std::string&>()) : std::nullopt;
        if (!bytes) return false;
        call.texts[name] = std::move(*bytes);
    }
    return true;
}

}  // namespace

bool Console::may_have_token(std::string_view start_of_body) const {
    return start_of_body.size() < token.size() ||
           is_same_secret(start_of_body.substr(0, token.size()), token);
}

// The body begins with the token and a line end, so that no unauthenticated input is parsed.
http::Response Console::answer(const http::Request& request) const {
    if (request.is_too_large) return refused_with(413, "the request is too large");
    if (const auto why = http::foreign_origin_of(request, "kvctl ui")) return refused_with(403, *why);
    if (request.method == "GET" || request.method == "HEAD")
        return http::built_in_response(request.path)
            .value_or(refused_with(404, "no such page; the console is at /"));
    const UiRoute* route = std::ranges::find(ui_routes, request.path, &UiRoute::path);
    if (request.method != "POST" || route == std::end(ui_routes)) return refused_with(404, "no such call");
    if (!is_same_secret(request.body.substr(0, token.size() + 1), token + "\n"))
        return refused_with(401,
                            "Open the whole address that kvctl ui has printed. Each start has a new one.");
    if (route->writes && is_read_only) return refused_with(403, "this console was started with --read-only");
    UiCall call{globals, client, is_read_only, decoder};
    if (!read_arguments(std::string_view(request.body).substr(token.size() + 1), call))
        return refused_with(400, "the arguments are one JSON object of whole numbers, booleans and base64");
    const UiReply reply = route->answer(call);
    return {.body = reply ? reply->text()
                          : JsonObject()
                                .add("error", reply.error().message)
                                .add("code", std::string(name_of(reply.error().code)))
                                .text(),
            .type = "application/json"};
}

}  // namespace kvbus::kvctl
