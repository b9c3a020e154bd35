#include "bus/interpose/identity_filter.h"

#include <algorithm>
#include <string>

#include <gtest/gtest.h>

#include "base/random.h"
#include "bus/support/raw_connection.h"

namespace kvbus::bus::test {
namespace {

std::string filtered(std::string bytes, std::size_t piece) {
    IdentityFilter filter;
    for (std::size_t at = 0; at < bytes.size(); at += piece)
        filter.apply(std::span(bytes).subspan(at, std::min(piece, bytes.size() - at)));
    return bytes;
}

TEST(IdentityFilter, RenamesThePropertyInTheHandshakeAlone) {
    const std::string long_ready = zmtp_frame(std::string(300, '\x08') + "Identity", false);
    for (const std::string& ready : {zmtp_ready("DEALER", "worker"), long_ready}) {
        const std::string stream = zmtp_greeting() + ready + zmtp_frame("\x08Identity", false);
        std::string expected = stream;
        expected.replace(expected.find("Identity"), 8, "Identit_");
        for (std::size_t piece = 1; piece <= stream.size(); ++piece)
            ASSERT_EQ(filtered(stream, piece), expected) << "in pieces of " << piece;
    }
}

TEST(IdentityFilter, ChangesNoMessageAfterAnyFirstFrame) {
    Random random(1);
    for (std::size_t size = 0; size < 600; ++size) {
        std::string first(size, '\0');
        std::ranges::generate(first, [&] { return static_cast<char>(random.next()); });
        const std::string stream =
            zmtp_greeting() + zmtp_frame(first, false) + zmtp_frame("\x08Identity", false);
        ASSERT_EQ(filtered(stream, 1 + random.below(100)), stream) << size;
    }
}

}  // namespace
}  // namespace kvbus::bus::test
