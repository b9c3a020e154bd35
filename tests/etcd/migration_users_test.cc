// The changes that give kvbus the users and roles of etcd.
#include <string>
#include <tuple>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "machine/auth_change.h"
#include "migration/users.h"

namespace kvbus::migration {
namespace {

using enum AuthChangeKind;

machine::Auth after_random_changes(Random& random) {
    constexpr AuthChangeKind kinds[] = {add_user,   add_role,         set_password,
                                        grant_role, grant_permission, delete_user};
    machine::Auth auth;
    for (int count = 0; count < 40; ++count) {
        const auto letter = [&](std::size_t size) {
            return std::string(size, static_cast<char>('a' + random.below(3)));
        };
        Result<machine::Auth> next =
            machine::changed(auth, {.kind = kinds[random.below(std::size(kinds))],
                                    .name = letter(1),
                                    .role = letter(1),
                                    .permission = {static_cast<Access>(random.between(1, 3)), letter(1)},
                                    .password = {letter(16), 0, 4, std::string(31, 'h')}});
        if (next) auth = std::move(*next);
    }
    return auth;
}

TEST(MigratedUsers, EqualThoseOfEtcdAfterOnePass) {
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        Random random(seed);
        machine::Auth copy = after_random_changes(random);
        AuthState wanted = after_random_changes(random).state();
        wanted.is_enabled = random.chance(0.5);
        const Result<std::vector<AuthChange>> changes = changes_between(copy.state(), wanted);
        for (const AuthChange& change : *changes)
            copy = std::move(*machine::changed(copy, change));
        AuthState got = copy.state();
        for (AuthState* state : {&got, &wanted})
            for (User& user : state->users)
                user.id = user.password_id = {};
        ASSERT_EQ(std::tie(got.users, got.roles, got.is_enabled),
                  std::tie(wanted.users, wanted.roles, wanted.is_enabled))
            << seed;
    }
}

TEST(MigratedUsers, NeitherRemoveNorTakeOverAUserWithAKeyFile) {
    const AuthState present{
        .revision = 1,
        .is_enabled = true,
        .users = {{.name = "kvetcd", .roles = {"gateway", "own"}, .keys = {{CredentialId{1}, "k"}}}},
        .roles = {{"own"}}};
    EXPECT_THAT(*changes_between(present, {.revision = 1, .is_enabled = true}), ::testing::IsEmpty());
    EXPECT_THAT(changes_between(present, {.revision = 1, .is_enabled = true, .users = {{.name = "kvetcd"}}})
                    .error()
                    .message,
                ::testing::HasSubstr("would gain the role gateway"));
    EXPECT_THAT(changes_between(present, {}).error().message, ::testing::HasSubstr("kvctl auth disable"));
}

}  // namespace
}  // namespace kvbus::migration
