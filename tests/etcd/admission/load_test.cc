// Bounds throughput, fairness, memory and recovery under drawn loads.
#include <gtest/gtest.h>

#include "etcd/admission/load_model.h"

namespace kvbus::etcd::admission {
namespace {

class AdmissionUnderLoad : public ::testing::TestWithParam<std::uint64_t> {
  protected:
    void SetUp() override { model_.set_capacity(capacity_, value_bytes_); }
    void TearDown() override { EXPECT_LE(model_.peak_memory, LoadModel::request_memory); }

    LoadModel::Client& add_quiet_client() { return model_.add({.timeout = 5s, .rate = 5}); }
    [[nodiscard]] std::size_t work_of(double seconds) const {
        return static_cast<std::size_t>(capacity_ * seconds);
    }

    LoadModel model_{GetParam()};
    const std::size_t value_bytes_ = std::array{256, 10'000, 300'000, 1'400'000}[GetParam() % 4];
    const double capacity_ = static_cast<double>(model_.random.between(20, 200));  // calls a second
};

TEST_P(AdmissionUnderLoad, CallersThatWaitAreNeverRefusedHoweverLongTheyWait) {
    const auto seconds = static_cast<double>(model_.random.between(1, 15));
    const auto& writers =
        model_.add({.value_bytes = value_bytes_, .callers = std::min<std::size_t>(work_of(seconds), 2000)});
    const auto& quiet = add_quiet_client();
    model_.run(20s);
    model_.set_capacity(capacity_ / 2, value_bytes_);
    model_.run(20s);
    EXPECT_EQ(writers.failed() + quiet.failed(), 0U);
    EXPECT_GE(writers.served + quiet.served, work_of(30) * 95 / 100);
    EXPECT_LT(quiet.longest, 2s);
}

TEST_P(AdmissionUnderLoad, ABurstThatFitsItsDeadlineIsServed) {
    auto& writers = model_.add({.value_bytes = value_bytes_, .timeout = 7s, .rate = 3 * capacity_});
    model_.run(2500ms);
    writers.rate = capacity_ / 3;
    model_.run(20s);
    EXPECT_EQ(writers.failed(), 0U);
    EXPECT_GT(writers.longest, 4s);
}

TEST_P(AdmissionUnderLoad, ABurstOfSmallCallsIsNotJudgedByTheRateOfLargeOnes) {
    constexpr std::size_t large_bytes = 100'000;
    model_.set_capacity(20, large_bytes);
    const auto& large = model_.add({.value_bytes = large_bytes, .timeout = 7s, .callers = 40});
    auto& small = model_.add({.timeout = 7s, .account = large.account});
    model_.run(5s);
    small.due_calls = static_cast<double>(model_.random.between(500, 2000));
    model_.run(10s);
    EXPECT_EQ(large.failed() + small.failed(), 0U);
    EXPECT_GE(small.served, 500U);

    small.rate = 5000;
    small.timeout = 2s;
    model_.run(5s);
    EXPECT_GT(small.refused[Refusal::backlog], 0U) << "a flood of small calls is still refused";
}

TEST_P(AdmissionUnderLoad, AnOverloadEndsWithItsCauseAndSparesOthers) {
    const Duration timeout = std::chrono::seconds{model_.random.between(2, 10)};
    auto& flood = model_.add({.value_bytes = value_bytes_, .timeout = timeout, .rate = 3 * capacity_});
    const auto& quiet = add_quiet_client();
    model_.run(20s);
    EXPECT_GE(flood.served + quiet.served, work_of(20) * 85 / 100);
    EXPECT_GT(flood.refused[Refusal::overload], work_of(20));

    const Instant end = model_.now;
    flood.rate = capacity_ / 3;
    model_.run(20s);
    EXPECT_LT(flood.last_trouble - end, 2s);
    EXPECT_EQ(quiet.failed(), 0U);
    EXPECT_LT(quiet.longest, 2s);
}

TEST_P(AdmissionUnderLoad, AFloodOfPatientCallsWaitsAboutAsLongAsInEtcd) {
    auto& flood = model_.add({.value_bytes = value_bytes_, .rate = 3 * capacity_});
    model_.run(40s);
    EXPECT_GE(flood.served, work_of(40) * 95 / 100);
    EXPECT_EQ(flood.failed(), flood.refused[Refusal::backlog]);
    EXPECT_GT(flood.longest, LoadModel::wait_max);
    EXPECT_LT(flood.longest, 12s);
}

// The callers repeat refused calls at once, so they look like a flood for as long as any call is refused.
TEST_P(AdmissionUnderLoad, RefusalsDoNotKeepThemselvesUp) {
    auto& writers = model_.add({.value_bytes = value_bytes_, .timeout = 10s, .rate = 3 * capacity_});
    model_.run(10s);
    ASSERT_GT(writers.refused[Refusal::overload], 0U);
    writers.rate = 0;
    writers.callers = work_of(3);
    model_.run(BacklogLimit::overload_time_max);
    const std::size_t failed = writers.failed();
    model_.run(30s);
    EXPECT_EQ(writers.failed(), failed);
}

TEST_P(AdmissionUnderLoad, HostsGetEqualSharesAndSoDoTheirConnections) {
    const auto& many = model_.add({.value_bytes = value_bytes_, .callers = work_of(8)}, 1);
    const auto& few = model_.add({.value_bytes = value_bytes_, .callers = work_of(2)}, 1);
    const auto& other_host = model_.add({.value_bytes = value_bytes_, .callers = work_of(2)}, 2);
    model_.run(40s);
    const auto share_of = [&](const LoadModel::Client& client) {
        return static_cast<double>(client.served) / capacity_ / 40;
    };
    EXPECT_NEAR(share_of(many), 0.25, 0.08);
    EXPECT_NEAR(share_of(few), 0.25, 0.08);
    EXPECT_NEAR(share_of(other_host), 0.5, 0.08);
}

TEST_P(AdmissionUnderLoad, AStallRefusesNothingUntilEtcdWouldTimeOut) {
    auto& writers = model_.add({.value_bytes = value_bytes_, .rate = capacity_ / 2});
    model_.run(5s);
    model_.cost_per_second = 0;
    model_.run(6s);
    EXPECT_EQ(writers.failed(), 0U);
    model_.run(10s);
    EXPECT_EQ(writers.failed(), writers.refused[Refusal::stall]);
    EXPECT_GT(writers.failed(), work_of(2));
}

TEST_P(AdmissionUnderLoad, CallsThatCannotWaitWithinTheMemoryAreRefused) {
    auto& crowd = model_.add({.value_bytes = value_bytes_, .callers = 10'000});
    const auto& quiet = add_quiet_client();
    model_.run(2s);
    EXPECT_EQ(crowd.failed(), crowd.refused[Refusal::request_memory]);
    EXPECT_GT(crowd.failed(), 0U);
    EXPECT_GT(crowd.open, 2000U);
    EXPECT_EQ(quiet.failed(), 0U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, AdmissionUnderLoad, ::testing::Range<std::uint64_t>(1, 13));

}  // namespace
}  // namespace kvbus::etcd::admission
