#include "sim/story/script.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/text.h"
#include "scenario/violation.h"
#include "sim/perform.h"
#include "sim/story/condition.h"
#include "sim/story/labels.h"
#include "sim/story/node_view.h"
#include "sim/words.h"
#include "sim/world.h"

namespace kvbus::sim {
namespace {

using ScriptWords = std::span<const std::string_view>;

constexpr std::uint64_t script_ms_max = 600'000;

Result<Duration> milliseconds_in(std::string_view word) {
    const auto number = parse_whole<std::uint64_t>(word);
    if (!number || *number > script_ms_max)
        return Error{Code::malformed, "a time is in milliseconds, 600000 at most"};
    return Duration{std::chrono::milliseconds{*number}};
}

// Takes "within MS" off the front, where it stands.
Result<Duration> take_patience(ScriptWords& words) {
    if (words.front() != "within") return Duration{std::chrono::seconds{5}};
    if (words.size() < 3) return Error{Code::malformed, "words are missing"};
    return milliseconds_in(std::exchange(words, words.subspan(2))[1]);
}

class ScriptPlayer final : public Onlooker {
  public:
    explicit ScriptPlayer(const Story& written) : world_(written.plan), played_{written, ""} {
        played_.told.script.clear();
        played_.told.plan.duration_us = time_us_max;
        cluster().agenda().watch(this);
        world_.start();
    }

    [[nodiscard]] Result<void> play(const ScriptLine& line);
    [[nodiscard]] PlayedScript finish() {
        played_.told.plan.duration_us = static_cast<std::uint64_t>(to_microseconds(now() + aftermath_));
        return std::move(played_);
    }

    void sent(const PeerMessage& message) override { has_held_ |= message.is_held; }
    void sent(const ClientFrame& /*frame*/) override {}
    void called(std::uint64_t client, std::uint64_t call, const wire::RequestBody& /*request*/,
                NodeId /*only*/) override {
        calls_[client] = {.number = call};
    }
    void returned(std::uint64_t client, std::uint64_t call, const wire::Reply& reply) override {
        if (calls_[client].number == call) calls_[client].answer = label_of(reply);
    }

  private:
    struct LastCall {
        std::uint64_t number = 0;
        std::optional<std::string> answer;
    };

    [[nodiscard]] Cluster& cluster() { return world_.cluster(); }
    [[nodiscard]] Duration now() {
        return std::max<Duration>(after_step_,
                                  std::chrono::microseconds{microseconds_of(cluster().agenda().now())});
    }
    void perform_acts();
    [[nodiscard]] Result<void> wait(std::string_view text);
    [[nodiscard]] Result<bool> holds(ScriptWords words, std::string_view text);
    [[nodiscard]] Result<void> pass(std::string_view text);
    [[nodiscard]] Result<void> act(std::string_view text);
    [[nodiscard]] Result<void> say(recording::Step step);
    [[nodiscard]] Result<void> expect_finding(std::string_view text);

