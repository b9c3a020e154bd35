// Estimates the recent load on this member, summed by client and by key prefix. Owned by the loop thread.
//
// A busy member samples its requests, so that the cost of measuring does not grow with the load.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "base/time.h"
#include "wire/node_status.h"

namespace kvbus::node {

// Returns the key up to its second separator, as in "/registry/pods/", or else up to its only one.
[[nodiscard]] std::string_view load_prefix_of(std::string_view key);

class LoadMeter {
  public:
    static constexpr Duration period = std::chrono::seconds{5};  // The figures cover the last one or two.
    static constexpr std::size_t names_max = 512;                // in a period; further ones are summed

    // Call it for each request. If it returns true, call add_sample().
    [[nodiscard]] bool is_sample() { return --until_sample_ == 0; }
    void add_sample(Instant now, std::string_view client, std::string_view key, std::uint64_t bytes);
    // A large reply counts in full, since it may weigh as much as thousands of requests.
    void add_reply(Instant now, std::string_view client, std::string_view key, std::uint64_t bytes);

    // Both lists have the largest shares first.
    [[nodiscard]] std::vector<wire::LoadShare> by_client(Instant now) const {
        return top(now, &Period::clients);
    }
    [[nodiscard]] std::vector<wire::LoadShare> by_prefix(Instant now) const {
        return top(now, &Period::prefixes);
    }

  private:
    struct Sum {
        std::uint64_t calls = 0, bytes = 0;
    };
    using Sums = std::map<std::string, Sum, std::less<>>;
    struct Period {
        Instant began{};
        Sums clients{}, prefixes{};
    };

    void add(Instant now, std::string_view client, std::string_view key, Sum sum);
    [[nodiscard]] std::vector<wire::LoadShare> top(Instant now, Sums Period::*which) const;

    Period current_, previous_;
    Random random_{1};
    std::uint64_t stride_ = 1;  // the mean number of requests from one sample to the next
    std::uint64_t gap_ = 1;     // the number of requests that the next sample stands for
    std::uint64_t until_sample_ = 1;
    std::uint64_t samples_ = 0;  // since `stride_` was set
    Instant stride_set_{};
};

}  // namespace kvbus::node
