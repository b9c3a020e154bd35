// Random changes of users and roles among random commands and reads: machine and model allow the same.
#include <map>

#include <gtest/gtest.h>

#include "machine/permissions.h"
#include "oracle/describe.h"
#include "oracle/difference.h"
#include "oracle/random_auth.h"
#include "unit/machine/recorded_image.h"

namespace kvbus::oracle {
namespace {

class SequenceWithUsers {
  public:
    SequenceWithUsers(std::uint64_t seed, std::map<Code, std::uint64_t>& outcomes)
        : random_(seed), commands_(seed), changes_(seed), outcomes_(outcomes) {
        const machine::Level level = seed % 2 == 0 ? machine::level_newest : machine::level_auth;
        machine_.raise_level(level);
        reference_.raise_level(level);
        apply(change({.kind = AuthChangeKind::found, .public_key = made_up_key(99), .root_key = root_key_},
                     {}));
        while (!changes_.has_begun())
            apply(change(changes_.change(), root()));
    }

    void step() {
        const Situation now{machine_.revision(), machine_.compacted(), machine_.leases()};
        if (random_.chance(0.25))
            return apply(change(changes_.change(), random_.chance(0.9) ? root() : anybody()));
        if (random_.chance(0.02)) return go_on_from_an_image();
        if (random_.chance(0.3)) return read(commands_.query(now), anybody());
        RandomCommand drawn = commands_.command(now);
        drawn.command.by = anybody();
        if (drawn.flaw == Flaw::none) apply(drawn.command);
    }

    void compare_all() const { EXPECT_EQ(difference_in_all(machine_, reference_), std::nullopt); }

  private:
    static machine::Command change(AuthChange change, CredentialId by) {
        return {{}, {}, {}, machine::ChangeAuth{std::make_shared<const AuthChange>(std::move(change))}, by};
    }

    [[nodiscard]] CredentialId root() const { return reference_.auth().credential_of(root_key_); }

    // Now and then one that was removed, or that never was.
    CredentialId anybody() {
        const std::string key = changes_.user_key();
        const CredentialId known = reference_.auth().credential_of(key);
        EXPECT_EQ(machine_.auth().credential_of(key), known);
        if (known) return latest_ = known;
        return latest_;
    }

    void apply(const machine::Command& command) {
        const machine::Outcome expected = reference_.apply(command);
        EXPECT_EQ(differing(describe(command), machine_.apply(command), expected), std::nullopt);
        ++outcomes_[expected.code];
    }

    void read(const machine::RangeQuery& query, CredentialId by) const {
        EXPECT_EQ(machine::check_access(machine_.auth(), by, Access::read, {query.key, query.range_end}).ok(),
                  reference_.auth().may(by, Access::read, query.key, query.range_end))
            << describe(query);
    }

    void go_on_from_an_image() {
        machine::RecordedImage image;
        const machine::ImageHeader header = machine_.begin_image(image);
        while (!machine_.continue_image(100)) {
        }
        auto built = image.build(limits_, header);
        ASSERT_TRUE(built.ok()) << built.error().message;
        machine_ = std::move(*built);
    }

    // Small parts: what a user may revoke must not depend on how far a removal is swept.
    const machine::Limits limits_{.value_bytes_max = RandomCommands::value_bytes_max, .keys_per_part = 1};
    const std::string root_key_ = made_up_key(RandomAuth::root_key);
    Random random_;
    RandomCommands commands_;
    RandomAuth changes_;
    machine::Machine machine_{limits_};
    ReferenceMachine reference_{limits_};
    CredentialId latest_{1'000'000};
    std::map<Code, std::uint64_t>& outcomes_;
};

TEST(UsersAgainstTheModel, AThousandSequences) {
    std::map<Code, std::uint64_t> outcomes;
    for (std::uint64_t seed = 1; seed <= 1000 && !HasFailure(); ++seed) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        SequenceWithUsers sequence(seed, outcomes);
        for (int step = 0; step < 100 && !HasFailure(); ++step)
            sequence.step();
        sequence.compare_all();
    }
    for (const Code code :
         {Code::ok, Code::permission_denied, Code::name_not_found, Code::name_exists, Code::still_needed})
        EXPECT_GT(outcomes[code], 500U) << name_of(code);
}

}  // namespace
}  // namespace kvbus::oracle
