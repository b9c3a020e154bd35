#include "machine/tokens/tokens_in_use.h"

#include "machine/mix.h"
#include "machine/tokens/enable_mark.h"

namespace kvbus::machine {
namespace {

std::uint64_t hash_of_use(const TokenUse& use) {
    const auto& [digest, credential, user] = use.token;
    return mix(digest.first, digest.second, credential.value, user.value,
               static_cast<std::uint64_t>(use.time.count()));
}

}  // namespace

void TokensInUse::record(const TokenUse& use) {
    forget(use.token.digest);
    if (by_digest_.size() == count_max) forget(by_time_.begin()->second);
    by_digest_.emplace(use.token.digest, use);
    if (use.token.digest != enable_mark) by_time_.emplace(use.time, use.token.digest);
    hash_ += hash_of_use(use);
}

void TokensInUse::forget(TokenDigest digest) {
    const auto known = by_digest_.extract(digest);
    if (known.empty()) return;
    by_time_.erase({known.mapped().time, digest});
    hash_ -= hash_of_use(known.mapped());
}

const TokenUse* TokensInUse::find(const TokenDigest& digest) const {
    const auto found = by_digest_.find(digest);
    return found == by_digest_.end() ? nullptr : &found->second;
}

std::vector<TokenUse> TokensInUse::all() const {
    std::vector<TokenUse> uses;
    uses.reserve(by_digest_.size());
    for (const auto& [digest, use] : by_digest_)
        uses.push_back(use);
    return uses;
}

}  // namespace kvbus::machine
