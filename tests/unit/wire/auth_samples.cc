#include "unit/wire/auth_samples.h"

#include <memory>

#include "wire/batch.h"
#include "wire/client_frames.h"
#include "wire/peer_frames.h"

namespace kvbus::wire {
namespace {

std::string key_of(char letter) {
    return std::string(40, letter);
}

PasswordHash sample_password() {
    return {std::string(16, 's'), 300, 3, std::string(32, 'v')};
}

}  // namespace

KeyFile sample_key_file() {
    return {"n1",
            key_of('a'),
            key_of('b'),
            key_of('c'),
            key_of('d'),
            {"tcp://a:1", "tcp://[::1]:2"},
            key_of('e'),
            {{"n1", key_of('a')}, {"n2", key_of('f')}},
            70'000,
            key_of('g'),
            ClusterId{0xabc}};
}

AuthState sample_auth_state() {
    return {41,
            true,
            CredentialId{42},
            {key_of('c'), key_of('d')},
            {{CredentialId{3},
              "alice",
              {"app", "root"},
              {{CredentialId{4}, key_of('a')}},
              CredentialId{5},
              sample_password()}},
            {{"app", {{Access::read, "a", "b"}, {Access::read_write, "c", ""}}}},
            {{"n1", {{CredentialId{1}, key_of('e')}, {CredentialId{2}, key_of('f')}}, true}}};
}

std::vector<std::pair<std::string, std::string>> auth_samples() {
    std::vector<std::pair<std::string, std::string>> all;
    const auto add = [&](const char* name) -> std::string& { return all.emplace_back(name, "").second; };
    const AuthChange change{AuthChangeKind::grant_permission,
                            "alice",
                            "app",
                            {Access::write, "a", "b"},
                            key_of('a'),
                            sample_password(),
                            {{"n1", key_of('e')}},
                            key_of('g')};
    const machine::Command command{
        ClientId{7}, Sequence{9}, Sequence{8},
        machine::ChangeAuth{std::make_shared<const AuthChange>(change), "root", "10.0.0.9"},
        CredentialId{300}};
    append_request(add("request.auth_change"), {77, 5000, command});
    append_request(add("request.auth"), {77, 5000, AuthRequest{true}});
    append_request(add("request.login"), {77, 5000, LoginRequest{"alice", std::string(32, 'p'), true}});
    append_request(add("request.bearer"), {77, 5000, Bearer{"token"}});
    append_auth_reply(add("reply.auth"), {77, RequestType::auth, {}},
                      {{}, "root", sample_auth_state(), key_of('s')});
    append_login_reply(add("reply.login"), {77, RequestType::login, {}}, {"token", sample_password()});
    append_members_reply(add("reply.members.keys"), {77, RequestType::members, {}}, {}, Index{5},
                         {key_of('c')});

    BatchBuilder batch;
    batch.add(command);
    batch.add({{}, {}, {}, machine::Put{"k", "v"}, CredentialId{301}});
    add("batch.users") = batch.finish(machine::ClusterTime{6});
    const PeerHeader header{ClusterId{11}, {}, NodeId{13}, NodeId{14}};
    add("peer.greeting.keys") = encode_peer_frame(
        header,
        Greeting{
            .name = "n1", .auth_revision = 41, .node_keys = {{"n2", key_of('f')}}, .plain_url = "tcp://a:1"});
    add("peer.member_change.user") = encode_peer_frame(
        header, ForwardedChange{1, 2, {MemberChangeKind::remove, NodeId{3}}, CredentialId{4}});

    ImageWriter image(1, 1 << 20, [&](SnapshotChunk chunk) { add("chunk.users") = std::move(chunk.bytes); });
    image.auth(sample_auth_state(), {});
    image.lease(LeaseId{5}, std::chrono::milliseconds{6}, machine::ClusterTime{7}, CredentialId{3}, false);
    SnapshotManifest manifest;
    image.finish(manifest);
    add("key_file") = text_of(sample_key_file());
    return all;
}

}  // namespace kvbus::wire
