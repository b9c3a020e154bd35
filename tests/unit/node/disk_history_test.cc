// What a node asks its history on disk for, and what it lets a caller see of the answers.
#include "unit/node/scripted_history.h"
#include "unit/node/users_fixture.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

struct HasHistory {
    ScriptedHistory store;  // It outlives the node.
};

// Revisions 2 to 6 exist.
class HistoryRequests : protected HasHistory, public NodeWithUsers {
  protected:
    HistoryRequests() {
        cluster_.config().history_store = &store;
        cluster_.restart(1);
        cluster_.advance(2s);
        for (int count = 0; count < 5; ++count)
            apply(machine::Put{.key = "app/k", .value = "v"});
    }

    void apply(machine::Change change) {
        ASSERT_EQ(code_of(ask('r', machine::without_session(std::move(change)))), Code::ok);
    }
    static wire::DiskHistoryRequest request_for(std::uint64_t from, std::uint64_t last) {
        return {.key = "app/", .range_end = "app0", .from = Revision{from}, .last = Revision{last}};
    }
    wire::DiskHistoryReply changes(const wire::DiskHistoryRequest& request, char who = 'r') {
        return std::get<wire::DiskHistoryReply>(ask(who, request).body);
    }
    std::vector<wire::RevisionSpan> timeline(const wire::TimelineRequest& request) {
        return std::get<wire::Timeline>(ask('r', request).body).spans;
    }
    // The span was applied between so long ago.
    wire::TimeSpan span(std::uint64_t first, std::uint64_t last, std::chrono::seconds first_age,
                        std::chrono::seconds last_age, std::chrono::seconds step = {}) const {
        return {Revision{first}, Revision{last}, store.time - first_age, store.time - last_age, step};
    }
    // Returns 0 if the node does not know it.
    std::uint64_t revision_at(std::chrono::milliseconds age) {
        const std::vector<wire::RevisionSpan> spans = timeline({.age = age});
        return spans.empty() ? 0 : spans.at(0).last.value;
    }
};

TEST_F(HistoryRequests, AReadGetsTheNewestChangesAndNoneBeyondThem) {
    changes(request_for(2, 99));
    EXPECT_EQ(store.blocks.back().end.revision, Revision{7});
    EXPECT_EQ(store.asked<wire::DiskHistoryRequest>().back().last, Revision{6});
    apply(machine::Put{.key = "app/k"});
    changes(request_for(2, 6));
    EXPECT_EQ(store.blocks.back().end.revision, Revision{7}) << "a read of older changes ends no block";
    changes(request_for(7, 7));
    EXPECT_EQ(store.asked<wire::DiskHistoryRequest>().back().last, Revision{7});

    store.queries.clear();
    const wire::DiskHistoryReply future = changes(request_for(8, 9));
    EXPECT_EQ(future.next, Revision{8});
    EXPECT_FALSE(future.is_gap);
    EXPECT_TRUE(store.asked<wire::DiskHistoryRequest>().empty());
}

TEST_F(HistoryRequests, ThePermissionMustCoverTheRangeAndOutlastTheRead) {
    wire::DiskHistoryRequest wider = request_for(2, 6);
    wider.range_end = "app1";
    EXPECT_EQ(code_of(ask('a', wider)), Code::permission_denied);
    EXPECT_TRUE(store.asked<wire::DiskHistoryRequest>().empty());
    EXPECT_EQ(code_of(ask('a', request_for(2, 6))), Code::ok);
    store.is_stalled = true;
    send('a', request_for(2, 6));
    change(revocation());
    store.is_stalled = false;
    EXPECT_EQ(error_in(replies_to('a')).code, Code::permission_denied);
}

TEST_F(HistoryRequests, WhatWasCompactedBeforeAGrantIsWithheld) {
    change(revocation());
    apply(machine::Compact{Revision{4}});
    change(grant_);
    for (const auto& [from, last, next] : {std::array<std::uint64_t, 3>{2, 6, 5}, {4, 6, 5}, {2, 3, 4}}) {
        const wire::DiskHistoryReply reply = changes(request_for(from, last), 'a');
        EXPECT_TRUE(reply.is_gap && reply.is_withheld);
        EXPECT_EQ(reply.next.value, next);
    }
    EXPECT_FALSE(changes(request_for(5, 6), 'a').is_gap);
    EXPECT_FALSE(changes(request_for(2, 6)).is_gap);
}

