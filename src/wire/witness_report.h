// What a witness tells the members about its machine. Operators and their monitoring often cannot reach a
// witness, so the members pass this on in their status. Plain data.
#pragma once

#include <cstdint>
#include <string>

namespace kvbus::wire {

// The certificate of a process that needs renewal first.
struct CertificateStatus {
    std::string file{};
    std::uint64_t expiry_s = 0;  // Unix time; 0: there is no certificate.
    std::uint64_t expires_soon = 0;
};

struct WitnessReport {
    std::uint64_t disk_free_bytes = 0;
    std::uint64_t disk_free_min_bytes = 0;
    CertificateStatus certificate{};
};

}  // namespace kvbus::wire
