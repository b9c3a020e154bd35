// Limits each credential to three quarters of a shared resource. Owned by the loop thread.
#pragma once

#include <cstdint>
#include <unordered_map>

#include <kvbus/auth.h>

namespace kvbus::node {

class Shares {
  public:
    Shares(std::uint64_t requests_of_all, std::uint64_t bytes_of_all)
        : most_{requests_of_all - requests_of_all / 4, bytes_of_all - bytes_of_all / 4} {}

    // Returns false if the quota is used up. Requests without a credential are not counted.
    [[nodiscard]] bool take(CredentialId by, std::uint64_t bytes) {
        if (!by) return true;
        Share& share = of(by);
        if (share.requests >= most_.requests || share.bytes + bytes > most_.bytes) return false;
        ++share.requests;
        share.bytes += bytes;
        return true;
    }

    void give_back(CredentialId by, std::uint64_t bytes) {
        if (!by) return;
        Share& share = of(by);
        --share.requests;
        share.bytes -= bytes;
    }

    void clear() {
        others_.clear();
        latest_share_ = {};
    }

  private:
    struct Share {
        std::uint64_t requests = 0;
        std::uint64_t bytes = 0;
    };

    // Caches the latest user, because one user's requests mostly arrive together.
    Share& of(CredentialId by) {
        if (by == latest_) return latest_share_;
        if (latest_share_.requests > 0) others_[latest_] = latest_share_;
        const auto other = others_.extract(by);
        latest_ = by;
        latest_share_ = other ? other.mapped() : Share{};
        return latest_share_;
    }

    Share most_;
    CredentialId latest_;
    Share latest_share_;
    std::unordered_map<CredentialId, Share> others_;
};

}  // namespace kvbus::node
