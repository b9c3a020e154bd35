#include "base/saved_text.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>

#include <iconv.h>

namespace kvbus {
namespace {

using namespace std::string_view_literals;

// The first bytes of a text in one encoding. A '?' stands for any byte but zero.
struct Signature {
    std::string_view bytes;
    const char* encoding;
    bool is_mark;

    // Compares as many bytes as both have.
    [[nodiscard]] bool agrees_with(std::string_view text) const {
        return std::ranges::equal(bytes.substr(0, text.size()), text.substr(0, bytes.size()),
                                  [](char own, char byte) { return own == '?' ? byte != 0 : byte == own; });
    }
};

// The first match counts. The last one matches every text.
constexpr std::array<Signature, 10> signatures{{
    {"\xEF\xBB\xBF"sv, "UTF-8", true},
    {"\xFF\xFE\0\0"sv, "UTF-32LE", true},
    {"\0\0\xFE\xFF"sv, "UTF-32BE", true},
    {"\xFF\xFE"sv, "UTF-16LE", true},
    {"\xFE\xFF"sv, "UTF-16BE", true},
    {"?\0\0\0"sv, "UTF-32LE", false},
    {"\0\0\0?"sv, "UTF-32BE", false},
    {"?\0"sv, "UTF-16LE", false},
    {"\0?"sv, "UTF-16BE", false},
    {""sv, "UTF-8", false},
}};

bool is_encoding_detectable(std::string_view text) {
    return text == "\n" || std::ranges::none_of(signatures, [&](const Signature& signature) {
               return text.size() < signature.bytes.size() && signature.agrees_with(text);
           });
}

}  // namespace

void SavedTextDecoder::CloseConverter::operator()(void* converter) const {
    iconv_close(converter);
}

Result<std::string> SavedTextDecoder::decode(std::string_view piece) {
    pending_ += piece;
    if (encoding_ == nullptr && !is_encoding_detectable(pending_)) return std::string();
    return convert_pending();
}

Result<std::string> SavedTextDecoder::finish() {
    auto text = convert_pending();
    if (text && !pending_.empty()) return refusal("ends within a character");
    return text;
}

Result<void> SavedTextDecoder::detect_encoding() {
    const Signature& found = *std::ranges::find_if(signatures, [&](const Signature& signature) {
        return pending_.size() >= signature.bytes.size() && signature.agrees_with(pending_);
    });
    if (found.encoding != "UTF-8"sv) {
        iconv_t converter = iconv_open("UTF-8", found.encoding);
        if (reinterpret_cast<std::intptr_t>(converter) == -1) {
            return Error{Code::invalid_argument, std::string("line 1: this system cannot convert ") +
                                                     found.encoding + "; save the text as UTF-8"};
        }
        converter_.reset(converter);
    }
    encoding_ = found.encoding;
    if (found.is_mark) pending_.erase(0, found.bytes.size());
    return {};
}

Result<std::string> SavedTextDecoder::convert_pending() {
    if (encoding_ == nullptr) {
        if (const auto detected = detect_encoding(); !detected) return detected.error();
    }
    if (!converter_) return std::exchange(pending_, {});

    std::string text(2 * pending_.size(), '\0');  // two bytes of UTF-16 become at most three
    char* input = pending_.data();
    char* output = text.data();
    std::size_t input_left = pending_.size();
    std::size_t output_left = text.size();
    const bool damaged =
        iconv(converter_.get(), &input, &input_left, &output, &output_left) == SIZE_MAX && errno == EILSEQ;
    pending_.erase(0, pending_.size() - input_left);
    text.resize(text.size() - output_left);
    if (damaged && text.empty()) return refusal("has a damaged character");
    line_ += static_cast<std::size_t>(std::ranges::count(text, '\n'));
    return text;
}

Error SavedTextDecoder::refusal(std::string_view what) const {
    return {Code::invalid_argument, "line " + std::to_string(line_) + ": the text begins as " + encoding_ +
                                        " but " + std::string(what) + "; save it again, as UTF-8"};
}

Result<std::string> decode_saved_text(std::string_view bytes) {
    SavedTextDecoder decoder;
    auto text = decoder.decode(bytes);
    if (!text) return text;
    auto rest = decoder.finish();
    if (!rest) return rest;
    *text += *rest;
    return text;
}

}  // namespace kvbus
