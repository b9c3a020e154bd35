#include "sim/story/commands.h"

#include <algorithm>
#include <fstream>
#include <iostream>
#include <string_view>

#include <fmt/format.h>

#include "recording/tail.h"
#include "sim/story/apart.h"
#include "sim/story/hunt.h"
#include "sim/story/mutant_sites.h"
#include "sim/story/tell.h"
#include "simulated/mutants.h"

namespace kvbus::sim {
namespace {

Story read_written_story(const std::string& file) {
    std::ifstream opened;
    if (file != "-") opened.open(file, std::ios::binary);
    std::istream& stream = file == "-" ? std::cin : opened;
    std::string bytes(story_bytes_max + 1, '\0');
    stream.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    if (stream.gcount() == 0 && !stream.eof()) throw BadInput{"cannot read " + file};
    bytes.resize(static_cast<std::size_t>(stream.gcount()));
    auto story = parse_story(bytes);
    if (!story.ok()) throw BadInput{(file == "-" ? "" : file + ": ") + story.error().message};
    return std::move(*story);
}

}  // namespace

Story read_story(const std::string& file, const std::string& mutant) {
    Story story = read_written_story(file);
    if (!mutant.empty()) story.mutant = mutant;
    auto told = tell(std::move(story));
    if (!told.ok()) throw BadInput{(file == "-" ? "" : file + ": ") + told.error().message};
    return std::move(*told);
}

ExitStatus print_trace(const Story& told, bool as_json) {
    const auto shown = record_apart(told.plan, mutant_of(told), [&](recording::Recording recording) {
        const char is_found = recording.finding.empty() ? 'n' : 'y';
        if (!as_json) return is_found + recording::to_text(recording);
        recording::keep_tail(recording);
        return is_found + recording::to_json(recording, setting_of(told));
    });
    if (!shown.ok()) throw BadInput{shown.error().message};
    std::cout << std::string_view{*shown}.substr(1);
    return (shown->front() == 'y') != told.mutant.empty() ? ExitStatus::ok : ExitStatus::failed;
}

ExitStatus print_hunt(const Options& options) {
    Story story{.title = options.mutant, .mutant = options.mutant};
    Hunt wanted{.mutant = mutant_of(story), .jobs = options.jobs, .progress = [](const std::string& line) {
                    std::cout << "# " << line << std::endl;
                }};
    if (!options.replay.empty()) wanted.kept = read_written_story(options.replay).plan;
    const auto prey = hunt(wanted);
    if (!prey) {
        wanted.progress(fmt::format("not found within {} s", to_milliseconds(wanted.search_max) / 1000));
        return ExitStatus::failed;
    }
    story.about =
        std::ranges::find(simulated::mutants(), wanted.mutant, &simulated::MutantInfo::mutant)->sentence;
    story.plan = prey->plan;
    std::cout << to_text(story);
    return ExitStatus::ok;
}

std::string mutants_json() {
    std::vector<recording::Fields> all;
    for (const simulated::MutantInfo& mutant : simulated::mutants()) {
        std::string identifier{mutant.name};
        std::ranges::replace(identifier, '-', '_');
        const auto found = std::ranges::find(mutant_sites(), identifier, &MutantSite::name);
        const MutantSite site = found == mutant_sites().end() ? MutantSite{} : *found;
        const auto field = [](const char* name, std::string_view text) {
            return std::pair{name, std::string{text}};
        };
        all.push_back({field("name", mutant.name), field("topic", simulated::topic_of(mutant.mutant)),
                       field("bug", mutant.sentence), field("rule", mutant.rule), field("file", site.file),
                       field("line", site.line), field("code", site.code)});
    }
    return recording::to_json(all);
}

}  // namespace kvbus::sim
