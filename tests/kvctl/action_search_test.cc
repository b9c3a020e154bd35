// A search reads only a part of the history, and must find the same actions as a look at all of it.
#include <gmock/gmock.h>

#include "base/random.h"
#include "base/text.h"
#include "kvctl/kubernetes/actions/search.h"
#include "kvctl/served_nodes.h"
#include "unit/kvctl/kubernetes_objects.h"

namespace kvbus::kvctl::kubernetes {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

// Write the history first: the reader keeps the times that it has got at its first use.
class ActionSearch : public testing::Test {
  protected:
    // Each request is followed by 120 ms, after which a member records a new time.
    Revision write(const std::string& key, const std::string& manager = "kubectl-client-side-apply",
                   const std::string& metadata = "") {
        const std::string fields = written_by(manager) + (metadata.empty() ? "" : "," + metadata);
        return after_pause(nodes.put("/r/" + key, stored("v1 Object", fields, "", key)));
    }
    Revision remove(const std::string& key) { return after_pause(nodes.remove("/r/" + key)); }
    // Revisions that are no changes of objects.
    void fill(int revisions, Duration time = {}) {
        for (int each = 0; each < revisions; ++each) {
            nodes.put("/r/leases/a/b", "renewed");
            nodes.pass(time / revisions);
        }
    }
    // So many revisions that no excerpt reaches across them by chance.
    void wait_busily(Duration time) { fill(static_cast<int>(time / 125ms), time); }

    [[nodiscard]] Revision now() { return nodes.status().header.revision; }
    static std::string names_in(const Action& action) {
        return joined_by(action.changes, " ", [](const ObjectChange& change) { return change.name; });
    }
    static std::vector<std::string> names_in(const std::vector<Action>& actions) {
        std::vector<std::string> names;
        names.reserve(actions.size());
        for (const Action& action : actions)
            names.push_back(names_in(action));
        return names;
    }
    ActionPage page(ActionQuery query = {}, std::size_t count = 100) {
        query.now = now();
        if (!query.last) query.last = query.now;
        return *read_action_page(reader, query, count);
    }
    // A page also ends after a second, so only all pages together are certain.
    std::vector<std::string> found(ActionQuery query = {}, std::size_t count = 100) {
        std::vector<Action> all;
        do {
            ActionPage next = page(query, count);
            std::ranges::move(next.actions, std::back_inserter(all));
            if (next.gap) gaps.emplace_back(next.gap->first.value, next.gap->last.value);
            query.last = next.next;
        } while (query.last);
        return names_in(all);
    }
    Neighbourhood around(Revision revision, Resources resources = Resources::of_users) {
        return *read_neighbourhood(reader, revision, now(), resources);
    }

    ServedNodes nodes;
    HistorySource source{nodes.globals, *nodes.client};
    TimeLookup times{nodes.globals, *nodes.client};
    ChangeReader reader{source, times, "/r/"};
    std::vector<std::pair<std::uint64_t, std::uint64_t>> gaps;