TEST_F(HistoryRequests, AnErasureOfAllKeysIsAGap) {
    apply(machine::Erase{{{"", true}}});
    EXPECT_EQ(store.erasures.through_of_all_keys(), Revision{6});
    const wire::DiskHistoryReply reply = changes(request_for(6, 9), 'a');
    EXPECT_TRUE(reply.is_gap && !reply.is_withheld);
    EXPECT_EQ(reply.next, Revision{7});
}

TEST_F(HistoryRequests, NoReplyHasAnErasedChangeThatTheFilesStillHave) {
    apply(machine::Erase{{{"app/k"}, {"other"}}});
    apply(machine::Put{.key = "app/k"});
    for (const auto& [key, revision] : {std::pair{"app/k", 6U}, {"app/l", 6U}, {"app/k", 7U}})
        store.changes.events.push_back({.kv = {.key = key, .mod_revision = Revision{revision}}});
    wire::DiskHistoryRequest request = request_for(6, 7);
    const wire::DiskHistoryReply older_client = changes(request);
    ASSERT_EQ(older_client.events.size(), 2U);
    EXPECT_EQ(older_client.events[0].kv.key, "app/l");
    EXPECT_THAT(older_client.unrecorded_prefixes, ::testing::ElementsAre("app/k"));
    request.reads = machine::level_shared_history;
    EXPECT_TRUE(changes(request).erased == std::vector<machine::ErasedKeys>{{"app/k"}});
    EXPECT_TRUE(changes(request).unrecorded_prefixes.empty());
    request.from = Revision{7};
    EXPECT_TRUE(changes(request).erased.empty());
}

TEST_F(HistoryRequests, ARestartedNodeRepeatsTheErasures) {
    apply(machine::Erase{{{"app/k"}}});
    store.erasures = {};
    cluster_.restart(1);
    cluster_.advance(2s);
    EXPECT_EQ(store.erasures.count, 1U);
}

TEST_F(HistoryRequests, AnErasureOfOneMemberAlsoDropsWhatIsNotRecordedYet) {
    EXPECT_EQ(code_of(ask('r', wire::EraseDiskHistoryRequest{})), Code::ok);
    EXPECT_EQ(store.asked<EraseBefore>().at(0).end, Revision{7});
    cluster_.advance(6s);
    EXPECT_TRUE(store.blocks.empty());
}

TEST_F(HistoryRequests, SixteenWaitAtMost) {
    store.is_stalled = true;
    for (int count = 0; count < 16; ++count)
        send('r', request_for(2, 6));
    EXPECT_TRUE(replies_to('r').empty());
    EXPECT_EQ(code_of(ask('r', request_for(2, 6))), Code::overloaded);
    store.is_stalled = false;
    EXPECT_EQ(replies_to('r').size(), 16U);
}

TEST_F(HistoryRequests, ATimelineBeginsWithTheRevisionBeforeItsFirstSpan) {
    store.spans = {span(3, 4, 50s, 40s), span(5, 6, 30s, 20s)};
    EXPECT_EQ(timeline({.from = Revision{3}}),
              (std::vector<wire::RevisionSpan>{
                  {Revision{2}, 50s, 50s}, {Revision{4}, 50s, 40s}, {Revision{6}, 30s, 20s}}));
    EXPECT_FALSE(store.blocks.empty()) << "the newest times were submitted first";
}

TEST_F(HistoryRequests, ARevisionWasCurrentOnlyIfTheNextOneIsKnownToBeLater) {
    store.spans = {span(3, 4, 50s, 40s), span(5, 6, 30s, 20s)};
    EXPECT_EQ(revision_at(35s), 4U);
    EXPECT_EQ(store.asked<TimesAround>().at(0).time, store.time - 35s);
    store.spans = {span(3, 4, 50s, 40s), span(6, 6, 30s, 20s)};
    EXPECT_EQ(revision_at(35s), 0U);
    store.spans = {span(3, 5, 50s, 40s)};
    EXPECT_EQ(revision_at(35s), 0U);
    store.spans = {span(3, 6, 50s, 40s)};
    EXPECT_EQ(revision_at(40s), 6U);
}

TEST_F(HistoryRequests, AClockThatWasBehindMakesARevisionLater) {
    store.spans = {span(3, 4, 50s, 40s), span(5, 6, 10s, 10s, 20s)};
    EXPECT_EQ(revision_at(20s), 4U);
    EXPECT_EQ(revision_at(21s), 0U);
    store.time += 20s;
    store.spans = {span(3, 6, 50s, 40s)};
    EXPECT_EQ(revision_at(20s), 6U);
    EXPECT_EQ(revision_at(21s), 0U);
}

}  // namespace
}  // namespace kvbus::node::testing
