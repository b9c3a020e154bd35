// Within a sample all numbers differ, so that swapped fields show.
#include "unit/wire/recorded_samples.h"

#include "raft/membership.h"
#include "unit/wire/auth_samples.h"
#include "wire/archive.h"
#include "wire/backup.h"
#include "wire/batch.h"
#include "wire/client_frames.h"
#include "wire/compressed/chunk.h"
#include "wire/history/block.h"
#include "wire/log_record.h"
#include "wire/peer_frames.h"

namespace kvbus::wire {
namespace samples {

using namespace std::chrono_literals;
using namespace machine;

constexpr Record record{"key", "value", Revision{200}, Revision{70'000}, 3, LeaseId{1ULL << 40}};
constexpr ChunkName chunk{70'000, SnapshotSection::changes, 300};
constexpr PeerHeader peers{ClusterId{~0ULL}, GroupId{12}, NodeId{13}, NodeId{14}};
constexpr raft::EntryId entry_id{Term{22}, Index{23}};
constexpr RangeQuery query{
    "a",  "b",   9,           Revision{8}, SortOrder::descend, SortTarget::mod_revision,
    true, false, Revision{4}, Revision{5}, Revision{6},        Revision{7}};

std::string& add(RecordedSamples& all, const std::string& name) {
    return all.emplace_back(name, "").second;
}

MemberChange member_change() {
    return {MemberChangeKind::replace, NodeId{7}, NodeId{8}, "n4", "tcp://h:1", false, true, 3};
}

raft::SnapshotMeta snapshot() {
    const std::vector<Member> members{{NodeId{1}, "n1", "tcp://a:1"}, {NodeId{2}, "n2", "tcp://b:1"}};
    return {entry_id, founding_membership(members), NodeId{2}, 70'000};
}

void add_writes(RecordedSamples& all) {
    const auto write = [&](const std::string& name, RequestType type, const Change& change,
                           std::optional<Answer> answer) {
        const Command command{ClientId{~0ULL}, Sequence{70'000}, Sequence{300}, change};
        const Outcome outcome{Code::ok, Revision{31}, 32,
                              answer ? std::make_shared<Answer>(*answer) : nullptr};
        append_request(add(all, "request." + name), {77, 5000, command});
        append_write_reply(add(all, "reply." + name), {77, type, {}}, outcome);
        add(all, "peer.forward." + name) =
            encode_peer_frame(peers, Forward{{{41, 42, command}}, Term{43}, 44});
        add(all, "peer.forward_reply." + name) =
            encode_peer_frame(peers, ForwardReply{{{41, outcome, ""}}, true});
        BatchBuilder batch;
        batch.add(command);
        add(all, "batch." + name) = batch.finish(1s);
    };
    using enum RequestType;
    const std::vector<KeyValue> records{owned(record)};
    const Txn inner{
        {{"c", "d", CompareTarget::value, Relation::less, 0, "v"}}, {{query}}, {{Append{"k", "v"}}}};
    const Txn outer{{{"c", "", CompareTarget::lease, Relation::greater, 9}},
                    {{Put{"k", "v"}}, {inner}, {RangeQuery{"r"}}},
                    {{Delete{"k"}}, {Increment{"n", -40}}}};
    write("put", put, Put{"k", "v"}, {});
    write("put_ttl", put, Put{"k", "v", {}, 90s, true}, Answer{PutAnswer{records}});
    write("put_lease", put, Put{.key = "k", .lease = LeaseId{5}, .ignore_value = true}, {});
    write("remove", remove, Delete{"a", "b"}, {});
    write("remove_previous", remove, Delete{"a", "b", true}, Answer{DeleteAnswer{32, records}});
    write("append", append, Append{"k", "v"}, Answer{AppendAnswer{9}});
    write("increment", increment, Increment{"k", -70'000}, Answer{IncrementAnswer{-(1LL << 40)}});
    write("txn", txn, outer,
          Answer{TxnAnswer{true, {{PutAnswer{}}, {TxnAnswer{}}, {RangeAnswer{records, 9, true}}}}});
    write("lease_grant", lease_grant, LeaseGrant{LeaseId{5}, 9s}, Answer{LeaseAnswer{LeaseId{5}, 9s}});
    write("lease_revoke", lease_revoke, LeaseRevoke{LeaseId{5}}, Answer{LeaseAnswer{LeaseId{5}}});
    write("lease_keep_alive", lease_keep_alive, LeaseKeepAlive{LeaseId{5}},
          Answer{LeaseAnswer{LeaseId{5}, 9s}});
    write("compact", compact, Compact{Revision{5}}, {});
    write("campaign", campaign, Campaign{"lock", "me", LeaseId{5}},
          Answer{CampaignAnswer{"lock/5", Revision{6}}});
    add(all, "batch.limits") = BatchBuilder({7, 8, 9s}).finish(1s);
    add(all, "batch.level") = BatchBuilder({}, Level{2}).finish(1s);
}

void add_other_requests(RecordedSamples& all) {
    const auto request = [&](const std::string& name, const decltype(Request::body)& body) {
        append_request(add(all, "request." + name), {77, 5000, body});
    };
    request("range", RangeRequest{{"k"}, true});
    request("range_long", RangeRequest{query});
    request("status", StatusRequest{});
    request("members", MembersRequest{});
    request("lease_checkpoint", without_session(LeaseCheckpoint{LeaseId{5}, 9s}));
    request("migrate",
            without_session(Migrate{std::make_shared<const MigrationStep>(MigrationStep{
                MigrationStepKind::replay, 5, 6, Revision{7}, 8, {record}, {{LeaseId{9}, 10s}}})}));
    request("lease_status", LeaseStatusRequest{LeaseId{5}, true});
    request("leases", LeasesRequest{});
    request("watch", WatchRequest{"a", "b", Revision{5}, 6, true, false, true, false, true, 7});
    request("snapshot", SnapshotRequest{Index{5}});
    request("snapshot_chunk", SnapshotChunkRequest{chunk});
    request("member_change", member_change());
    request("addressee", Addressee{ClusterId{5}, Index{6}});
    request("connections", ConnectionsRequest{5});
    request("settings", SettingsRequest{});
    request("timeline", TimelineRequest{});
    request("timeline.stored", TimelineRequest{Revision{5}, 9s});
    request("disk_history",
            DiskHistoryRequest{
                "a", "b", Revision{2}, 3, Revision{4}, true, false, true, Revision{5}, "c", {"d"}});
    request("erase_disk_history", EraseDiskHistoryRequest{});
    request("erase", without_session(Erase{{{"a"}, {"b", true}}, true}));
    request("snapshot_chunk.compressed", SnapshotChunkRequest{chunk, Level{20}});
    request("disk_history.erased", DiskHistoryRequest{.key = "a", .reads = Level{20}});
    append_compressed(add(all, "archive.batch"), ClusterId{5}, "frame", 6);
    request("database", DatabaseRequest{5, 6, true, true});
    request("defragment", DefragmentRequest{});
    request("log", LogRequest{{Index{5}, 6}});
    request("offsite", OffsiteReport{{"u", 5, 6s, 7s, true, false}, 8s, true});
    request("hold_watches", HoldWatchesRequest{true});
    request("watch.held", WatchRequest{.key = "a", .from = Revision{5}, .may_be_held = true});
    request("usage", UsageRequest{"a", ':', "ab"});
    append_archived(add(all, "archive.entry"), ClusterId{5},
                    {{{Term{6}, Index{7}}, raft::EntryType::commands, Blob::copy_of("data")}, 9s, 8});
}

void add_other_replies(RecordedSamples& all) {
    using enum RequestType;
    const auto head = [](RequestType type) {
        return ReplyHead{77, type, {ClusterId{51}, NodeId{52}, 53, Revision{54}, NodeId{55}}};
    };
    append_error_reply(add(all, "reply.error"), head(put), Code::timeout, std::string(40, 'm'));
    append_error_reply(add(all, "reply.compacted"), head(watch), Code::compacted, "gone", Revision{9});
    append_range_reply(add(all, "reply.range"), head(range), {Code::ok, {record}, 9, true}, false);
    append_range_reply(add(all, "reply.keys"), head(range), {Code::ok, {record}, 9}, true);
    append_lease_status_reply(add(all, "reply.lease_status"), head(lease_status),
                              {LeaseId{5}, 9s, -1s, {"a"}});
    append_leases_reply(add(all, "reply.leases"), head(leases), std::vector(20, LeaseId{5}));
    append_members_reply(add(all, "reply.members"), head(members), {{NodeId{1}, "n", "p", "c", true}},
                         Index{9});
    append_log_reply(add(all, "reply.log"), head(RequestType::log),
                     {{},
                      5,
                      6,
                      true,
                      7,
                      8s,
                      9s,
                      {{{Term{3}, Index{4}}, raft::EntryType::commands, Blob::copy_of("data")}}});
    append_snapshot_reply(add(all, "reply.snapshot"), head(snapshot), Index{9}, "manifest");
    append_snapshot_chunk_reply(add(all, "reply.snapshot_chunk"), head(snapshot_chunk),
                                {chunk, true, "", "bytes", 9});
    append_status_reply(add(all, "reply.status"), head(status),
                        {{.name = "n",
                          .version = "v",
                          .role = "r",
                          .commit = 7,
                          .alarms = {{"MEMORY", 9s, "m"}},
                          .level = 2,
                          .reads_level = 3}});
    append_connections_reply(add(all, "reply.connections"), head(connections),
                             {{}, 9, {{1, "a", "u", 2, 3, 4, 5, 6, 7}}});
    append_settings_reply(add(all, "reply.settings"), head(settings), {{}, {{"n", "v", "o", "p"}}});
    append_timeline_reply(add(all, "reply.timeline"), head(timeline), {{}, {{Revision{5}, 9s, 8s}}});
    append_disk_history_reply(
        add(all, "reply.disk_history"), head(disk_history),
        {{}, Revision{5}, 6, false, {{true, {"a", "b", Revision{2}, Revision{4}, 3}}}, {"c"}});
    HistoryBlock block{.preamble = {{"c"}, {{Revision{2}, Revision{4}, 8s, 9s}}}};
    block.add({true,
               {"a", "new", Revision{2}, Revision{4}, 3, LeaseId{7}},
               machine::Record{"a", "old", Revision{2}, Revision{3}, 2}},
              1, 5s);
    add(all, "history_block") = block.index() + block.values;
    block.preamble.times.front().step = -7s;
    add(all, "history_block.step") = block.index();
    append_disk_history_reply(add(all, "reply.disk_history.erased"), head(disk_history),
                              {.erased = {{"a", true}}, .is_withheld = true});
    append_database_reply(add(all, "reply.database"), head(database), {{}, Revision{5}, 6, "bytes"});
    append_usage_reply(add(all, "reply.usage"), head(usage), {{}, {{"a", 1, 2, 3}}, "b"});
    append_hold_watches_reply(add(all, "reply.hold_watches"), head(hold_watches), {true});
    WatchReplyBuilder events;
    events.add({true, record, record}, {.prev_kv = true});
    events.add({false, record, record}, {.keys_only = true});
    events.append_to(add(all, "reply.watch"), head(watch), Revision{8}, 9);
}

void add_peer_frames(RecordedSamples& all) {
    const auto frame = [&](const std::string& name, const PeerBody& body) {
        add(all, "peer." + name) = encode_peer_frame(peers, body);
    };
    const auto raft = [&](const std::string& name, const decltype(raft::Message::body)& body) {
        frame(name, raft::Message{Term{21}, body});
    };
    raft("vote_request", raft::VoteRequest{true, entry_id, false});
    raft("vote_reply", raft::VoteReply{false, true});
    raft("append",
         raft::Append{
             entry_id,
             Index{25},
             {{{Term{26}, Index{24}}, raft::EntryType::membership, raft::encode(snapshot().membership)}}});
    raft("append_reply", raft::AppendReply{true, Index{24}, entry_id});
    raft("heartbeat", raft::Heartbeat{Index{22}, 23});
    raft("heartbeat_reply", raft::HeartbeatReply{22, Index{23}, raft::Room::scarce});
    raft("read_request", raft::ReadRequest{raft::ReadId{22}});
    raft("read_reply", raft::ReadReply{raft::ReadId{22}, Index{23}});
    raft("install_snapshot", raft::InstallSnapshot{snapshot()});
    raft("timeout_now", raft::TimeoutNow{});
    const Blob with_witness = raft::encode({.voters = {NodeId{1}, NodeId{2}}, .witnesses = {NodeId{2}}});
    const Blob keys = encode_witness_keys({26, {{"n", std::string(32, 'k')}}, {std::string(32, 'c')}});
    raft("witness_request",
         raft::WitnessRequest{{Term{21}, 22, {Term{20}, Index{23}}, {NodeId{1}}, {with_witness, keys}}, 25});
    raft("witness_reply", raft::WitnessReply{22, 23});
    raft("witness_vote", raft::WitnessVote{{true, true}, {NodeId{22}}});
    frame("greeting.witness", Greeting{.name = "n", .leader_priority = 22, .is_witness = true});
    frame("greeting", Greeting{"n", "c", "v", true, "p", Level{3}, 24, "m"});
    frame("chunk_request", ChunkRequest{chunk});
    frame("chunk_reply", ChunkReply{chunk, true, "manifest", "bytes", 9});
    frame("state_check", StateCheck{Index{22}, 23, 24});
    frame("state_report", StateReport{Index{22}, 23, 24, true});
    frame("member_change", ForwardedChange{22, 23, member_change()});
    frame("member_change_reply", ChangeReply{22, Code::member_exists, "taken", Index{23}});
    frame("history_request",
          HistoryRequest{22, {MissingHistory::Kind::untimed, Revision{23}, Revision{24}}, 25, 26, 27});
    frame("history_piece", HistoryPiece{22, Revision{23}, Revision{24}, 25s, 26s, 27, "bytes"});
    frame("dismissal", Dismissal{});
    frame("clock_notice", ClockNotice{Term{22}, 23s});
    frame("lease_time_request", LeaseTimeRequest{22, LeaseId{23}});
    frame("lease_time_reply", LeaseTimeReply{22, 23s});
}

void add_stored(RecordedSamples& all) {
    encode_log_record(add(all, "stored.entry"), {entry_id, raft::EntryType::commands, Blob::copy_of("data")},
                      9);
    encode_hard_state(add(all, "stored.hard_state"), {Term{7}, NodeId{8}, Index{9}});
    encode_log_start(add(all, "stored.log_start"), {entry_id, 9});
    encode_identity(add(all, "stored.identity"), {ClusterId{7}, NodeId{8}, "n1", 9});

    SnapshotManifest manifest{
        snapshot(), {Revision{31}, Revision{32}, 33s, {34, 35, 36s}, {{37s, Revision{38}}}, 39, 40}};
    ImageWriter image(1, 1, [&, number = 0](const SnapshotChunk& part) mutable {
        add(all, "stored.image." + std::to_string(++number)) = part.bytes;
    });
    image.base(record);
    image.change(record);
    image.lease(LeaseId{7}, 8s, 9s, {}, false);
    image.deadline("k", 9s);
    image.session({ClientId{7}, 8s, Sequence{9}});
    image.outcome(Sequence{7}, {Code::key_not_found, Revision{8}, 9});
    image.finish(manifest);
    encode_manifest(add(all, "stored.manifest"), manifest);
    image.privacy({{7, {{{"a", true}, Revision{8}}}}, {{9, Revision{10}}}});
    add(all, "stored.compressed_head") = compressed_head_of({chunk, "bytes"});
    manifest.header.level = Level{2};
    add(all, "stored.backup_head") = encode_backup_head({manifest, ClusterId{7}, "v", 9s});
}

}  // namespace samples

RecordedSamples recorded_samples() {
    RecordedSamples all;
    samples::add_writes(all);
    samples::add_other_requests(all);
    samples::add_other_replies(all);
    samples::add_peer_frames(all);
    samples::add_stored(all);
    for (auto& sample : auth_samples())
        all.push_back(std::move(sample));
    return all;
}

}  // namespace kvbus::wire
