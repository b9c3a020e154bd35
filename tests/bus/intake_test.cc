#include "bus/intake.h"

#include <gtest/gtest.h>

namespace kvbus::bus {
namespace {

node::Route from(const std::string& sender) {
    return {Blob::copy_of(sender), false};
}

std::string take(Intake& intake) {
    const auto frame = intake.next();
    return frame ? frame->body : "(none)";
}

// An iteration that has no time left.
Intake busy(const Intake::Limits& limits) {
    Intake intake(limits);
    intake.begin_turn();
    while (intake.offer(from("first"), "x") == Intake::Verdict::now) {
    }
    return intake;
}

TEST(Intake, GivesWaitingFramesInTurnForEachSender) {
    Intake intake = busy({.sender_bytes = 1 << 20, .bytes = 1 << 20});
    for (const char* body : {"a1", "a2", "a3"})
        EXPECT_EQ(intake.offer(from("a"), body), Intake::Verdict::later);
    EXPECT_EQ(intake.offer(from("b"), "b1"), Intake::Verdict::later);
    EXPECT_EQ(take(intake), "(none)") << "in this turn there is no time";

    intake.begin_turn();
    std::string order;
    while (const auto frame = intake.next())
        order += frame->body + " ";
    EXPECT_EQ(order, "x a1 b1 a2 a3 ");
    EXPECT_TRUE(intake.empty());
    EXPECT_EQ(intake.offer(from("a"), "a4"), Intake::Verdict::now);
}

TEST(Intake, RefusesWhatIsTooMuchForOneSenderOrForAll) {
    Intake intake = busy({.sender_bytes = 1000, .bytes = 2500});
    const std::string large(500, 'x');
    EXPECT_EQ(intake.offer(from("a"), large), Intake::Verdict::later);
    EXPECT_EQ(intake.offer(from("a"), large), Intake::Verdict::refused);
    EXPECT_EQ(intake.offer(from("b"), large), Intake::Verdict::later);
    EXPECT_EQ(intake.offer(from("c"), large), Intake::Verdict::later);
    EXPECT_EQ(intake.offer(from("d"), large), Intake::Verdict::refused) << "there is no room for anybody";
    intake.begin_turn();
    while (intake.next()) {
    }
    EXPECT_EQ(intake.offer(from("d"), large), Intake::Verdict::now);
}

}  // namespace
}  // namespace kvbus::bus
