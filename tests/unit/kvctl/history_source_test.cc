// How kvctl puts the members' histories on disk together, and when it warns that a member is the last holder.
#include "kvctl/history/history_source.h"

#include <map>
#include <thread>

#include <gmock/gmock.h>

#include "client/extensions.h"
#include "kvctl/history/last_holder.h"

namespace kvbus::kvctl {
namespace {

// Three members behind pipes. Change them only between the client's calls.
class ScriptedMembers {
  public:
    using Answer = std::function<Result<wire::DiskHistoryReply>(const wire::DiskHistoryRequest&)>;
    struct Script {
        wire::NodeStatus status;
        Answer history = [](const wire::DiskHistoryRequest&) {
            return Error{Code::unsupported, "it has none"};
        };
        int reads = 0;
    };

    ScriptedMembers() {
        for (std::uint64_t id = 1; id <= 3; ++id) {
            const std::string name = "n" + std::to_string(id), url = "tcp://" + name + ":4370";
            roster.members.push_back({NodeId{id}, name, "tcp://" + name + ":4371", url});
            wire::NodeStatus& status = scripts_[url].status;
            status.header = {.cluster = ClusterId{7}, .node = NodeId{id}, .leader = NodeId{1}};
            status.name = name;
            status.level = machine::level_newest.value;
            status.disk_history_enabled = 1;
        }
        roster.header = member(1).status.header;
        globals.endpoints = {roster.members.front().client_url};
        globals.timeout = std::chrono::milliseconds{100};  // The wait for a member that is behind.
        client = client::make_hosted({.endpoints = globals.endpoints, .timeout = std::chrono::minutes{1}},
                                     {.dial = [this](const std::string& url) { return dial(url); }});
    }
    ~ScriptedMembers() {
        client.reset();
        server_.request_stop();
        wake_->wake();
    }
    ScriptedMembers(const ScriptedMembers&) = delete;
    ScriptedMembers& operator=(const ScriptedMembers&) = delete;

    Script& member(int id) { return scripts_.at("tcp://n" + std::to_string(id) + ":4370"); }

    client::Roster roster;
    Globals globals;
    std::unique_ptr<Client> client;

  private:
    std::shared_ptr<FramePipe> dial(const std::string& url) {
        const std::lock_guard lock(mutex_);
        const auto pipe = std::make_shared<FramePipe>(wake_);
        pipe->accept();
        pipes_.emplace(url, pipe);
        return pipe;
    }

    void serve(const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            PollSet polled;
            polled.add(wake_->fd());
            polled.wait(std::chrono::minutes{1});
            wake_->clear();
            const std::lock_guard lock(mutex_);
            for (const auto& [url, pipe] : pipes_) {
                while (const std::optional<std::string> frame = pipe->requests.pop())
                    for (wire::RequestReader reader(*frame); !reader.done();)
                        answer(scripts_.at(url), std::get<wire::Request>(reader.next()), pipe->replies);
                pipe->replies.flush();
            }
        }
    }

    void answer(Script& script, const wire::Request& request, FrameQueue& replies) const {
        const wire::ReplyHead head{request.id, wire::type_of(request), script.status.header};
        std::string reply;
        if (head.type == wire::RequestType::status) wire::append_status_reply(reply, head, script.status);
        if (head.type == wire::RequestType::members) wire::append_members_reply(reply, head, roster.members);
        if (const auto* read = std::get_if<wire::DiskHistoryRequest>(&request.body)) {
            ++script.reads;
            const Result<wire::DiskHistoryReply> found = script.history(*read);
            if (found) wire::append_disk_history_reply(reply, head, *found);
            if (!found) wire::append_error_reply(reply, head, found.error().code, found.error().message);
        }
        if (!reply.empty()) replies.push(std::move(reply));
    }

    std::map<std::string, Script> scripts_;
    const std::shared_ptr<Wake> wake_ = std::make_shared<Wake>();
    std::mutex mutex_;
    std::multimap<std::string, std::shared_ptr<FramePipe>> pipes_;
    std::jthread server_{[this](const std::stop_token& stop) { serve(stop); }};
};

class HistoryOfMembers : public testing::Test, protected ScriptedMembers {
  protected:
    // A member that has these revisions, and sends one at a time.
    static Answer having(std::set<std::uint64_t> revisions, const wire::DiskHistoryReply& more = {}) {
        return [revisions = std::move(revisions), more](const wire::DiskHistoryRequest& request) {
            wire::DiskHistoryReply reply = more;
            const auto next = revisions.lower_bound(request.from.value);
            reply.is_gap = next == revisions.end() || *next > request.from.value;
            reply.next.value =
                next == revisions.end() ? request.last.value + 1 : *next + (reply.is_gap ? 0 : 1);
            if (!reply.is_gap) reply.events = {{.kv = {.key = "k", .mod_revision = request.from}}};
            return reply;
        };
    }
    static Answer failing(Code code) {
        return [code](const wire::DiskHistoryRequest&) { return Error{code, "failed"}; };
    }

