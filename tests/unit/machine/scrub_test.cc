// A flipped bit in any record is found by a pass, by an image, and by a write that derives from the record.
#include <gtest/gtest.h>

#include "base/random.h"
#include "machine/auth.h"
#include "unit/machine/recorded_image.h"
#include "unit/machine/support.h"

namespace kvbus::machine {
namespace {

using namespace std::chrono_literals;

// It has live, replaced and removed records, with and without deadlines, compacted and not.
Machine machine_with_all_kinds_of_records() {
    Machine machine(Limits{.keys_per_part = 8});
    for (int round = 0; round < 3; ++round) {
        for (int number = 0; number < 100; number += 1 + round) {
            const std::string key = "key" + std::to_string(number), value = key + "/" + std::to_string(round);
            (void)machine.apply(command(Put{.key = key, .value = value, .ttl = number % 5 == 0 ? 1h : 0h}));
        }
        if (round == 0) (void)machine.apply(command(Compact{machine.revision()}));
    }
    (void)machine.apply(remove("key7", "key8"));
    return machine;
}

std::vector<std::string_view> all_bytes_of(const Machine& machine) {
    std::vector<std::string_view> all;
    for (const Revision revision : {machine.compacted(), machine.revision()})
        for (const Record& record :
             machine.range({.key = to_the_end, .range_end = to_the_end, .revision = revision}).records)
            all.insert(all.end(), {record.key, record.value});
    return all;
}

void flip(std::string_view bytes, std::uint64_t bit) {
    char& byte = const_cast<char&>(bytes[bit / 8 % bytes.size()]);
    byte = static_cast<char>(byte ^ 1 << bit % 8);
}

void scrub_in_small_steps(Machine& machine) {
    while (!machine.scrub(500)) {
    }
}

void write_image(Machine& machine) {
    RecordedImage image;
    (void)machine.begin_image(image);
    for (int steps = 0; steps < 10'000 && !machine.continue_image(3); ++steps) {
    }
}

TEST(Scrub, FindsNothingInAnIntactMachine) {
    Machine machine = machine_with_all_kinds_of_records();
    scrub_in_small_steps(machine);  // The removal is not swept yet.
    write_image(machine);
    scrub_in_small_steps(machine);
    EXPECT_EQ(machine.damage(), std::nullopt);
}

TEST(Scrub, APassAndAnImageFindAnyFlippedBit) {
    Random random{1};
    for (int trial = 0; trial < 400; ++trial) {
        Machine machine = machine_with_all_kinds_of_records();
        const std::vector<std::string_view> bytes = all_bytes_of(machine);
        while (machine.unswept_through())
            machine.sweep();
        flip(bytes[random.below(bytes.size())], random.next());
        (trial % 2 == 0 ? scrub_in_small_steps : write_image)(machine);
        ASSERT_TRUE(machine.damage()) << trial;
    }
}

TEST(Scrub, APassAndAnImageFindAFlippedBitInUsersAndRoles) {
    const std::vector<AuthChange> changes{
        {.kind = AuthChangeKind::add_user, .name = "alice"},
        {.kind = AuthChangeKind::add_role, .role = "app"},
        {.kind = AuthChangeKind::grant_permission, .role = "app", .permission = {Access::read, "a", "b"}},
        {.kind = AuthChangeKind::grant_role, .name = "alice", .role = "app"}};
    for (const auto check : {scrub_in_small_steps, write_image}) {
        for (std::size_t field = 0; field < 5; ++field) {
            Machine machine;
            machine.raise_level(level_newest);
            for (const AuthChange& change : changes)
                ASSERT_EQ(machine.apply(command(ChangeAuth{std::make_shared<const AuthChange>(change)})).code,
                          Code::ok);
            check(machine);
            ASSERT_EQ(machine.damage(), std::nullopt);
            const User& user = machine.auth().state().users.at(0);
            const Role& role = machine.auth().state().roles.at(0);
            const std::array<std::string_view, 5> fields{user.name, user.roles.at(0), role.name,
                                                         role.permissions.at(0).key,
                                                         role.permissions.at(0).range_end};
            flip(fields.at(field), 0);
            check(machine);
            EXPECT_EQ(machine.damage(), "the users and roles do not match their hash") << field;
        }
    }
}

TEST(Scrub, AWriteChecksTheValueThatItDerivesFrom) {
    for (const Command& write : {command(Append{"k", "0"}), command(Increment{"k"}),
                                 command(Put{.key = "k", .ignore_value = true})}) {
        Machine machine;
        (void)machine.apply(put("k", "2"));
        flip(machine.range({.key = "k"}).records.front().value, 0);
        (void)machine.apply(write);
        EXPECT_EQ(machine.damage(), "revision 2 of the key \"k\" does not match its hash");
    }
}

}  // namespace
}  // namespace kvbus::machine
