// When the certificates of a port need renewal.
#pragma once

#include <chrono>
#include <mutex>
#include <string>
#include <utility>

#include "etcd/http/tls.h"

namespace kvbus::etcd {

// The times are Unix times. The lesser of two needs renewal first.
struct CertificateExpiry {
    std::string file{};  // Empty if there is no certificate.
    std::chrono::seconds expires{};
    std::chrono::seconds warns_from = std::chrono::seconds::max();

    [[nodiscard]] bool is_soon() const;
    bool operator<(const CertificateExpiry& other) const { return warns_from < other.warns_from; }
};

// Looks at the own certificate with its chain, and at the trusted CA that expires last, since a bundle keeps
// retired ones. `context` may be null.
[[nodiscard]] CertificateExpiry expiry_of(const TlsContext& context, const TlsOptions& options);

// Any thread.
class SharedExpiry {
  public:
    void set(CertificateExpiry expiry) {
        const std::lock_guard lock(mutex_);
        expiry_ = std::move(expiry);
    }
    [[nodiscard]] CertificateExpiry get() const {
        const std::lock_guard lock(mutex_);
        return expiry_;
    }

  private:
    mutable std::mutex mutex_;
    CertificateExpiry expiry_;
};

}  // namespace kvbus::etcd
