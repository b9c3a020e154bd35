// A story: a plan with a title, maybe a mutant, and steps that explain. It comes in two forms. A *written*
// story has a script, which waits for things to happen and then acts. A *told* story has none: its acts stand
// in the plan and its steps have times, so it always plays the same. A bare plan is a told story too.
// Plain data and pure functions; tools/kvlab/STORIES.md has the language.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "base/mutant.h"
#include "recording/output.h"
#include "sim/plan.h"

namespace kvbus::sim {

struct ScriptLine {
    enum class Kind : std::uint8_t { wait, after, act, say, fails };
    int number = 0;  // in the text
    Kind kind = Kind::wait;
    std::string words;     // behind the first; names like $a are not filled in yet
    recording::Step step;  // Set for `say`.
};

struct Story {
    std::string title, about;
    std::string mutant;  // its name; empty: all rules hold
    Plan plan;
    std::vector<recording::Step> steps;
    std::vector<ScriptLine> script;
};

inline constexpr std::size_t story_bytes_max = 4 << 20;

// `bytes` may be in any encoding of base/saved_text.h. Errors: malformed, with the number of the line.
[[nodiscard]] Result<Story> parse_story(std::string_view bytes);
// The story must have no script.
[[nodiscard]] std::string to_text(const Story& story);
[[nodiscard]] recording::Setting setting_of(const Story& story);
[[nodiscard]] Mutant mutant_of(const Story& story);

// "line 7: WHAT: 'the line'"
[[nodiscard]] Error wrong_line(int number, std::string_view what, std::string_view line);

}  // namespace kvbus::sim
