#include "system/endurance/crowd.h"

#include <utility>

#include "system/harness/wait.h"

namespace kvbus::endurance {

SlowReader::SlowReader(std::uint16_t port, std::string request)
    : connection_(port), request_(std::move(request)) {
    if (!connection_.shake_hands("DEALER")) throw harness::Failure("a node takes no client");
}

void SlowReader::read(std::size_t bytes_max) {
    to_send_.erase(0, connection_.send_some(to_send_));
    (void)connection_.skip_some(bytes_max);
}

}  // namespace kvbus::endurance
