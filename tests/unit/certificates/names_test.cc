// Which hosts a certificate names. tests/system/security/certificate_table.py checks who applies these rules.
#include "certificates/names.h"

#include <memory>

#include <gtest/gtest.h>
#include <openssl/x509v3.h>

namespace kvbus::certificates {
namespace {

// `alternative_names` has the form of openssl's subjectAltName.
bool covers(const char* alternative_names, const std::string& host) {
    const std::unique_ptr<X509, decltype(&X509_free)> certificate(X509_new(), X509_free);
    const std::unique_ptr<X509_EXTENSION, decltype(&X509_EXTENSION_free)> extension(
        X509V3_EXT_nconf_nid(nullptr, nullptr, NID_subject_alt_name, alternative_names), X509_EXTENSION_free);
    EXPECT_EQ(X509_add_ext(certificate.get(), extension.get(), -1), 1);
    return names_host(certificate.get(), host);
}

TEST(CertificateNames, AWildcardStandsForExactlyOneLabel) {
    for (const char* host : {"a.example.test", "A.Example.TEST", "a.example.test.", "a_b-c.example.test"})
        EXPECT_TRUE(covers("DNS:*.example.test", host)) << host;
    for (const char* host : {"a.b.example.test", "example.test", ".example.test", "aexample.test",
                             "a.bexample.test", "a.example.test.other", "-a.example.test"})
        EXPECT_FALSE(covers("DNS:*.example.test", host)) << host;
}

TEST(CertificateNames, OnlyTheWholeFirstLabelCanBeAWildcard) {
    for (const char* name :
         {"DNS:a*.example.test", "DNS:*b.example.test", "DNS:ab.*.test", "DNS:*.*.test", "DNS:*"})
        EXPECT_FALSE(covers(name, "ab.example.test")) << name;
}

TEST(CertificateNames, APlainNameCoversNoOther) {
    EXPECT_TRUE(covers("DNS:other.test,DNS:example.test", "example.test"));
    EXPECT_FALSE(covers("DNS:a.example.test", "b.example.test"));
    for (const char* host : {"a.example.test", "anexample.test", "example.tes", "test", ""})
        EXPECT_FALSE(covers("DNS:example.test", host)) << host;
}

TEST(CertificateNames, AnIrregularNameMatchesOnlyItself) {
    EXPECT_TRUE(covers("DNS:example.test", "example.test."));
    EXPECT_TRUE(covers("DNS:a!.example.test", "a!.example.test"));
    EXPECT_FALSE(covers("DNS:*.example.test", "a!.example.test"));
    EXPECT_FALSE(covers("DNS:*.example.test", "test"));
    EXPECT_FALSE(covers("DNS:.", "."));
}

TEST(CertificateNames, AnAddressMatchesOnlyAnAddress) {
    EXPECT_TRUE(covers("IP:192.0.2.1", "192.0.2.1"));
    EXPECT_TRUE(covers("IP:192.0.2.1", "::ffff:192.0.2.1"));
    for (const char* name : {"IP:192.0.2.10", "DNS:192.0.2.1", "DNS:*.0.2.1"})
        EXPECT_FALSE(covers(name, "192.0.2.1")) << name;
}

TEST(CertificateNames, InAReverseNameAWildcardStandsForSeveralLabels) {
    EXPECT_TRUE(covers_reverse_name("*.example.test", "a.b.example.test"));
    EXPECT_FALSE(covers_reverse_name("*.example.test", "anexample.test"));
    EXPECT_FALSE(covers_reverse_name("example.test", "a.example.test"));
}

}  // namespace
}  // namespace kvbus::certificates
