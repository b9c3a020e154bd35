// Reads a sequence of objects as one stream, while the next few download.
#pragma once

#include <deque>
#include <future>
#include <streambuf>

#include "kvctl/offsite/repository.h"

namespace kvbus::kvctl::offsite {

class Downloads final : public std::streambuf {
  public:
    // The repository and the identities outlive it.
    Downloads(const Repository& repository, std::span<const age::Identity> identities,
              std::vector<std::string> names)
        : repository_(repository), identities_(identities), names_(std::move(names)) {}

    // Returns the next object whole, which the stream then skips.
    [[nodiscard]] Result<std::string> next() {
        constexpr std::size_t in_flight_max = 8;
        while (begun_ < names_.size() && in_flight_.size() < in_flight_max)
            in_flight_.push_back(std::async(std::launch::async, &Repository::get, &repository_,
                                            names_[begun_++], identities_));
        Result<std::string> bytes = in_flight_.front().get();
        in_flight_.pop_front();
        return bytes;
    }

    [[nodiscard]] const std::optional<Error>& error() const { return error_; }  // Why the stream ended early.

  private:
    int_type underflow() override {
        for (current_.clear(); current_.empty();) {
            if (error_ || (in_flight_.empty() && begun_ == names_.size())) return traits_type::eof();
            if (Result<std::string> bytes = next()) {
                current_ = std::move(*bytes);
            } else {
                error_ = bytes.error();
            }
        }
        setg(current_.data(), current_.data(), current_.data() + current_.size());
        return traits_type::to_int_type(current_[0]);
    }

    const Repository& repository_;
    const std::span<const age::Identity> identities_;
    const std::vector<std::string> names_;
    std::size_t begun_ = 0;
    std::deque<std::future<Result<std::string>>> in_flight_;
    std::string current_;
    std::optional<Error> error_;
};

}  // namespace kvbus::kvctl::offsite
