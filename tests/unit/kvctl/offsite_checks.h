// Feeds one input to each parser of an off-site copy. The unit tests and the fuzzer share it.
#pragma once

#include <string_view>
#include <vector>

#include "base/check.h"
#include "kvctl/offsite/age/cipher.h"
#include "kvctl/offsite/layout.h"
#include "kvctl/offsite/s3/settings.h"

namespace kvbus::kvctl::offsite {

inline void check_any_input(std::string_view input, const age::Identity& identity) {
    if (const auto plain = age::decrypt(input, {&identity, 1})) KV_CHECK(plain->size() < input.size());
    (void)age::parse_identities(input);
    (void)age::parse_recipients(input);
    (void)parse_profile(input, "default");
    if (const auto page = parse_list_page(input)) KV_CHECK(page->objects.size() < input.size());
    KV_CHECK(error_of({.status = 400, .body = std::string(input)}).message.size() < 1000);
    if (const auto segment = parse_segment(input)) KV_CHECK(segment->continues(segment->after));
    std::vector<Base> bases;
    KV_CHECK(add_base_part(bases, input, 1) == (bases.size() == 1));
}

}  // namespace kvbus::kvctl::offsite
