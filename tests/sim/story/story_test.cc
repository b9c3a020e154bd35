// Tests the language of stories, and the narration of a run. tests/lab plays the lessons.
#include "sim/story/story.h"

#include <cstdlib>

#include <gmock/gmock.h>
#include <unistd.h>

#include "base/check.h"
#include "base/log.h"
#include "recording/link_sentences.h"
#include "recording/tail.h"
#include "sim/run.h"
#include "sim/story/apart.h"
#include "sim/story/condition.h"
#include "sim/story/recorder.h"
#include "sim/story/script.h"
#include "sim/story/small_plans.h"
#include "sim/words.h"

namespace kvbus::sim {
namespace {

using namespace std::chrono_literals;
using recording::Link;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsSupersetOf;
using ::testing::Not;

constexpr std::string_view written = R"(title A write
about One line,
about and another.
slow-motion
----
wait $a role=leader
wait all commit=2
say Node $a leads
| It costs $$5.
> Look.
= A rule
do put x 1 at=$a
wait answer 1 done
)";

std::vector<std::string> texts_of(const recording::Recording& recording) {
    std::vector<std::string> texts;
    texts.reserve(recording.sentences.size());
    for (const auto& sentence : recording.sentences)
        texts.push_back(sentence.text);
    return texts;
}

// Node 3 leads from 1.5 s on, whatever the dice. Messages are much quicker than disks.
recording::Recording record_acts(const std::string& acts) {
    return record(
        parse_story("slow-motion\ndelay_us 100\nduration_us 2300000\nact 1300000 lead 3\n" + acts)->plan);
}

std::vector<recording::Message> appends_to_one(const recording::Recording& recording) {
    std::vector<recording::Message> appends;
    for (const auto& event : recording.events) {
        const auto* message = std::get_if<recording::Message>(&event.what);
        if (message != nullptr && message->to == 1 && message->text == "x = 1") appends.push_back(*message);
    }
    return appends;
}

class QuietNodes : public ::testing::Environment {
    void SetUp() override { set_log_level(LogLevel::error); }
};
[[maybe_unused]] const auto* const quiet_nodes = ::testing::AddGlobalTestEnvironment(new QuietNodes);

TEST(Story, AScriptBecomesActsAndStepsWithTimes) {
    const Story told = play_script(*parse_story(written))->told;
    EXPECT_EQ(told.about, "One line, and another.");
    ASSERT_EQ(told.steps.size(), 1U);
    ASSERT_EQ(told.plan.acts.size(), 1U);
    const std::string leader = std::to_string(told.plan.acts[0].node.value);
    EXPECT_EQ(told.steps[0], (recording::Step{told.steps[0].at, "Node " + leader + " leads", "It costs $5.",
                                              "Look.", "A rule"}));
    EXPECT_EQ(told.plan.acts[0].text, "put x 1 at=" + leader);
    EXPECT_EQ(to_microseconds(told.plan.acts[0].at), told.steps[0].at + 1);
    EXPECT_THAT(texts_of(record(told.plan)), Contains("Client 1 hears: done"));
    EXPECT_EQ(to_text(*parse_story(to_text(told))), to_text(told));
}

TEST(Story, RewindForgetsWhatComesLater) {
    const auto story = parse_story(
        "duration_us 9\nact 5 crash 1\nact 6 crash 2\nstep 5 a\nstep 6 b\nstep end c\nrewind 5\n");
    EXPECT_EQ(story->plan.acts.size(), 1U);
    EXPECT_EQ(story->steps.size(), 1U);
    EXPECT_EQ(story->plan.duration_us, 5'000'005U);
}

TEST(Story, AWrongLineIsNamed) {
    for (const char* text : {"\n| text", "\nmutant nobody", "\nstep soon title", "----\njump", "----\nwait",
                             "act 1 crash 1\n----", "\nrewind 99999999"}) {
        const auto story = parse_story(text);
        ASSERT_FALSE(story.ok()) << text;
        EXPECT_THAT(story.error().message, HasSubstr("line 2: ")) << text;
    }
}

TEST(Story, WithItsWordsMixedUpIsPlayedOrRefused) {
    const std::vector<std::string_view> words = split(
        "$a $b $ any all held answer within 0 1 9 role=x last>$a last>x = cut 1-* put do wait fails say "
        "after \n",
        " ");
    Random dice{1};
    int played = 0, refused = 0;
    for (int round = 0; round < 300; ++round) {
        std::string text;
        for (const std::string_view word : split(written, " "))
            text.append(dice.chance(0.04) ? words[dice.below(words.size())] : word).append(" ");
        const auto story = parse_story(text);
        ++(story.ok() && play_script(*story).ok() ? played : refused);
    }
    EXPECT_GT(played, 30);
    EXPECT_GT(refused, 30);
}

TEST(Condition, ANewNameIsAnotherNodeAndKeepsItsValue) {
    using recording::Process;
    const std::vector<recording::Node> nodes{{.process = Process::running, .term = 4},
                                             {.process = Process::running, .term = 4, .last = 2},
                                             {.process = Process::off}};
    const auto matched = [&](std::string_view text, const Names& names) {
        return *match(split(text), nodes, names);
    };
    const Names first = *matched("$a term=$t", {});
    EXPECT_EQ(*first.fill("$a $t"), "1 4");
    EXPECT_EQ(*matched("$b term=$t", first)->fill("$b"), "2");
    EXPECT_EQ(*matched("any role=off node=$c", first)->fill("$c"), "3");
    EXPECT_FALSE(matched("$a last>1", first));
    EXPECT_TRUE(matched("all term=4", first));
    EXPECT_FALSE(matched("all last=2", first));
    for (const char* text :
         {"4 term=1", "$a color=red", "$a term", "$a role>1", "$a term>$z", "$a role=boss"})
        EXPECT_FALSE(match(split(text), nodes, first).ok()) << text;
}

TEST(Recording, TellsAWriteAndLetsNodesShareASentence) {
    const std::vector<std::string> texts = texts_of(record_acts("act 2000000 put x 1 at=3\n"));
    EXPECT_THAT(texts, Contains(::testing::StartsWith("Node 3 leads term")));
    EXPECT_THAT(std::vector(texts.end() - 5, texts.end()),
                ElementsAre("Client 1 asks node 3: x = 1", "Node 3 appends x = 1", "Nodes 1 and 2 get x = 1",
                            "Node 3 commits x = 1", "Client 1 hears: done"));
}

TEST(Recording, ShowsWhatTrapsDoToAMessage) {
    const std::string put = "act 2000000 put x 1 at=3\n";
    EXPECT_EQ(appends_to_one(record_acts(put)).size(), 1U);
    EXPECT_EQ(appends_to_one(record_acts("act 2000000 repeat 3>1\n" + put)).size(), 2U);
    EXPECT_TRUE(appends_to_one(record_acts("act 2000000 lose 3>1\n" + put)).front().arrivals.empty());
    const auto held =
        appends_to_one(record_acts("act 2000000 hold 3>1\n" + put + "act 2290000 release 3>1\n"));
    EXPECT_TRUE(held.front().is_held);
    EXPECT_EQ(held.back().resumes, held.front().number);
    EXPECT_GT(held.back().arrivals.at(0), 2'290'000);

    const recording::Message usual = appends_to_one(record_acts(put)).front();
    const std::string drop =
        "act " + std::to_string(usual.arrivals.at(0) - 1) + " drop " + std::to_string(usual.number);
    EXPECT_THAT(texts_of(record_acts(put + drop)), Not(Contains("Nodes 1 and 2 get x = 1")));
}

TEST(Recording, NoActTakesTheMajorityOfDisks) {
    for (const std::string second : {"wipe 2", "remove 2"}) {
        const auto recording = record_acts("act 2000000 wipe 1\nact 2000000 " + second);
        EXPECT_THAT(texts_of(recording),
                    IsSupersetOf({"The disk of node 1 is lost for good",
                                  "Node 2 is spared: too few whole disks would be left for a majority"}));
        EXPECT_EQ(recording.finding, "");
    }
}

TEST(Recording, OfDrawnPlansHasTheTraceOfARunThatNobodyWatches) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        const Plan plan = vary(draw_small_plan(seed), seed);
        ASSERT_EQ(contradiction_in(plan), "");
        EXPECT_EQ(record(plan).trace, run(plan).figures.trace) << seed;
    }
}

