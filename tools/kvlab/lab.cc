#include "kvlab/lab.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "http/built_in_files.h"
#include "http/same_origin.h"
#include "recording/output.h"

namespace kvbus::lab {
namespace {

constexpr Duration run_time_max = std::chrono::seconds{20};
constexpr Duration hunt_time_max = std::chrono::seconds{90};  // kvsim gives up after one minute
constexpr const char* json_type = "application/json";

Response refusal(unsigned status, const std::string& why) {
    return {.status = status, .body = why + "\n"};
}

Response refusal(const Error& error) {
    return refusal(error.code == Code::overloaded || error.code == Code::io ? 503 : 422, error.message);
}

Response json_or_refusal(Result<std::string> json) {
    return json.ok() ? Response{.body = std::move(*json), .type = json_type} : refusal(json.error());
}

// A built-in story begins with its title.
std::string title_of(const http::BuiltInFile& story) {
    const std::string_view line = story.text.substr(0, story.text.find('\n'));
    return std::string{line.substr(line.find(' ') + 1)};
}

}  // namespace

Lab::Lab(LabOptions options) : options_(std::move(options)), simulator_(options_.simulator) {
    if (!options_.live.empty()) live_ = std::make_unique<LiveCluster>(options_.live);
}

Response Lab::answer(const Request& request) {
    if (const auto why = http::foreign_origin_of(request, "kvlab")) return refusal(403, *why);
    if (request.is_too_large)
        return refusal(413,
                       fmt::format("a story has at most {} KiB here; kvlab --replay FILE takes a larger one",
                                   body_bytes_max >> 10));
    if (request.method == "GET" || request.method == "HEAD") return get(request.path);
    return request.method == "POST" ? post(request) : refusal(405, "only GET, HEAD and POST");
}

Response Lab::get(const std::string& path) {
    if (path == "/contents") return {.body = contents(), .type = json_type};
    if (path == "/rules") return json_or_refusal(ask_simulator({"--list-mutants", "--json"}, ""));
    if (path == "/live" && live_) return {.body = live_->json(), .type = json_type};
    if (path == "/live") return refusal(404, "this kvlab watches no cluster; start it with --live");
    if (auto file = http::built_in_response(path)) return std::move(*file);
    return refusal(404, "no such page; the sandbox is at /");
}

Response Lab::post(const Request& request) {
    if (request.path == "/run")
        return json_or_refusal(ask_simulator({"--replay", "-", "--trace", "--json"}, request.body));
    if (request.path == "/hunt") return hunt(request.body);
    if (request.path != "/replay") return refusal(404, "POST goes to /run, /hunt or /replay");
    return options_.replay ? json_or_refusal(replay())
                           : refusal(404, "this kvlab has no file; start it with --replay FILE");
}

std::string Lab::contents() const {
    std::vector<recording::Fields> all;
    const auto add = [&](std::string kind, std::string name, std::string title, bool is_first) {
        all.push_back({{"kind", std::move(kind)}, {"name", std::move(name)}, {"title", std::move(title)}});
        if (is_first) all.back().emplace_back("first", "yes");
    };
    if (live_) add("live", "", "The live cluster", true);
    if (options_.replay) add("replay", "", "The file of --replay", true);
    for (const http::BuiltInFile& file : http::built_in_files()) {
        const std::string name = std::filesystem::path(file.path).stem();
        if (file.path.starts_with("lessons/"))
            add("lesson", name, title_of(file), name.starts_with(fmt::format("{}-", options_.lesson)));
        if (file.path.starts_with("broken/")) add("broken", name, title_of(file), false);
    }
    return recording::to_json(all);
}

Result<std::string> Lab::ask_simulator(std::vector<std::string> arguments, std::string_view input) {
    const auto run = simulator_.start(std::move(arguments), input, run_time_max);
    return run.ok() ? (*run)->read_all() : run.error();
}

Result<std::string> Lab::replay() {
    std::vector<std::string> arguments{"--replay", "-", "--trace", "--json"};
    if (!options_.mutant.empty()) arguments.push_back("--mutant=" + options_.mutant);
    return ask_simulator(std::move(arguments), options_.replay.value_or(""));
}

// The first line comes within a second, and shows whether kvsim accepts the request.
Response Lab::hunt(const std::string& mutant) {
    constexpr std::size_t name_bytes_max = 100;
    if (mutant.empty() || mutant.size() > name_bytes_max ||
        mutant.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos)
        return refusal(422, "the body is the name of a bug, as /rules has it");
    std::vector<std::string> arguments{"--hunt", "--mutant=" + mutant};
    const auto kept = std::ranges::find_if(http::built_in_files(), [&](const http::BuiltInFile& file) {
        return file.path.starts_with("plans/") &&
               file.text.find("# mutant " + mutant + "\n") != std::string_view::npos;
    });
    const bool has_plan = kept != http::built_in_files().end();
    if (has_plan) arguments.insert(arguments.end(), {"--replay", "-"});
    const auto run = simulator_.start(std::move(arguments), has_plan ? kept->text : "", hunt_time_max);
    auto first = run.ok() ? (*run)->read() : run.error();
    if (!first.ok()) return refusal(first.error());
    return {.body = std::move(*first), .more = [run = *run]() -> std::string {
                auto part = run->read();
                return part.ok() ? std::move(*part) : "";
            }};
}

}  // namespace kvbus::lab
