// Certificate revocation lists, read as leniently as etcd reads them. Any thread, once loaded.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

struct X509_crl_st;

namespace kvbus::certificates {

class RevocationLists {
  public:
    using List = std::unique_ptr<X509_crl_st, void (*)(X509_crl_st*)>;

    // The file holds any number of lists in PEM or DER. Returns false if it has none, or an incomplete one.
    [[nodiscard]] bool load(const std::string& path);
    [[nodiscard]] const std::vector<List>& all() const { return lists_; }

  private:
    bool take_der(std::string_view& bytes);
    bool take_pem(std::string_view& bytes);

    std::vector<List> lists_;
};

}  // namespace kvbus::certificates
