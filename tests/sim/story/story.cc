#include "sim/story/story.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/nearest_name.h"
#include "base/saved_text.h"
#include "base/text.h"
#include "sim/members.h"
#include "sim/words.h"
#include "simulated/mutants.h"

namespace kvbus::sim {
namespace {

using recording::Step;
using std::chrono::microseconds;

// Network and disks are slow, to show each message and write. There is no load, and no crash detection.
void set_slow_motion(Plan& plan) {
    plan.heartbeat_us = 120'000;
    plan.deaths_heard = 0;
    plan.delay_us = 14'000;
    plan.sync_us_min = 3'000;
    plan.sync_us_max = 7'000;
    plan.clients = 2;
    plan.calls = 0;
    plan.keys = 1;
}

void append_words(std::string& text, std::string_view more) {
    text += fmt::format("{}{}", text.empty() ? "" : " ", more);
}

std::string no_such_mutant(std::string_view name) {
    std::vector<std::string_view> names;
    for (const auto& mutant : simulated::mutants())
        names.push_back(mutant.name);
    const std::string near = suggestion(name, names);
    return "no mutant has this name" + (near.empty() ? "; kvsim --list-mutants names all" : near);
}

// Each function returns what is wrong with its line, or nothing.
class StoryReader {
  public:
    std::string read(int number, std::string_view line) {
        const std::vector<std::string_view> words = split(line);
        if (words.empty() || words.front().starts_with('#')) return "";
        const std::string_view first = words.front(), rest = after(first, line);
        if (first == "|" || first == ">" || first == "=") return read_step_text(first, rest);
        step_ = nullptr;
        if (first != "----")
            return in_script_ ? read_script(number, first, rest) : read_head(line, first, rest);
        if (!story.plan.acts.empty() || !story.steps.empty())
            return "a story has acts and steps above this line, or below it, not both";
        in_script_ = true;
        return "";
    }

    Story story;

  private:
    std::string read_head(std::string_view line, std::string_view first, std::string_view rest) {
        if (first == "step") return read_step(rest);
        if (first == "rewind") return rewind(rest);
        if (first == "title") {
            story.title = rest;
        } else if (first == "about") {
            append_words(story.about, rest);
        } else if (first == "mutant") {
            if (rest != "none" && !simulated::mutant_named(rest)) return no_such_mutant(rest);
            story.mutant = rest == "none" ? "" : rest;
        } else if (first == "slow-motion" && rest.empty()) {
            set_slow_motion(story.plan);
        } else {
            return read_plan_line(line, story.plan);
        }
        return "";
    }

    std::string read_step(std::string_view rest) {
        const std::string_view when = rest.substr(0, rest.find_first_of(blanks));
        const auto at = parse_whole<std::uint64_t>(when);
        if (when != "end" && (!at || *at > time_us_max)) return "not step AT_US TITLE, or step end TITLE";
        step_ = &story.steps.emplace_back(Step{.at = at ? static_cast<std::int64_t>(*at) : Step::at_the_end,
                                               .title = std::string{after(when, rest)}});
        return "";
    }

    std::string read_step_text(std::string_view sign, std::string_view text) {
        if (step_ == nullptr) return "this belongs below a line that begins with say or step";
        append_words(sign == "|" ? step_->text : sign == ">" ? step_->look : step_->rule, text);
        return "";
    }

    // So that another act can follow at this time, and what comes of it can be seen.
    std::string rewind(std::string_view when) {
        constexpr std::uint64_t aftermath_us = 5'000'000;
        const auto at = parse_whole<std::uint64_t>(when);
        if (!at || *at > story.plan.duration_us) return "not rewind AT_US, with a time up to duration_us";
        std::erase_if(story.plan.acts, [&](const Act& act) { return act.at > microseconds{*at}; });
        std::erase_if(story.steps, [&](const Step& step) {
            return step.at == Step::at_the_end || std::cmp_greater(step.at, *at);
        });
        story.plan.duration_us = std::max(story.plan.duration_us, *at + aftermath_us);
        return "";
    }