TEST(Recording, ItsTailBeginsWithTheNodesAndLinksAsTheyWere) {
    recording::Recording recording = record_acts("act 2000000 cut 1>2\nact 2000000 put x 1 at=3\n");
    recording::keep_tail(recording, 1);
    ASSERT_EQ(recording.events.size(), 5U);
    EXPECT_GT(recording.begin, 2'100'000);
    EXPECT_EQ(std::get<recording::NodeChange>(recording.events[0].what).added.back().text, "x = 1");
    EXPECT_EQ(std::get<recording::LinkChanges>(recording.events[3].what).all.at(0).now, Link::cut);
}

TEST(LinkSentences, NameGroupsWhereThereAreSome) {
    const auto told = [](std::vector<recording::LinkChange> all) {
        return recording::link_sentences({std::move(all), 4});
    };
    EXPECT_THAT(told({{1, 2, Link::cut}, {1, 3, Link::cut}, {1, 4, Link::cut}}),
                ElementsAre("Messages get lost from node 1 to all others"));
    EXPECT_THAT(told({{1, 3, Link::open}, {3, 1, Link::open}, {2, 3, Link::open}, {3, 2, Link::open}}),
                ElementsAre("Messages pass again between node 3 and nodes 1 and 2"));
    EXPECT_THAT(
        told({{1, 2, Link::cut}, {2, 1, Link::cut}, {3, 4, Link::cut}, {4, 1, Link::clogged}}),
        ElementsAre("Messages get lost on the links 1–2, 3→4", "Messages are stuck from node 4 to node 1"));
}

TEST(Apart, WorkThatAbortsOrHangsIsAnError) {
    EXPECT_EQ(*work_apart(Mutant::none, 60s, [] { return std::string{"done"}; }), "done");
    EXPECT_EQ(work_apart(Mutant::none, 60s, []() -> std::string { std::abort(); }).error().code,
              Code::internal);
    EXPECT_EQ(work_apart(Mutant::none, 10ms, [] { return std::to_string(pause()); }).error().code,
              Code::timeout);
}

// Here it is `show` that aborts, unless the run has ended early.
TEST(Apart, AnAbortIsTheFindingOfARunThatStopsBeforeIt) {
    const auto shown = record_apart(parse_story("slow-motion\nduration_us 1\n")->plan, Mutant::none,
                                    [](const recording::Recording& recording) {
                                        KV_CHECK(!recording.finding.empty(), "on purpose");
                                        return recording.finding;
                                    });
    EXPECT_THAT(*shown, HasSubstr("on purpose"));
}

}  // namespace
}  // namespace kvbus::sim
