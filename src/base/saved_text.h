// Converts text as editors, Windows and spreadsheets save it to UTF-8 without a byte order mark.
//
// The mark identifies the encoding. Without a mark, the zero bytes of the first character identify UTF-16 and
// UTF-32. Everything else passes byte for byte, valid UTF-8 or not. Line ends stay as they are.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <kvbus/error.h>

namespace kvbus {

// Decodes one stream, in pieces that may end anywhere. For one thread at a time.
// Errors are invalid_argument and begin with "line N: ". The caller puts the name of the file in front.
class SavedTextDecoder {
  public:
    // Returns the text that `piece` completes. The text before a damaged character is still returned; the
    // next call then fails. A first piece that is a lone "\n" counts as UTF-8, so a terminal does not wait.
    [[nodiscard]] Result<std::string> decode(std::string_view piece);

    // Ends the stream, and returns the text that was held back. Fails when the stream ends within a
    // character.
    [[nodiscard]] Result<std::string> finish();

  private:
    struct CloseConverter {
        void operator()(void* converter) const;
    };

    [[nodiscard]] Result<void> detect_encoding();
    [[nodiscard]] Result<std::string> convert_pending();
    [[nodiscard]] Error refusal(std::string_view what) const;

    std::string pending_;
    const char* encoding_ = nullptr;                   // null until the encoding is detected
    std::unique_ptr<void, CloseConverter> converter_;  // null for UTF-8
    std::size_t line_ = 1;
};

// Decodes a whole file. Errors as above.
[[nodiscard]] Result<std::string> decode_saved_text(std::string_view bytes);

}  // namespace kvbus
