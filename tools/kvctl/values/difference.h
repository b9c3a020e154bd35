// The parts in which two values differ: by field for Kubernetes objects and JSON, by line for text, and
// otherwise the differing bytes with their context. Pure. All strings are single printable lines of bounded
// length.
#pragma once

#include "kvctl/values/decoder.h"

namespace kvbus::kvctl::values {

struct Difference {
    struct Part {
        std::string
            place;  // "spec.containers[web].image", "line 3", "byte 120", or empty for the whole value
        std::string before, after;  // empty if the part is missing on that side
    };
    std::vector<Part> parts;  // empty only if the bytes are equal
    std::size_t omitted = 0;  // further parts
};

[[nodiscard]] Difference difference(const Decoded& before, const Decoded& after, std::size_t parts_max);

// Returns lines such as "spec.replicas: 2 -> 3", without line ends. A further line counts the parts beyond
// `parts_max`.
[[nodiscard]] std::vector<std::string> difference_lines(const Decoded& before, const Decoded& after,
                                                        std::size_t parts_max);

// One line for a whole value: "Deployment shop/web", or its start and end in quotes.
[[nodiscard]] std::string summary(const Decoded& value);

}  // namespace kvbus::kvctl::values
