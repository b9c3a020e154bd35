// The rules that the services KV and Maintenance add to the node's own.
#include "base/version.h"
#include "etcd/calls/api.h"

namespace kvbus::etcd {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class Services : public ::testing::Test, protected TestApi {
  protected:
    TestCall& hash_at(std::int64_t at) {
        pb::AtRevision request;
        request.set_revision(at);
        return call("Maintenance/HashKV", request);
    }
    Status downgrade(pb::Downgrade::Action action, const std::string& version, std::uint64_t level,
                     std::uint64_t held_level = 0) {
        change_status = [=](wire::NodeStatus& status) {
            status.level = level;
            status.held_level = held_level;
        };
        pb::Downgrade request;
        request.set_action(action);
        request.set_version(version);
        return *call("Maintenance/Downgrade", request).status;
    }
    // The client does not read, so the snapshot stops after its first piece.
    TestCall& begin_snapshot() {
        TestCall& snapshot = start("Maintenance/Snapshot", pb::Empty());
        snapshot.window = 0;
        settle_until([&] { return !snapshot.body.empty() || snapshot.has_ended(); });
        return snapshot;
    }
    [[nodiscard]] std::vector<bool> which_reads_were_serializable() const {
        std::vector<bool> all;
        for (const wire::RangeRequest& read : sent<wire::RangeRequest>())
            all.push_back(read.serializable);
        return all;
    }
};

TEST_F(Services, TheQuotaCountsThePutsOfTheLargerBranch) {
    options.quota_bytes = gateway.cluster.state_bytes() + 100;
    intercept = [](wire::Request& request) {
        return std::holds_alternative<machine::Command>(request.body) ? std::optional(Error{Code::damaged})
                                                                      : std::nullopt;
    };
    const auto is_refused = [&](std::string_view method, const Message& request) {
        return call(method, request).status == Status(errors::no_space);
    };
    for (const std::size_t bytes : {100, 101}) {
        EXPECT_EQ(is_refused("KV/Put", put_of("k", std::string(bytes - 1, 'v'))), bytes > 100);
        pb::Txn txn;
        *txn.add_success()->mutable_request_put() = put_of("a", std::string(90, 'v'));
        *txn.add_failure()->mutable_request_put() = put_of("b", std::string(49, 'v'));
        *txn.add_failure()->mutable_request_txn()->add_success()->mutable_request_put() =
            put_of("c", std::string(bytes - 51, 'v'));
        EXPECT_EQ(is_refused("KV/Txn", txn), bytes > 100);
    }
    options.quota_bytes = 1;
    pb::Txn deletes;
    deletes.add_success()->mutable_request_delete_range()->set_key("a");
    EXPECT_FALSE(is_refused("KV/Txn", deletes));
}

TEST_F(Services, TheAlarmOfTheQuotaLastsUntilTheRefusedWriteWouldFit) {
    options.quota_bytes = gateway.cluster.state_bytes() + 100;
    EXPECT_FALSE(gateway.has_quota_for(200));
    options.quota_bytes += 99;
    advance(1s);
    EXPECT_EQ(gateway.alarms_with({{.type = "WITNESS"}}).at(0).type, "NOSPACE");
    EXPECT_EQ(gateway.alarms_with({{.type = "CORRUPT"}}).size(), 1U);
    ++options.quota_bytes;
    advance(1s);
    EXPECT_TRUE(gateway.alarms_with({{.type = "WITNESS"}}).empty());
}

TEST_F(Services, ASerializableReadIsNoOlderThanWhatWasSent) {
    pb::Range local = range_of("a");
    local.set_serializable(true);
    shared.note_revision_sent(revision());
    call("KV/Range", local);
    EXPECT_THAT(which_reads_were_serializable(), ::testing::ElementsAre(true));
    forget_requests();
    shared.note_revision_sent(Revision{revision().value + 1});
    call("KV/Range", local);
    EXPECT_THAT(which_reads_were_serializable(), ::testing::ElementsAre(true, true, false));
}

TEST_F(Services, ARevisionThatTheLocalNodeLacksMayExistElsewhere) {
    pb::Range local = range_of("a");
    local.set_serializable(true);
    local.set_revision(9);
    EXPECT_EQ(call("KV/Range", local).status, Status(errors::future_revision));
    EXPECT_FALSE(which_reads_were_serializable().back());
}

TEST_F(Services, AReplyThatHasNoMemoryIsReadAgainInPagesButAWriteIsNotRepeated) {
    put("large", std::string(100'000, 'v'));
    pb::Txn reads, writes;
    *reads.add_success()->mutable_request_range() = range_of("large");
    writes = reads;
    *writes.add_failure()->mutable_request_put() = put_of("other", "");
    Quota::Charge others(shared.unsent_bytes);
    others.set(shared.unsent_bytes.capacity() - 50'000);
    const pb::Range small = range_of("absent"), large = range_of("large");
    for (const auto& [method, request, is_paged] :
         {std::tuple<const char*, const Message*, bool>{"KV/Range", &small, false},
          {"KV/Range", &large, true},
          {"KV/Txn", &reads, true},
          {"KV/Txn", &writes, false}}) {
        const std::uint64_t pins = gateway.pins;
        EXPECT_EQ(call(method, *request).status, Status{});
        EXPECT_EQ(gateway.pins > pins, is_paged) << request->ShortDebugString();
    }
}

TEST_F(Services, TheHashOfARevisionStaysTheSame) {
    std::vector<std::uint32_t> hashes;
    const auto note = [&] { hashes.push_back(hash_at(0).reply<pb::HashReply>().hash()); };
    for (const char* key : {"a", "b", "a", "c"}) {
        put(key, std::to_string(hashes.size()));
        note();
    }
    apply(machine::Delete{.key = "a", .range_end = "c"});
    note();
    EXPECT_EQ(std::set(hashes.begin(), hashes.end()).size(), 5U);
    EXPECT_EQ(hash_at(2).reply<pb::HashReply>().compact_revision(), -1);
    apply(machine::Compact{.revision = Revision{3}});
    for (std::int64_t at = 3; at <= 6; ++at) {
        const auto reply = hash_at(at).reply<pb::HashReply>();
        EXPECT_EQ(reply.hash(), hashes.at(static_cast<std::size_t>(at - 2))) << at;
        EXPECT_EQ(reply.hash_revision(), at);
        EXPECT_EQ(reply.compact_revision(), 3);
        EXPECT_EQ(reply.header().revision(), 6);
    }
    EXPECT_EQ(hash_at(2).status, Status(errors::compacted));
    EXPECT_EQ(hash_at(7).status, Status(errors::future_revision));

    intercept = [this](wire::Request& request) -> std::optional<Error> {
        if (std::holds_alternative<wire::WatchRequest>(request.body)) put("meanwhile", "v");
        return std::nullopt;
    };
    EXPECT_EQ(hash_at(4).reply<pb::HashReply>().hash(), hashes.at(2));
}

TEST_F(Services, NoHashIsGivenThatOtherMembersWouldContradict) {
    EXPECT_EQ(hash_at(0).status, Status{}) << "without keys, the sum is zero";
    put("a", "v");
    change_status = [](wire::NodeStatus& status) { status.records_hash = 0; };
    EXPECT_EQ(hash_at(0).status->code, GrpcCode::unavailable);
    change_status = [](wire::NodeStatus& status) { status.level = 18; };
    EXPECT_EQ(hash_at(1).status, Status{});
    change_status = [](wire::NodeStatus& status) { status.level = 17; };
    EXPECT_EQ(hash_at(1).status->code, GrpcCode::unimplemented);
    EXPECT_EQ(hash_at(2).reply<pb::HashReply>().hash(),
              call("Maintenance/Hash", pb::Empty()).reply<pb::HashReply>().hash());
}

TEST_F(Services, ADowngradeNeedsAReleaseThatHasTheClustersLevel) {
    const std::pair<const char*, std::uint64_t> levels[] = {
        {"0.19", 14}, {"0.20.3", 14}, {"0.21", 15},       {"0.22", 15}, {"0.23", 16},
        {"0.24", 16}, {"0.25", 17},   {"0.26", 17},       {"0.27", 18}, {"0.28", 19},
        {"0.30", 19}, {"0.31", 20},   {KVBUS_VERSION, 20}};
    for (const auto& [version, level] : levels) {
        EXPECT_EQ(downgrade(pb::Downgrade::VALIDATE, version, level), Status{}) << version;
        EXPECT_THAT(downgrade(pb::Downgrade::VALIDATE, version, level + 1).text,
                    HasSubstr("restore a backup"));
    }
    for (const char* version : {"0.18", "0.999", "3.5", "0.27x", "0.", "27", ""})
        EXPECT_EQ(downgrade(pb::Downgrade::VALIDATE, version, 1).code, GrpcCode::invalid_argument) << version;
}

TEST_F(Services, ADowngradeIsEnabledByTheSettingThatHoldsTheLevel) {
    for (const std::uint64_t held : {0, 17, 18, 19})
        EXPECT_EQ(downgrade(pb::Downgrade::ENABLE, "0.27", 17, held).text,
                  held == 17 || held == 18 ? "" : "kvbus: give the members the setting hold-level 18");
    EXPECT_THAT(downgrade(pb::Downgrade::CANCEL, "", 17, 0).text, HasSubstr("no inflight downgrade job"));
    EXPECT_THAT(downgrade(pb::Downgrade::CANCEL, "", 17, 17).text,
                HasSubstr("remove the setting hold-level"));
}

TEST_F(Services, TwoSnapshotsRunAtOnceAndAStalledOneGivesItsPlaceUp) {
    TestCall &stalled = begin_snapshot(), &reading = begin_snapshot();
    EXPECT_EQ(begin_snapshot().status, Status(errors::too_many_requests));
    advance(59s);
    const std::size_t bytes = reading.body.size();
    reading.read();
    settle_until([&] { return reading.body.size() > bytes; });
    EXPECT_EQ(stalled.status, std::nullopt);
    advance(2s);
    EXPECT_EQ(stalled.status, Status(errors::timed_out));
    EXPECT_EQ(reading.status, std::nullopt);
    settle_until([&] { return shared.snapshots == 1; });
}

TEST_F(Services, ASnapshotEndsWithItsHashAndOutlastsAShutdown) {
    put("a", "v");
    TestCall& snapshot = begin_snapshot();
    gateway.end_long_lived_calls();
    read_to_end(snapshot);
    EXPECT_EQ(snapshot.status, Status{});
    const std::vector<pb::SnapshotReply> pieces = snapshot.replies<pb::SnapshotReply>();
    EXPECT_EQ(pieces.back().blob().size(), 32U);
    EXPECT_EQ(pieces.at(pieces.size() - 2).remaining_bytes(), 0U);
    EXPECT_EQ(pieces.front().header().revision(), 2);
}

TEST_F(Services, ASnapshotThatTheNodeEndsDoesNotBlameTheRequest) {
    for (const Code code : {Code::too_large, Code::invalid_argument, Code::no_space}) {
        intercept = [code](wire::Request& request) {
            return std::holds_alternative<wire::DatabaseRequest>(request.body)
                       ? std::optional(Error{code, "why"})
                       : std::nullopt;
        };
        const Status status = *call("Maintenance/Snapshot", pb::Empty()).status;
        EXPECT_EQ(status.code, GrpcCode::internal);
        EXPECT_THAT(status.text, HasSubstr("why"));
        settle_until([&] { return shared.snapshots == 0; });
    }
}

}  // namespace
}  // namespace kvbus::etcd
