#include "sim/story/tell.h"

#include <map>
#include <string>

#include <fmt/format.h>

#include "sim/shrink.h"
#include "sim/story/apart.h"
#include "sim/story/script.h"

namespace kvbus::sim {
namespace {

Result<Story> tell_with_its_seed(const Story& written) {
    const Mutant mutant = mutant_of(written);
    const auto text = work_apart(mutant, hang_after_usually, [&]() -> Result<std::string> {
        const auto played = play_script(written);
        if (!played.ok()) return played.error();
        return played->finding + "\n" + to_text(played->told);
    });
    if (!text.ok()) return text.error();
    const std::string expected = text->substr(0, text->find('\n'));
    auto told = parse_story(std::string_view{*text}.substr(expected.size() + 1));
    if (!told.ok() || expected.empty()) return told;
    const std::string finding = failure_of(told->plan, mutant);
    if (finding.find(expected) != std::string::npos) return told;
    return Error{
        Code::timeout,
        fmt::format("the script expects '{}', and the checker finds {}", expected,
                    finding.empty() ? "nothing" : "'" + finding.substr(0, finding.find('\n')) + "'")};
}

}  // namespace

Result<Story> tell(Story story) {
    if (story.script.empty()) return story;
    struct Obstacle {
        std::uint64_t seeds = 0;
        std::string example;
    };
    std::map<std::string, Obstacle> obstacles;  // by their line, and their words without the numbers
    for (std::uint64_t tried = 0; tried < seeds_to_tell; ++tried, ++story.plan.seed) {
        auto told = tell_with_its_seed(story);
        if (told.ok() || told.error().code != Code::timeout) return told;
        const std::string& why = told.error().message;
        Obstacle& obstacle =
            obstacles[(why.starts_with("line") ? why.substr(0, why.find(':')) : "") + way_it_fails(why)];
        obstacle = {obstacle.seeds + 1, why};
    }
    std::string text = fmt::format("none of {} seeds tells the story", seeds_to_tell);
    for (const auto& [way, obstacle] : obstacles)
        text += fmt::format("\n  {} of them: {}", obstacle.seeds, obstacle.example);
    return Error{Code::timeout, text};
}

}  // namespace kvbus::sim
