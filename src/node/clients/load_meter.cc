#include "node/clients/load_meter.h"

#include <algorithm>
#include <utility>

namespace kvbus::node {
namespace {

// The stride doubles after this many samples within a second, and halves after a second with far fewer.
constexpr std::uint64_t samples_per_second_max = 128;
constexpr std::uint64_t stride_max = 256;  // After a flood, the first sample of a quiet member comes soon.
constexpr std::size_t prefix_bytes_max = 64;
constexpr std::string_view others = "(others)";

}  // namespace

std::string_view load_prefix_of(std::string_view key) {
    constexpr std::string_view separators = "/:";
    key = key.substr(0, prefix_bytes_max);
    const std::size_t first = key.find_first_of(separators, 1);
    if (first == key.npos) return key;
    const std::size_t second = key.find_first_of(separators, first + 1);
    return key.substr(0, (second == key.npos ? first : second) + 1);
}

void LoadMeter::add_sample(Instant now, std::string_view client, std::string_view key, std::uint64_t bytes) {
    add(now, client, key, {gap_, gap_ * bytes});
    const auto seconds = (now - stride_set_) / std::chrono::seconds{1};
    if (++samples_ == samples_per_second_max || seconds > 0) {
        if (seconds == 0) stride_ = std::min(2 * stride_, stride_max);
        if (samples_ < samples_per_second_max / 4)
            stride_ = seconds > 1 ? 1 : std::max<std::uint64_t>(stride_ / 2, 1);
        samples_ = 0;
        stride_set_ = now;
    }
    // A fixed gap could meet the same client of a repeating pattern each time.
    gap_ = until_sample_ = random_.between(1, 2 * stride_ - 1);
}

void LoadMeter::add_reply(Instant now, std::string_view client, std::string_view key, std::uint64_t bytes) {
    add(now, client, key, {0, bytes});
}

void LoadMeter::add(Instant now, std::string_view client, std::string_view key, Sum sum) {
    if (key.empty()) return;
    if (now >= current_.began + period) {
        const bool follows = now < current_.began + 2 * period;
        previous_ = std::exchange(current_, {.began = follows ? current_.began + period : now});
        if (!follows) previous_ = {};
    }
    for (const auto& [sums, name] :
         {std::pair{&current_.clients, client}, {&current_.prefixes, load_prefix_of(key)}}) {
        auto known = sums->find(name);
        if (known == sums->end())
            known = sums->try_emplace(std::string(sums->size() < names_max ? name : others)).first;
        known->second.calls += sum.calls;
        known->second.bytes += sum.bytes;
    }
}

std::vector<wire::LoadShare> LoadMeter::top(Instant now, Sums Period::*which) const {
    Sums all;
    Instant began = now - std::chrono::seconds{1};  // A shorter time would inflate the rates.
    for (const Period* each : {&previous_, &current_}) {
        if (now >= each->began + 2 * period || (each->*which).empty()) continue;
        began = std::min(began, each->began);
        for (const auto& [name, sum] : each->*which) {
            all[name].calls += sum.calls;
            all[name].bytes += sum.bytes;
        }
    }
    const auto milliseconds = static_cast<std::uint64_t>(to_milliseconds(now - began));
    const auto per_second = [&](std::uint64_t sum) { return (sum * 1000 + milliseconds - 1) / milliseconds; };
    std::vector<wire::LoadShare> shares;
    for (const auto& [name, sum] : all)
        shares.push_back({name, per_second(sum.calls), per_second(sum.bytes)});
    std::ranges::stable_sort(shares, std::greater{}, &wire::LoadShare::cost);
    shares.resize(std::min(shares.size(), wire::load_shares_max));
    return shares;
}

}  // namespace kvbus::node
