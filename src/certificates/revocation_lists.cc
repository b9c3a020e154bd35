#include "certificates/revocation_lists.h"

#include <fstream>
#include <sstream>

#include <openssl/err.h>
#include <openssl/x509.h>

namespace kvbus::certificates {
namespace {

constexpr std::string_view crl_begin_line = "-----BEGIN X509 CRL-----";

}  // namespace

bool RevocationLists::take_der(std::string_view& bytes) {
    const auto *begin = reinterpret_cast<const unsigned char*>(bytes.data()), *end = begin;
    X509_CRL* list = d2i_X509_CRL(nullptr, &end, std::ssize(bytes));
    if (list == nullptr) return false;
    lists_.emplace_back(list, X509_CRL_free);
    bytes.remove_prefix(static_cast<std::size_t>(end - begin));
    return true;
}

// OpenSSL's reader skips an indented block, which would leave its certificates valid.
bool RevocationLists::take_pem(std::string_view& bytes) {
    constexpr std::string_view end_line = "-----END X509 CRL-----";
    const std::size_t end = bytes.find(end_line, crl_begin_line.size());
    if (end == bytes.npos) return false;
    std::vector<unsigned char> base64(bytes.begin() + crl_begin_line.size(), bytes.begin() + end);
    std::erase_if(base64, [](unsigned char byte) { return byte <= ' '; });
    bytes.remove_prefix(end + end_line.size());
    std::string der(base64.size(), '\0');
    std::string_view list = der;
    return EVP_DecodeBlock(reinterpret_cast<unsigned char*>(der.data()), base64.data(),
                           static_cast<int>(base64.size())) > 0 &&
           take_der(list);
}

// Text between the lists is skipped. Other bytes may be a list that is cut off.
bool RevocationLists::load(const std::string& path) {
    const std::string file = (std::ostringstream() << std::ifstream(path).rdbuf()).str();
    for (std::string_view rest = file; !rest.empty();) {
        const auto byte = static_cast<unsigned char>(rest.front());
        if (rest.starts_with(crl_begin_line)) {
            if (!take_pem(rest)) return false;
        } else if (byte != (V_ASN1_SEQUENCE | V_ASN1_CONSTRUCTED) || !take_der(rest)) {
            if (byte < '\t') return false;
            rest.remove_prefix(1);
        }
    }
    ERR_clear_error();
    return !lists_.empty();
}

}  // namespace kvbus::certificates
