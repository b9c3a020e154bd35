// Key files, and the rules for changes of users. hostile_test.cc feeds their readers with mutations.
#include "wire/auth.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "unit/wire/auth_samples.h"
#include "wire/snapshot.h"

namespace kvbus::wire {
namespace {

using ::testing::HasSubstr;

std::string refusal_of_key_file(const std::string& text) {
    const auto file = parse_key_file(text);
    return file.ok() ? "accepted" : file.error().message;
}

TEST(KeyFiles, AreReadAsTheyWereWritten) {
    KeyFile file = sample_key_file();
    file.name = "Zoë \"Q\" \\ #1";
    file.secret_key = "0#=.-0:+^!0/*?&0<>()0[]{}0@%$#0123456789";
    const auto again = parse_key_file(text_of(file));
    ASSERT_TRUE(again.ok()) << again.error().message;
    EXPECT_EQ(*again, file);
}

TEST(KeyFiles, NoPartOfOneIsTakenForAWholeOne) {
    const std::string text = text_of(sample_key_file());
    for (std::size_t size = 0; size + 1 < text.size(); ++size)
        EXPECT_THAT(refusal_of_key_file(text.substr(0, size)), HasSubstr("copy the file again")) << size;
}

TEST(KeyFiles, ARefusalNamesTheLineAndNoSecret) {
    const std::string secret = sample_key_file().secret_key;
    EXPECT_THAT(refusal_of_key_file("\n\nsecret-key = \"" + secret + "x\""),
                HasSubstr("line 3: secret-key must be a key"));
    EXPECT_THAT(refusal_of_key_file(secret), ::testing::Not(HasSubstr(secret.substr(0, 8))));
    EXPECT_THAT(refusal_of_key_file("name = 'a'\nname = 'b'"), HasSubstr("line 2: name is there twice"));
    EXPECT_THAT(refusal_of_key_file("data-dir = \"/x\""), HasSubstr("a key file has no such line"));
    EXPECT_THAT(refusal_of_key_file("endpoints = [\"10.0.0.1\"]"), HasSubstr("a list such as"));
}

TEST(AuthRules, AKeyIsFortyCharactersThatStandForThirtyTwoBytes) {
    EXPECT_TRUE(is_key_text(std::string(35, '0') + "%nSc0"));   // 0xffffffff
    EXPECT_FALSE(is_key_text(std::string(35, '0') + "%nSc1"));  // one more
    EXPECT_FALSE(is_key_text(std::string(39, '0')));
    EXPECT_FALSE(is_key_text(std::string(39, '0') + "\""));
}

TEST(AuthRules, ChangesThatCannotBe) {
    using enum AuthChangeKind;
    const std::pair<AuthChange, const char*> cases[] = {
        {{.kind = AuthChangeKind{0}}, "kind: 0"},
        {{.kind = AuthChangeKind{21}}, "kind: 21"},
        {{.kind = add_user}, "name: must have 1 to 256 bytes"},
        {{.kind = add_user, .name = "a\nb"}, "control character"},
        {{.kind = add_user, .name = "alice "}, "a blank at either end"},
        {{.kind = add_user, .name = "a", .public_key = "short"}, "public_key"},
        {{.kind = add_user, .name = "a", .password = {std::string(16, 's'), 1 << 30, 2}}, "1 GiB"},
        {{.kind = add_user, .name = "a", .password = {std::string(16, 's'), 8, 2}}, "verifier"},
        {{.kind = add_key, .name = "a"}, "public_key"},
        {{.kind = grant_permission, .role = "r"}, "key: empty"},
        {{.kind = grant_permission, .role = "r", .permission = {Access{4}, "a"}}, "access"},
        {{.kind = grant_permission, .role = "r", .permission = {Access::read, "b", "a"}},
         "must come after the key"},
        {{.kind = grant_permission, .role = "r", .permission = {Access::read, "a", "a"}},
         "must come after the key"},
        {{.kind = add_node, .name = "../n"}, "letters, digits"},
    };
    for (const auto& [change, complaint] : cases)
        EXPECT_THAT(check_auth_change(change).value_or(Error{}).message, HasSubstr(complaint));
}

// A mutation that is read is indexed too.
TEST(AuthImages, MutatedOnesAreHarmless) {
    const auto samples = auth_samples();
    const std::string whole =
        std::ranges::find(samples, "chunk.users", [](const auto& each) { return each.first; })->second;
    Random random(3);
    int accepted = 0;
    for (int round = 0; round < 5000; ++round) {
        std::string bytes = whole;
        for (std::uint64_t count = 1 + random.below(3); count > 0; --count)
            bytes[random.below(bytes.size())] = static_cast<char>(random.next());
        SnapshotManifest manifest;
        manifest.chunks[0] = 1;
        ImageReader reader({}, manifest);
        accepted += reader.add({}, bytes).ok() ? 1 : 0;
    }
    EXPECT_GT(accepted, 500);
    EXPECT_LT(accepted, 4500);
}

}  // namespace
}  // namespace kvbus::wire
