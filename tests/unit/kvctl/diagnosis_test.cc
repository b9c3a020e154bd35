// What doctor finds, and what top shows.
#include "kvctl/monitor/diagnosis.h"

#include <gmock/gmock.h>

#include "base/latencies.h"
#include "base/queues/refusal.h"
#include "kvctl/monitor/top_screen.h"
#include "kvctl/offsite/findings.h"
#include "kvctl/undo/moments.h"

namespace kvbus::kvctl {
namespace {

using namespace std::chrono_literals;

class Doctor : public testing::Test {
  protected:
    Doctor() {
        for (std::uint64_t id = 1; id <= 3; ++id) {
            wire::NodeStatus status{{.header = {.node = NodeId{id}, .leader = NodeId{1}},
                                     .name = "n" + std::to_string(id),
                                     .version = "1",
                                     .role = id == 1 ? "leader" : "follower",
                                     .disk_free_bytes = 1 << 30,
                                     .uptime_ms = 10'000}};
            for (std::uint64_t other = 1; other <= 3; ++other)
                if (other != id) status.peers.push_back({NodeId{other}, "n" + std::to_string(other)});
            survey_.push_back({{NodeId{id}, status.name}, MemberReport{status}});
        }
    }

    wire::NodeStatus& node(std::size_t id) { return survey_.at(id - 1).answer->status; }
    [[nodiscard]] std::string found() const {
        std::string all;
        for (const Finding& finding : diagnose(survey_))
            all += finding.kind + ": " + finding.what + "\n";
        return all;
    }

    Survey survey_;
};

TEST_F(Doctor, FindsNothingInAHealthyCluster) {
    EXPECT_EQ(found(), "");
}

TEST_F(Doctor, WarnsOfACopyThatFailsLagsOrHasNoUploader) {
    const auto found_with = [&](std::uint64_t uploader, Moment age, bool is_failing) {
        node(2).offsite_copies = {{"s3://b", uploader, {}, age, true, is_failing}};
        return found();
    };
    EXPECT_EQ(found_with(1, 5min, false), "");
    EXPECT_EQ(found_with(1, 301s, false),
              "offsite: the off-site copy s3://b has all writes up to 301 s ago\n");
    EXPECT_THAT(found_with(1, 1s, true), testing::EndsWith("ago, and its store fails\n"));
    EXPECT_THAT(found_with(0, 1s, false), testing::EndsWith("ago, and no uploader runs\n"));
}

TEST_F(Doctor, TakesTheAgeOfACopyFromTheBestInformedMember) {
    const auto copy = [](Moment age, bool is_known) {
        return wire::OffsiteCopy{.url = "s3://b", .age = age, .is_age_known = is_known};
    };
    const std::array best_first{copy(2s, true), copy(3s, true), copy(4s, false), copy(1s, false)};
    for (std::size_t one = 0; one < best_first.size(); ++one) {
        for (std::size_t other = 0; other < best_first.size(); ++other) {
            node(1).offsite_copies = {best_first[one]};
            node(2).offsite_copies = {best_first[other]};
            EXPECT_EQ(offsite::copies_in(survey_).at(0).age, best_first[std::min(one, other)].age);
        }
    }
    EXPECT_THAT(offsite::retention_text({&node(1), 1}), testing::EndsWith("until you delete its objects\n"));
}

TEST_F(Doctor, NamesTheShortResourceAndWhoCausesAnOverload) {
    node(1).load_by_client = {{"cron at 10.0.0.8", 5, 1000}, {"app at 10.0.0.9", 3, 1000}};
    node(2).load_by_client = {{"app at 10.0.0.9", 4, 1000}};
    node(1).load_by_prefix = {{"/jobs/", 12, 3000}};
    node(1).refusals = {{"backlog", 100, 0}};
    node(2).queue_wait_us = 1'000'000;
    EXPECT_EQ(found(), "");

    node(2).queue_wait_us = 2'500'000;
    EXPECT_THAT(found(),
                testing::MatchesRegex(
                    "overload: calls wait up to 2500 ms at n2: .* the network is short. Most load comes from "
                    "app at 10.0.0.9 .7 calls and .*, cron at 10.0.0.8 .*, and is on /jobs/ .12 calls .*"));
    node(3).sync_us = 60'000;
    EXPECT_THAT(found(), testing::HasSubstr("the disk of n3 is short"));
    node(2).api_busy_permille = 800;
    EXPECT_THAT(found(), testing::HasSubstr("the processor of n2 is short"));
    node(1).memory_pressure = 3;
    EXPECT_THAT(found(), testing::HasSubstr("the memory of n1 is short"));
}

TEST_F(Doctor, BlamesMemoryThenTheProcessorThenTheDiskEachFromItsThreshold) {
    node(1).queue_wait_us = 1'000'000;
    EXPECT_EQ(found(), "");
    ++node(1).queue_wait_us;
    const std::tuple<std::uint64_t&, std::uint64_t, const char*> causes[] = {
        {node(2).sync_us, 50'000, "the disk of n2 is short"},
        {node(3).api_busy_permille, 750, "the processor of n3 is short"},
        {node(2).memory_pressure, 3, "the memory of n2 is short"}};
    for (const auto& [figure, threshold, text] : causes) {
        figure = threshold - 1;
        EXPECT_THAT(found(), testing::Not(testing::HasSubstr(text)));
        figure = threshold;
        EXPECT_THAT(found(), testing::HasSubstr(text));
    }
}

TEST_F(Doctor, EachRefusalForABacklogNamesAResource) {
    for (const Refusal reason : {Refusal::backlog, Refusal::overload, Refusal::late_write,
                                 Refusal::request_memory, Refusal::node_memory}) {
        node(2).refusals = {{std::string(text_of(reason).label), 9, 0}};
        EXPECT_EQ(found(), "");
        node(2).refusals.front().recent = 1;
        EXPECT_THAT(found(), testing::HasSubstr("the network is short"));
    }
}

TEST_F(Doctor, SaysWhenALevelIsHeldOrCanNoLongerBe) {
    const auto found_at = [&](std::uint64_t held_level, std::uint64_t level) {
        for (const std::size_t id : {1, 2, 3}) {
            node(id).held_level = held_level;
            node(id).level = level;
            node(id).reads_level = 20;
        }
        return found();
    };
    EXPECT_THAT(found_at(18, 19), testing::HasSubstr("hold-level is 18, but the cluster is at level 19"));
    EXPECT_THAT(found_at(19, 19), testing::HasSubstr("held at level 19, and its release supports 20"));
    node(3).reads_level = 19;  // The upgrade is not complete.
    EXPECT_THAT(found(), testing::Not(testing::HasSubstr("held-level")));
    EXPECT_EQ(found_at(20, 20), "");
    EXPECT_THAT(found_at(0, 19), testing::Not(testing::HasSubstr("held-level")));
}

TEST_F(Doctor, BlamesNoResourceForALimitOnOneKindOfCall) {
    node(1).refusals = {{"workers", 100, 7}};
    EXPECT_EQ(found(), "overload: n1 has just refused 7 calls (workers)\n");
    node(1).refusals = {{"overload", 100, 7}};
    EXPECT_THAT(found(), testing::HasSubstr("7 calls (overload): processors and disks have time to spare"));
}

TEST_F(Doctor, FindsSettingsThatDifferInMoreThanSpelling) {
    survey_[0].answer->settings = {{"history-bytes", "1MiB"}};
    survey_[1].answer->settings = {{"history-bytes", "1048576"}};
    EXPECT_EQ(found(), "");
    survey_[2].answer->settings = {{"history-bytes", "2MiB"}};
    EXPECT_THAT(found(), testing::StartsWith("settings-differ: the members differ in history-bytes"));
}

TEST_F(Doctor, NamesTheMemberForWhichWritesWait) {
    node(1).slows_writes = 1;
    node(1).slows_writes_for = "n3";
    EXPECT_EQ(found(), "catch-up: n1 slows the writes down, so that n3 can catch up\n");
}

TEST_F(Doctor, JudgesAnOffsiteCopyByTheBestInformedMember) {
    node(1).offsite_copies = {{.url = "s3://b", .uploader = 1, .age = 1h}};
    EXPECT_EQ(found(), "offsite: the off-site copy s3://b has not been complete for at least 3600 s\n");
    node(2).offsite_copies = {{.url = "s3://b", .uploader = 1, .age = 301s, .is_age_known = true}};
    EXPECT_EQ(found(), "offsite: the off-site copy s3://b has all writes up to 301 s ago\n");
    node(3).offsite_copies = {{.url = "s3://b", .uploader = 1, .age = 300s, .is_age_known = true}};
    EXPECT_EQ(found(), "");
    node(3).offsite_copies[0].is_failing = true;
    EXPECT_THAT(found(), testing::EndsWith("300 s ago, and its store fails\n"));
    node(3).offsite_copies[0].uploader = 0;
    EXPECT_THAT(found(), testing::EndsWith("300 s ago, and no uploader runs\n"));
}

TEST_F(Doctor, FindsAnEvenNumberOfVoters) {
    survey_.push_back({{NodeId{4}, "n4"}, MemberReport{node(3)}});
    node(4).header.node = NodeId{4};
    EXPECT_EQ(found(), "even-voters: 4 voters survive no more failures than 3\n");
}

TEST_F(Doctor, ExaminesTheWitnessByTheMemberThatHasHeardItLast) {
    survey_.pop_back();
    for (const std::size_t id : {1, 2}) {
        node(id).witnesses = {NodeId{3}};
        node(id).witness_version = "1";
        node(id).witness_report = {.disk_free_bytes = 64 << 20, .disk_free_min_bytes = 64 << 20};
    }
    EXPECT_EQ(found(), "");
    node(1).witness_lacks_record = 1;
    node(1).peers[1].silence_ms = 900;
    node(2).witness_version = "0.9";
    node(2).witness_report.disk_free_bytes = 30 << 20;
    node(2).witness_report.certificate = {"peer.crt", 3600, 1};
    EXPECT_EQ(found(),
              "witness-record: the witness n3 has not stored the record of the leader n1\n"
              "certificate-expiry: a certificate in peer.crt of the witness n3 expires in 1h0m0s\n"
              "disk-nearly-full: the disk of the witness n3 has only 32 MB free\n"
              "mixed-versions: the members run different releases: 0.9 on n3, 1 on n1 n2\n");
}

// The witness is node 3. It has no client port, so only the members report on it.
class DoctorBesideWitness : public Doctor {
  protected:
    DoctorBesideWitness() {
        survey_.pop_back();
        for (const std::size_t id : {1, 2}) {
            node(id).witnesses = {NodeId{3}};
            node(id).witness_version = "1";
        }
    }
};

TEST_F(DoctorBesideWitness, CountsTheReleaseOfTheWitness) {
    node(1).witness_version = node(2).witness_version = "2";
    EXPECT_EQ(found(), "mixed-versions: the members run different releases: 1 on n1 n2, 2 on n3\n");
    node(2).version = "2";
    EXPECT_EQ(found(), "mixed-versions: the members run different releases: 1 on n1, 2 on n2 n3\n");
}

TEST_F(DoctorBesideWitness, DoesNotBlameTheWitnessForASplit) {
    for (const std::size_t id : {1, 2}) {
        node(id).role = "follower";
        node(id).header.leader = {};
        node(id).peers[1].silence_ms = 60'000;
        node(id).alarms = {{.type = "SPLIT"}};
    }
    EXPECT_EQ(found(),
              "no-leader: no member says that it leads\n"
              "alarm: n1 has the alarm SPLIT\n"
              "alarm: n2 has the alarm SPLIT\n");
}

TEST_F(DoctorBesideWitness, PassesOverAMemberThatHasNoReportOfTheWitness) {
    node(1).witness_version = "";
    EXPECT_EQ(found(), "");
    node(2).witness_version = "";
    EXPECT_EQ(found(), "");
}

TEST_F(DoctorBesideWitness, DoesNotBlameAWitnessWithoutAVoteForTheOneThatVotes) {
    for (const std::size_t id : {1, 2}) {
        node(id).peers.push_back({NodeId{4}, "n4"});
        node(id).peers.back().is_learner = true;
        node(id).witnesses.push_back(NodeId{4});
        node(id).witness_version = "2";
        node(id).witness_report.disk_free_min_bytes = 1;
    }
    node(1).witness_lacks_record = 1;
    EXPECT_EQ(found(),
              "witness-record: the witness n3 has not stored the record of the leader n1\n"
              "disk-nearly-full: the disk of the witness n3 has only 0 B free\n"
              "mixed-versions: the members run different releases: 1 on n1 n2, 2 on n3\n");
}

TEST_F(DoctorBesideWitness, ReadsTheCertificateOfTheWitnessByTheClockOfAMember) {
    node(1).witness_report.certificate = {"peer.crt", 3600, 1};
    node(1).time_of_day_ms = 3'600'000;
    EXPECT_EQ(found(), "certificate-expiry: a certificate in peer.crt of the witness n3 has expired\n");
}

TEST_F(DoctorBesideWitness, TellsAMajorityThatWaitsForAMemberFromAMinority) {
    survey_[0].answer = Error{Code::connection, "refused"};
    node(2).header.leader = {};
    EXPECT_THAT(found(), testing::HasSubstr("no member says that it leads; 2 of 3 voters run"));
    node(2).alarms.push_back({std::string(wire::witness_alarm)});
    EXPECT_THAT(found(), testing::HasSubstr("no member says that it leads, although 2 of 3 voters run"));
    node(2).peers[1].silence_ms = 9000;
    EXPECT_THAT(found(), testing::HasSubstr("no member says that it leads; 1 of 3 voters run"));
}

TEST_F(Doctor, ADeadMemberLeavesNoMargin) {
    survey_[2].answer = Error{Code::connection, "refused"};
    EXPECT_EQ(found(), "no-answer: n3 does not answer: refused\n");  // its leader hears it
    node(1).peers[1].silence_ms = 9000;
    EXPECT_THAT(found(),
                testing::EndsWith("no-margin: 2 of 3 voters run: one more failure stops the cluster\n"));
    node(1).role = "follower";
    EXPECT_THAT(found(), testing::HasSubstr("no-leader"));
}

TEST_F(Doctor, TellsALinkThatWorksOneWayFromOneThatDoesNot) {
    node(3).peers[1].silence_ms = 9000;
    EXPECT_EQ(found(), "one-way-link: n3 hears nothing from n2, which runs and hears it\n");
    node(2).peers[1].silence_ms = 9000;
    EXPECT_EQ(found(), "no-link: n2 and n3 run, and do not hear each other\n");
}

TEST_F(Doctor, BlamesTheClockThatDiffersFromMost) {
    survey_[0].answer->clock_offset = -90s;
    EXPECT_EQ(found(), "clock: the clock of n1 is 1m30s behind\n");
    survey_[1].answer->clock_offset = survey_[2].answer->clock_offset = -90s;
    EXPECT_EQ(found(), "clock: the clock of this machine is 1m30s ahead\n");
}

TEST_F(Doctor, FindsTheTroubleOfSingleNodes) {
    node(1).sync_us = 500'000;
    node(1).peers[0].runs_twice = node(3).peers[1].runs_twice = true;
    node(2).disk_free_min_bytes = 1000 << 20;
    node(3).memory_bytes = 900;
    node(3).memory_limit_bytes = 1000;
    node(3).version = "2";
    EXPECT_EQ(found(),
              "copy: n2 runs twice, from a copied data directory; writes can be lost\n"
              "slow-disk: a sync of n1 takes 500 ms\n"
              "disk-nearly-full: the disk of n2 has only 1.1 GB free\n"
              "memory-nearly-full: n3 uses 900 B of its 1.0 kB\n"
              "mixed-versions: the members run different releases: 1 on n1 n2, 2 on n3\n");
}

TEST_F(Doctor, TopShowsTheRatesSinceItsLastScreen) {
    TopScreen top;
    node(1).requests = {{"put", {}}, {"watch", {}}};
    record(node(1).requests[0].latencies, 1s, 77);
    (void)top.next(survey_, 80);
    node(1).uptime_ms += 2000;
    node(1).peers[0].lag = 7;
    record(node(1).requests[0].latencies, 2ms, 500);
    record(node(1).requests[1].latencies, 5s, 500);
    survey_[2].answer = Error{Code::connection, "refused"};
    EXPECT_THAT(top.next(survey_, 80),
                testing::HasSubstr("NAME  ROLE       LAG  REQ/S    P99  SYNC  BUSY  MEMORY    FREE  CONNS\n"
                                   "n1    leader       -    250  2.0ms     -    0%     0 B  1.1 GB      0\n"
                                   "n2    follower     7      0      -     -    0%     0 B  1.1 GB      0\n"
                                   "n3    no answer\n\n"
                                   "Requests a second: 250, at most 250\n"));
}

TEST(TimeOfDay, IsReadAsLogsAndPeopleWriteIt) {
    constexpr std::chrono::seconds moment{1'798'293'780};
    for (const char* text : {"2026-12-26T14:03:00Z", "2026-12-26 14:03Z", "2026-12-26T15:03:00+01:00",
                             "2026-12-26 09:03:00 -0500", "2026-12-26 14:03:00 UTC"})
        EXPECT_EQ(parse_time_of_day(text), moment) << text;
    EXPECT_EQ(parse_time_of_day("2026-12-26T14:03:00.123456Z"), moment + 123ms);
    for (const char* text : {"", "noon", "2026-12-26", "2026-02-30T14:03Z", "2026-12-26T24:03Z",
                             "2026-12-26T14:03:Z", "26-12-26T14:03Z", "2026-12-26 14:03 CET"})
        EXPECT_EQ(parse_time_of_day(text), std::nullopt) << text;
}

}  // namespace
}  // namespace kvbus::kvctl
