// Recognizes what a stored value is, and decodes it for reading. Nothing is ever encoded again. Any thread;
// the values are not trusted.
#pragma once

#include <future>

#include "kvctl/values/schema.h"
#include "kvctl/values/tree.h"

namespace kvbus::kvctl::values {

constexpr std::string_view protobuf_magic{"k8s\0", 4},
    encryption_magic = "k8s:enc:", cbor_magic = "\xd9\xd9\xf7";

enum class Secrets : std::uint8_t { hidden, shown };

struct Decoded {
    std::string_view bytes;      // the caller's
    std::optional<Node> tree{};  // of a Kubernetes object, or of a JSON object or array
    std::string title{};         // only of Kubernetes' values, in one printable line: "Deployment shop/web",
                                 // "encrypted by …"
    std::string note{};          // why it is not fully decoded
    bool is_encrypted = false;
    bool has_hidden_data = false;  // then the bytes must not be shown

    // The whole value as printable lines: YAML for a Kubernetes object, and otherwise text with escapes.
    [[nodiscard]] std::string text() const;
};

class Decoder {
  public:
    // Reads the schema when a value first needs it: from `path`, or else $KVCTL_SCHEMAS, or else Debian's
    // packages.
    explicit Decoder(std::string path = "");
    explicit Decoder(Schema schema);

    [[nodiscard]] const Result<Schema>& schema() const { return schema_.get(); }
    [[nodiscard]] Decoded decode(std::string_view bytes, Secrets secrets = Secrets::hidden) const;

  private:
    std::shared_future<Result<Schema>> schema_;
};

}  // namespace kvbus::kvctl::values