  private:
    Revision after_pause(Revision revision) {
        nodes.pass(120ms);
        return revision;
    }
};

TEST_F(ActionSearch, EachPartOfARandomHistoryShowsWholeActions) {
    Random random(1);
    std::vector<std::string> live;
    for (int command = 0, objects = 0; command < 40; ++command) {
        const std::string folder = random.chance(0.5) ? "configmaps/a/" : "secrets/b/";
        const bool deletes = random.chance(0.3);
        for (std::uint64_t requests = random.between(1, 5); requests > 0; --requests) {
            if (deletes && !live.empty()) {
                remove(live.back());
                live.pop_back();
            } else {
                write(live.emplace_back(folder + "o" + std::to_string(++objects)));
            }
            fill(static_cast<int>(random.below(80)), random.below(2000) * 1ms);
        }
        fill(static_cast<int>(random.below(100)) + 1, random.below(8000) * 1ms);
    }
    const std::vector<Action> all = group_into_actions(reader.read({Revision{2}, now()})->list);
    ASSERT_GT(all.size(), 20U);
    for (const Action& action : all)
        for (const Revision revision : {action.first(), action.last()})
            EXPECT_EQ(names_in(around(revision).action.value()), names_in(action));

    std::vector<Action> newest_first = all;
    std::ranges::sort(newest_first, std::greater{}, &Action::last);
    EXPECT_EQ(found({}, 1), names_in(newest_first));
    EXPECT_NE(page({}, 1).next, Revision{});
    for (int round = 0; round < 10; ++round) {
        const std::size_t newest = random.below(all.size() / 2),
                          oldest = newest + random.below(all.size() / 2);
        const ActionFilter filter{.space = round % 2 == 0 ? "" : "a"};
        const ActionQuery query{filter, newest_first[oldest].last(), newest_first[newest].last()};
        std::vector<std::string> expected;
        for (const Action& action : newest_first) {
            Revision last_match;
            for (const ObjectChange& change : action.changes)
                if (filter.matches(change)) last_match = change.revision;
            if (query.since < last_match && last_match <= query.last) expected.push_back(names_in(action));
        }
        EXPECT_THAT(found(query, 2), testing::UnorderedElementsAreArray(expected)) << round;
    }
}

TEST_F(ActionSearch, AFilterFindsTheWholeActionByOneObject) {
    write("configmaps/a/web-settings");
    write("secrets/a/password");
    nodes.pass(1min);
    write("secrets/web/token");
    EXPECT_THAT(found({{.name = "web"}}), ElementsAre("web-settings password"));
    EXPECT_THAT(found({{.space = "web"}}), ElementsAre("token"));
    EXPECT_THAT(found({{.space = "a", .name = "word"}}), ElementsAre("web-settings password"));
    EXPECT_THAT(found({{.resource = ResourceName("secret")}}), ElementsAre("token", "web-settings password"));
    EXPECT_THAT(found({{.name = "web", .resource = ResourceName("secret")}}), ElementsAre());
}

TEST_F(ActionSearch, OnlyAFilterFindsAnActionByItsConsequences) {
    write("namespaces/a");
    write("configmaps/a/inner");
    wait_busily(30s);
    const Revision began = write("namespaces/a", "kubectl", terminating_mark);
    wait_busily(3min);
    const Revision consequence = remove("configmaps/a/inner");
    nodes.pass(1min);
    EXPECT_THAT(found({{.name = "inner"}, began}), ElementsAre("a"));
    EXPECT_THAT(found({.since = began}), ElementsAre());
    EXPECT_EQ(around(consequence).action.value().first(), began);
}

TEST_F(ActionSearch, AnOperationOfHelmIsWholeInSpiteOfLongPauses) {
    const std::string record = "secrets/a/sh.helm.release.v1.app.v1";
    const std::string of_release =
        "'annotations':{'meta.helm.sh/release-name':'app','meta.helm.sh/release-namespace':'a'}";
    const Revision first = write(record, "helm", "'labels':{'status':'pending-install'}");
    wait_busily(3min);
    const Revision middle = write("configmaps/a/x", "helm", of_release);
    wait_busily(2min);
    const Revision last = write(record, "helm", "'labels':{'status':'deployed'}");
    for (const Revision revision : {first, middle, last})
        EXPECT_EQ(around(revision).action.value().changes.size(), 3U) << revision.value;
    EXPECT_THAT(found({{.name = "x"}}), ElementsAre(testing::MatchesRegex("sh.* x sh.*")));
}

TEST_F(ActionSearch, ATeardownIsWholeFromEitherEnd) {
    write("namespaces/a");
    write("configmaps/a/x");
    wait_busily(30s);
    const Revision first = remove("configmaps/a/x");
    fill(1500, 4s);
    const Revision last = remove("namespaces/a");
    EXPECT_THAT(found({.since = Revision{last.value - 1}}), ElementsAre("x a"));
    EXPECT_THAT(found({.since = Revision{first.value - 1}, .last = first}), ElementsAre());
    EXPECT_EQ(names_in(around(first).action.value()), "x a");
}

TEST_F(ActionSearch, NeighboursAreOfTheSameSecondsOrDeletionsOfTheMinuteBefore) {
    for (const char* key : {"secrets/a/too-early", "secrets/a/deleted", "secrets/b/elsewhere"})
        write(key);
    wait_busily(30s);
    remove("secrets/a/too-early");
    wait_busily(5s);
    remove("secrets/a/deleted");  // 58 s before the action
    wait_busily(20s);
    remove("secrets/b/elsewhere");
    wait_busily(26s);
    write("secrets/a/created");  // 11 s before
    wait_busily(2s);
    write("secrets/c/before", "another");
    wait_busily(9s);
    const Revision first = write("configmaps/a/1");
    wait_busily(2s);
    write("configmaps/a/2");
    wait_busily(9s);
    write("secrets/c/after");
    wait_busily(2s);
    write("secrets/d/too-late");
    wait_busily(30s);
    const Neighbourhood near = around(first);
    EXPECT_EQ(names_in(near.action.value()), "1 2");
    EXPECT_THAT(names_in(near.neighbours), ElementsAre("deleted", "before", "after"));
    EXPECT_FALSE(near.gap);
}

TEST_F(ActionSearch, PodsCountOnlyOnRequestAndNodesOnlyWhenTheyAreDeleted) {
    write("minions/worker");
    nodes.pass(1min);
    write("pods/a/before");
    const Revision middle = write("configmaps/a/x");
    write("pods/a/after");
    nodes.pass(1min);
    remove("minions/worker");
    EXPECT_THAT(found(), ElementsAre("worker", "x"));
    EXPECT_EQ(names_in(around(middle).action.value()), "x");
    EXPECT_EQ(names_in(around(middle, Resources::all).action.value()), "before x after");
}

TEST_F(ActionSearch, OtherRevisionsHaveNoAction) {
    const Revision first = write("configmaps/a/x");
    fill(1);
    EXPECT_TRUE(around(first).action);
    for (const std::uint64_t other : {std::uint64_t{1}, first.value + 1, first.value + 2})
        EXPECT_FALSE(around(Revision{other}).action) << other;
}

TEST_F(ActionSearch, AGapEndsAPageAndMayHideAPartOfAnActionNextToIt) {
    const Revision lost = write("configmaps/a/lost");
    fill(1500);
    const Revision compacted = nodes.compact();
    nodes.pass(120ms);
    write("configmaps/a/first");
    nodes.pass(4500ms);
    const Revision near = write("configmaps/a/near");
    nodes.pass(3s);
    const Revision far = write("configmaps/a/far");
    EXPECT_THAT(found(), ElementsAre("far", "near", "first"));
    EXPECT_THAT(gaps, ElementsAre(testing::Pair(2, compacted.value)));
    EXPECT_TRUE(around(lost).gap);
    EXPECT_FALSE(around(lost).action);
    EXPECT_TRUE(around(near).gap);
    EXPECT_FALSE(around(far).gap);
}

}  // namespace
}  // namespace kvbus::kvctl::kubernetes
