// Which files of revocation lists are taken.
#include "certificates/revocation_lists.h"

#include <array>
#include <memory>

#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <sys/mman.h>
#include <unistd.h>

namespace kvbus::certificates {
namespace {

// Returns an empty list in DER or PEM. The key is fixed, so the bytes are too.
std::string encoded_list(bool is_pem) {
    const std::array<unsigned char, 32> seed{};
    const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
        EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, seed.data(), seed.size()), EVP_PKEY_free);
    const std::unique_ptr<ASN1_TIME, decltype(&ASN1_TIME_free)> time(ASN1_TIME_set(nullptr, 0),
                                                                     ASN1_TIME_free);
    const RevocationLists::List list(X509_CRL_new(), X509_CRL_free);
    EXPECT_EQ(X509_CRL_set1_lastUpdate(list.get(), time.get()), 1);
    EXPECT_GT(X509_CRL_sign(list.get(), key.get(), nullptr), 0);
    const std::unique_ptr<BIO, decltype(&BIO_free)> out(BIO_new(BIO_s_mem()), BIO_free);
    EXPECT_EQ(
        is_pem ? PEM_write_bio_X509_CRL(out.get(), list.get()) : i2d_X509_CRL_bio(out.get(), list.get()), 1);
    std::string bytes(BIO_ctrl_pending(out.get()), '\0');
    EXPECT_EQ(BIO_read(out.get(), bytes.data(), static_cast<int>(bytes.size())), std::ssize(bytes));
    return bytes;
}

// Returns 0 if the file is refused.
std::size_t lists_in(const std::string& content) {
    const int file = memfd_create("lists", MFD_CLOEXEC);
    EXPECT_EQ(write(file, content.data(), content.size()), std::ssize(content));
    RevocationLists lists;
    const bool is_taken = lists.load("/proc/self/fd/" + std::to_string(file));
    close(file);
    return is_taken ? lists.all().size() : 0;
}

// A file that is still being written must not count, or the certificates of its last list would be valid.
TEST(RevocationFile, IsRefusedIfItsLastListIsCutOff) {
    for (const bool is_first_pem : {false, true}) {
        for (const bool is_last_pem : {false, true}) {
            const std::string first = encoded_list(is_first_pem), last = encoded_list(is_last_pem);
            EXPECT_EQ(lists_in(first + last), 2U);
            // A shorter beginning cannot be told from a comment, and the final line break is optional.
            for (std::size_t size = is_last_pem ? last.find('\n') : 8; size + 1 < last.size(); ++size)
                ASSERT_EQ(lists_in(first + last.substr(0, size)), 0U)
                    << is_first_pem << is_last_pem << " " << size;
        }
    }
}

}  // namespace
}  // namespace kvbus::certificates
