#include "certificates/paths.h"

#include <algorithm>

#include <openssl/x509.h>

namespace kvbus::certificates {
namespace {

struct PathSearch {
    std::span<X509* const> untrusted;
    std::span<X509* const> trusted;
    const std::function<bool(const Path&)>& accept;
    Path path;
    int signatures_left = 32;  // The other side of a handshake chooses the untrusted certificates.

    bool is_next_issuer(X509* candidate) {
        return X509_NAME_cmp(X509_get_subject_name(candidate), X509_get_issuer_name(path.back())) == 0 &&
               std::ranges::count(path, candidate) == 0 && signatures_left-- > 0 &&
               X509_verify(path.back(), X509_get0_pubkey(candidate)) == 1;
    }

    bool extend() {
        for (const bool is_trusted : {true, false}) {
            for (X509* candidate : is_trusted ? trusted : untrusted) {
                if (!is_next_issuer(candidate)) continue;
                path.push_back(candidate);
                if (is_trusted ? accept(path) : extend()) return true;
                path.pop_back();
            }
        }
        return false;
    }
};

}  // namespace

bool find_path(X509* certificate, std::span<X509* const> untrusted, std::span<X509* const> trusted,
               const std::function<bool(const Path&)>& accept) {
    return PathSearch{untrusted, trusted, accept, {certificate}}.extend();
}

}  // namespace kvbus::certificates