    // Returns the revisions up to `last` and the gaps, such as "2 [3-4] 5 ".
    std::string read(std::uint64_t last) {
        std::string text;
        const Result<bool> done = source.read_disks(
            {.key = "k", .last = Revision{last}},
            [&](const std::vector<WatchEvent>& changes) {
                text += std::to_string(changes.at(0).kv.mod_revision.value) + " ";
                return true;
            },
            [&](const HistoryGap& found) {
                text +=
                    "[" + std::to_string(found.first.value) + "-" + std::to_string(found.last.value) + "] ";
                gap = found;
                return true;
            });
        return done ? text : done.error().message;
    }
    void set_reach(int id, std::uint64_t first_revision, std::uint64_t reach_ms) {
        member(id).status.disk_history_first_revision = first_revision;
        member(id).status.disk_history_reach_ms = reach_ms;
    }

    HistorySource source{globals, *client};
    HistoryGap gap;
};

TEST_F(HistoryOfMembers, AGapIsWhatAllOfThemLack) {
    member(1).history = having({2, 9});
    member(2).history = having({3, 4, 7});
    EXPECT_EQ(read(10), "2 3 4 [5-6] 7 [8-8] 9 [10-10] ");
    EXPECT_EQ(gap.text(), "revision 10 is compacted, and in no member's history on disk");
    EXPECT_EQ(member(3).reads, 1) << "a member without a history is asked once";
}

TEST_F(HistoryOfMembers, TheMemberThatHasAnsweredIsAskedFirst) {
    member(1).history = member(2).history = having({});
    member(3).history = having({2, 3, 4, 5});
    EXPECT_EQ(read(5), "2 3 4 5 ");
    EXPECT_EQ(member(1).reads + member(2).reads, 2);
}

TEST_F(HistoryOfMembers, AReadEndsWhenItsCallerSaysSo) {
    member(1).history = having({2, 5});
    const wire::DiskHistoryRequest request{.key = "k", .last = Revision{5}};
    const auto always = [](bool answer) { return [answer](const auto& /*found*/) { return answer; }; };
    EXPECT_FALSE(*source.read_disks(request, always(false), always(true)));
    EXPECT_FALSE(*source.read_disks(request, always(true), always(false)));
    EXPECT_TRUE(*source.read_disks(request, always(true), always(true)));
    const Error error = source.read_disks(request, always(true)).error();
    EXPECT_EQ(error.code, Code::compacted);
    EXPECT_EQ(error.first_revision, 4U);
    EXPECT_THAT(error.message, testing::StartsWith("revisions 3 to 4 are compacted"));
}

TEST_F(HistoryOfMembers, AGapWithinARevisionIsFollowedByAWholeRevision) {
    member(1).history = [](const wire::DiskHistoryRequest& request) -> Result<wire::DiskHistoryReply> {
        EXPECT_TRUE(request.from == Revision{2} || request.offset == 0);
        if (request.from == Revision{2} && request.offset == 0)
            return wire::DiskHistoryReply{.next = Revision{2}, .next_offset = 5};
        return having({3})(request);
    };
    EXPECT_EQ(read(3), "[2-2] 3 ");
}

TEST_F(HistoryOfMembers, AGapNamesTheMembersThatMightHaveHadIt) {
    member(1).history = having({});
    member(2).history = failing(Code::io);
    member(3).history = [](const wire::DiskHistoryRequest& request) {
        return wire::DiskHistoryReply{.next = request.from};
    };
    EXPECT_EQ(read(5), "[2-5] ");
    EXPECT_THAT(gap.text(), testing::MatchesRegex("revisions up to 5 are .*n2.*failed; .*n3.* is behind\\)"));
}

TEST_F(HistoryOfMembers, AMemberThatIsBehindIsWaitedFor) {
    globals.timeout = std::chrono::minutes{1};
    member(1).history = having({});
    member(2).history = [this](const wire::DiskHistoryRequest& request) {
        return member(2).reads < 3 ? wire::DiskHistoryReply{.next = request.from} : having({2})(request);
    };
    EXPECT_EQ(read(2), "2 ");
}

TEST_F(HistoryOfMembers, TheCallersFaultIsNoGap) {
    for (const Code code : {Code::permission_denied, Code::unauthenticated, Code::invalid_argument}) {
        member(1).history = failing(code);
        EXPECT_THAT(read(2), testing::HasSubstr("failed"));
    }
    member(1).history = having({}, {.is_withheld = true});
    member(2).history = having({});
    EXPECT_EQ(read(5), "[2-5] ");
    EXPECT_THAT(gap.error().message, testing::EndsWith("root can read them"));
}

TEST_F(HistoryOfMembers, KeysThatWereNotRecordedOrWereErasedAreNamed) {
    member(1).history = having({2}, {.unrecorded_prefixes = {"skip/"}, .erased = {{"one"}, {"all/", true}}});
    read(2);
    for (const char* key : {"skip/a", "one", "all/a"})
        EXPECT_TRUE(source.is_unrecorded(key)) << key;
    for (const char* key : {"skip", "one/a", "a/skip/"})
        EXPECT_FALSE(source.is_unrecorded(key)) << key;
    EXPECT_TRUE(source.is_wholly_unrecorded({"skip/a", "skip0"}));
    EXPECT_TRUE(source.is_wholly_unrecorded({"all/", "all0"}));
    EXPECT_FALSE(source.is_wholly_unrecorded({"skip/a", "skip1"}));
    EXPECT_FALSE(source.is_wholly_unrecorded({"one", "onf"}));
    EXPECT_EQ(source.unrecorded_warning({"b", "p"}), R"(the old values of "one" were erased)");
    EXPECT_THAT(*source.unrecorded_warning({"p", "t"}), testing::EndsWith(R"("skip/" (disk-history-skip))"));
    EXPECT_EQ(source.unrecorded_warning({"a", "z"}, [](const std::string& key) { return key == "all/"; }),
              R"(the old values of the prefix "all/" were erased)");

    source.note_proven("skip/a");
    EXPECT_FALSE(source.is_unrecorded("skip/a"));
    EXPECT_EQ(source.unrecorded_warning({"skip/a", ""}), std::nullopt);
    EXPECT_NE(source.unrecorded_warning({"skip/a", "skip/b"}), std::nullopt);
}

TEST_F(HistoryOfMembers, TheReachIsThatOfTheLongestHistory) {
    EXPECT_FALSE(source.reach_on_disk());
    set_reach(1, 50, 1000);
    set_reach(2, 20, 4000);
    set_reach(3, 30, 3000);
    EXPECT_EQ(source.reach_on_disk()->first, Revision{19});
    EXPECT_EQ(source.reach_on_disk()->age, std::chrono::seconds{4});
}

TEST_F(HistoryOfMembers, OnlyAMemberWithATenthMoreThanAllOthersIsTheLastHolder) {
    const auto warning = [&] {
        LastHolder holder(NodeId{1});
        holder.examine(*client, roster);
        return holder.warning().value_or("");
    };
    EXPECT_EQ(warning(), "");
    set_reach(1, 10, 100'000);
    EXPECT_THAT(warning(), testing::MatchesRegex("only n1 has .* only to the last compaction"));
    set_reach(2, 11, 89'999);
    set_reach(3, 90, 1000);
    EXPECT_THAT(warning(), testing::HasSubstr("undo reaches back to"));
    set_reach(2, 11, 90'000);
    EXPECT_EQ(warning(), "");
    set_reach(2, 10, 1000);
    EXPECT_EQ(warning(), "");
}

TEST_F(HistoryOfMembers, WaitingForTheLastHolderHelpsOnlyWhileOthersCopyOrCatchUp) {
    const auto helps = [&](std::uint64_t later_first, NodeId successor = {}) {
        LastHolder holder(NodeId{1});
        set_reach(1, 10, 100'000);
        for (const std::uint64_t first : {std::uint64_t{50}, later_first}) {
            set_reach(2, first, 1000);
            holder.examine(*client, roster, successor);
        }
        return holder.is_being_copied();
    };
    EXPECT_TRUE(helps(49));
    EXPECT_FALSE(helps(50));
    EXPECT_FALSE(helps(10)) << "the copy is complete";
    EXPECT_TRUE(helps(50, NodeId{3}));
    member(1).status.level = machine::level_shared_history.value - 1;
    EXPECT_FALSE(helps(49));
    ++member(1).status.level;
    member(2).status.disk_history_enabled = member(3).status.disk_history_enabled = 0;
    EXPECT_FALSE(helps(49));
}

}  // namespace
}  // namespace kvbus::kvctl