    World world_;
    PlayedScript played_;
    Names names_;
    std::size_t performed_ = 0;                // Counts the acts performed.
    Duration after_step_{};                    // a step does not show the acts that follow it
    Duration aftermath_{};                     // The finding must come within this time.
    bool has_held_ = false;                    // since the last act `hold`
    std::map<std::uint64_t, LastCall> calls_;  // by client
};

Result<void> ScriptPlayer::play(const ScriptLine& line) {
    switch (line.kind) {
        case ScriptLine::Kind::wait:
            return wait(line.words);
        case ScriptLine::Kind::after:
            return pass(line.words);
        case ScriptLine::Kind::act:
            return act(line.words);
        case ScriptLine::Kind::say:
            return say(line.step);
        case ScriptLine::Kind::fails:
            return expect_finding(line.words);
    }
    return {};
}

// Only when time is to go on: the last acts of a script may bring about its finding at once.
void ScriptPlayer::perform_acts() {
    const std::vector<Act>& acts = played_.told.plan.acts;
    while (performed_ < acts.size()) {
        if (acts[performed_].verb == Verb::hold) has_held_ = false;
        perform(cluster(), acts[performed_++]);
    }
}

Result<void> ScriptPlayer::wait(std::string_view text) {
    const std::vector<std::string_view> all = split(text);
    ScriptWords words = all;
    const auto patience = take_patience(words);
    if (!patience.ok()) return patience.error();
    perform_acts();
    const Instant end = cluster().agenda().now() + *patience;
    do {
        const auto is_so = holds(words, text);
        if (!is_so.ok()) return is_so.error();
        if (*is_so) return {};
    } while (cluster().agenda().run_next(end));
    return Error{Code::timeout, "this does not happen"};
}

// `words` are views into `text`.
Result<bool> ScriptPlayer::holds(ScriptWords words, std::string_view text) {
    if (words.front() == "held" && words.size() == 1) return has_held_;
    if (words.front() == "answer") {
        const auto client = words.size() > 1 ? parse_whole<std::uint64_t>(words[1]) : std::nullopt;
        if (!client || !calls_.contains(*client))
            return Error{Code::malformed,
                         "not wait answer CLIENT [WORDS], of a client that has asked for something"};
        const std::optional<std::string>& answer = calls_[*client].answer;
        return answer && answer->starts_with(after(words[1], text));
    }
    std::vector<recording::Node> nodes;
    for (const auto& replica : cluster().replicas())
        nodes.push_back(node_view(*replica));
    auto matched = match(words, nodes, names_);
    if (!matched.ok()) return matched.error();
    if (!*matched) return false;
    names_ = std::move(**matched);
    return true;
}

Result<void> ScriptPlayer::pass(std::string_view text) {
    const auto time = milliseconds_in(text);
    if (!time.ok()) return time.error();
    perform_acts();
    cluster().run_until(Instant{} + now() + *time);
    return {};
}

Result<void> ScriptPlayer::act(std::string_view text) {
    const auto filled = names_.fill(text);
    if (!filled.ok()) return filled.error();
    auto act = parse_act(now(), *filled);
    if (!act.ok()) return act.error();
    Plan& plan = played_.told.plan;
    if (std::string wrong = contradiction_in(plan, *act); !wrong.empty())
        return Error{Code::malformed, std::move(wrong)};
    plan.acts.push_back(std::move(*act));
    return {};
}

Result<void> ScriptPlayer::say(recording::Step step) {
    step.at = played_.finding.empty() ? to_microseconds(now()) : recording::Step::at_the_end;
    for (std::string* text : {&step.title, &step.text, &step.look, &step.rule}) {
        auto filled = names_.fill(*text);
        if (!filled.ok()) return filled.error();
        *text = std::move(*filled);
    }
    after_step_ = now() + std::chrono::microseconds{1};
    played_.told.steps.push_back(std::move(step));
    return {};
}

Result<void> ScriptPlayer::expect_finding(std::string_view text) {
    const std::vector<std::string_view> all = split(text);
    ScriptWords words = all;
    const auto patience = take_patience(words);
    if (!patience.ok()) return patience.error();
    auto finding = names_.fill(words.size() == all.size() ? text : after(all[1], text));
    if (!finding.ok()) return finding.error();
    aftermath_ = *patience;
    played_.finding = std::move(*finding);
    return {};
}

}  // namespace

Result<PlayedScript> play_script(const Story& written) {
    const bool expects_finding =
        std::ranges::count(written.script, ScriptLine::Kind::fails, &ScriptLine::kind) > 0;
    ScriptPlayer player(written);
    for (const ScriptLine& line : written.script) {
        Result<void> played;
        try {
            played = player.play(line);
        } catch (const scenario::Violation& violation) {
            if (!expects_finding) break;
            played = Error{Code::timeout,
                           std::string{"the checker finds something too early: "} + violation.what()};
        }
        if (!played.ok())
            return Error{played.error().code,
                         wrong_line(line.number, played.error().message, line.words).message};
    }
    return player.finish();
}

}  // namespace kvbus::sim