    std::string read_script(int number, std::string_view first, std::string_view rest) {
        using Kind = ScriptLine::Kind;
        constexpr std::array<std::string_view, 5> names{"wait", "after", "do", "say", "fails"};  // as Kind
        const auto* name = std::ranges::find(names, first);
        if (name == names.end()) return "a line of a script begins with wait, after, do, say or fails";
        if (rest.empty()) return "words are missing";
        const auto kind = static_cast<Kind>(name - names.begin());
        if (has_failed_ && kind != Kind::say) return "only say can follow fails";
        has_failed_ |= kind == Kind::fails;
        story.script.push_back({number, kind, std::string{rest}, {.title = std::string{rest}}});
        if (kind == Kind::say) step_ = &story.script.back().step;
        return "";
    }

    bool in_script_ = false;
    bool has_failed_ = false;
    Step* step_ = nullptr;  // Further lines of text belong to this step.
};

}  // namespace

Error wrong_line(int number, std::string_view what, std::string_view line) {
    constexpr std::size_t shown_max = 120;
    return {Code::malformed,
            fmt::format("line {}: {}: '{}'", number, what, trimmed(line).substr(0, shown_max))};
}

Result<Story> parse_story(std::string_view bytes) {
    if (bytes.size() > story_bytes_max)
        return Error{Code::too_large, fmt::format("a story has at most {} MiB", story_bytes_max >> 20)};
    auto text = decode_saved_text(bytes);
    if (!text.ok()) return text.error();
    constexpr std::string_view no_break_space = "\u00a0";  // of a story that was copied from a page or a mail
    for (auto at = text->find(no_break_space); at != std::string::npos; at = text->find(no_break_space, at))
        text->replace(at, no_break_space.size(), " ");
    if (text->find_first_not_of(" \t\r\n") == std::string::npos)
        return Error{Code::malformed, "it is empty; a story begins with a line like 'nodes 3'"};
    const char line_end = text->find('\n') == std::string::npos ? '\r' : '\n';
    StoryReader reader;
    std::string_view rest = *text;
    for (int number = 1; !rest.empty(); ++number) {
        const std::string_view line = rest.substr(0, rest.find(line_end));
        if (const std::string wrong = reader.read(number, line); !wrong.empty())
            return wrong_line(number, wrong, line);
        rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    }
    if (const std::string wrong = contradiction_in(reader.story.plan); !wrong.empty())
        return Error{Code::invalid_argument, "the plan: " + wrong};
    std::ranges::stable_sort(reader.story.steps, {},
                             [](const Step& step) { return static_cast<std::uint64_t>(step.at); });
    return std::move(reader.story);
}

std::string to_text(const Story& story) {
    std::string text;
    const auto add = [&](std::string_view first, const std::string& rest) {
        if (!rest.empty()) text += fmt::format("{} {}\n", first, rest);
    };
    add("title", story.title);
    add("about", story.about);
    add("mutant", story.mutant);
    text += to_text(story.plan);
    for (const Step& step : story.steps) {
        text += fmt::format("step {} {}\n", step.at == Step::at_the_end ? "end" : std::to_string(step.at),
                            step.title);
        add("|", step.text);
        add(">", step.look);
        add("=", step.rule);
    }
    return text;
}

recording::Setting setting_of(const Story& story) {
    const Plan& plan = story.plan;
    recording::Setting setting{.title = story.title,
                               .about = story.about,
                               .mutant = story.mutant,
                               .story = to_text(story),
                               .nodes = nodes_of(plan),
                               .clients = plan.clients,
                               .election_timeout_max = static_cast<std::int64_t>(2 * plan.election_us),
                               .acts_until = static_cast<std::int64_t>(plan.duration_us),
                               .steps = story.steps};
    for (const Act& act : plan.acts)
        setting.acts.push_back(to_microseconds(act.at));
    return setting;
}

Mutant mutant_of(const Story& story) {
    return simulated::mutant_named(story.mutant).value_or(Mutant::none);
}

}  // namespace kvbus::sim
