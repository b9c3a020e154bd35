#include "kvctl/offsite/s3/protocol.h"

#include <algorithm>
#include <array>

#include "base/secrets.h"
#include "base/text.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl::offsite {
namespace {

constexpr std::size_t quoted_bytes_max = 300;

// Returns the content of the next such element, and drops all up to its end from `xml`. The elements that
// are read have no attributes, and do not nest in themselves.
std::optional<std::string_view> take_element(std::string_view& xml, std::string_view name) {
    const std::string open = '<' + std::string(name) + '>', close = "</" + std::string(name) + '>';
    const std::size_t begin = xml.find(open), end = xml.find(close, begin);
    if (end == std::string_view::npos) return std::nullopt;
    const std::string_view content = xml.substr(begin + open.size(), end - begin - open.size());
    xml.remove_prefix(end + close.size());
    return content;
}

std::optional<std::string> entity_text(std::string_view name) {
    constexpr std::array<std::pair<std::string_view, const char*>, 5> named{
        {{"amp", "&"}, {"lt", "<"}, {"gt", ">"}, {"quot", "\""}, {"apos", "'"}}};
    for (const auto& [known, text] : named)
        if (name == known) return text;
    if (!name.starts_with('#')) return std::nullopt;
    const bool is_hex = name.starts_with("#x");
    const auto character = parse_whole<std::uint32_t>(name.substr(is_hex ? 2 : 1), is_hex ? 16 : 10);
    return character && *character <= 0x10ffff ? std::optional(utf8(*character)) : std::nullopt;
}

struct KnownError {
    std::string_view name;
    Code code;
    std::string_view advice;
};
constexpr std::array<KnownError, 12> known_errors{{
    {"NoSuchKey", Code::name_not_found, "the object is missing"},
    {"NoSuchBucket", Code::invalid_argument, "the bucket does not exist; create it, or correct the URL"},
    {"InvalidAccessKeyId", Code::permission_denied, "the server does not know this AWS_ACCESS_KEY_ID"},
    {"SignatureDoesNotMatch", Code::permission_denied,
     "AWS_SECRET_ACCESS_KEY does not belong to the key's id"},
    {"RequestTimeTooSkewed", Code::invalid_argument, "this host's clock differs from the server's; set it"},
    {"ExpiredToken", Code::permission_denied, "the credentials have expired; renew them"},
    {"AccessDenied", Code::permission_denied, "the credentials lack the permission for this"},
    {"InvalidObjectState", Code::io, "the object is in cold storage; have the provider restore it first"},
    // The next errors have the status 400, and yet come from a bad connection.
    {"RequestTimeout", Code::unavailable, "the upload has stalled"},
    {"IDPCommunicationError", Code::unavailable, "the token's issuer cannot be reached"},
    {"IncompleteBody", Code::unavailable, "the upload was cut off"},
    {"BadDigest", Code::unavailable, "the upload has arrived damaged"},
}};

}  // namespace

void sign(HttpRequest& request, const Credentials& credentials, const std::string& region,
          std::chrono::milliseconds now) {
    std::string time = utc_text(now);
    std::erase_if(time, [](char letter) { return letter == '-' || letter == ':'; });
    const std::string body_hash = to_hex(sha256(request.body));
    request.headers["host"] = request.origin.substr(request.origin.find("://") + 3);
    request.headers["x-amz-content-sha256"] = body_hash;
    request.headers["x-amz-date"] = time;
    if (!credentials.session_token.empty())
        request.headers["x-amz-security-token"] = credentials.session_token;

    const std::string names =
        joined_by(request.headers, ";", [](const auto& header) { return header.first; });
    std::string canonical =
        request.method + '\n' + percent_encoded(request.path, true) + '\n' + query_text(request.query) + '\n';
    for (const auto& [name, value] : request.headers)
        canonical.append(name).append(":").append(value).append("\n");
    canonical += '\n' + names + '\n' + body_hash;

    const std::array<std::string, 4> scope{time.substr(0, 8), region, "s3", "aws4_request"};
    std::string key = "AWS4" + credentials.secret;
    for (const std::string& part : scope)
        key = hmac_sha256(key, part);
    const std::string signed_text =
        "AWS4-HMAC-SHA256\n" + time + '\n' + joined_by(scope, "/") + '\n' + to_hex(sha256(canonical));
    request.headers["authorization"] = "AWS4-HMAC-SHA256 Credential=" + credentials.key_id + '/' +
                                       joined_by(scope, "/") + ",SignedHeaders=" + names +
                                       ",Signature=" + to_hex(hmac_sha256(key, signed_text));
}

std::string element_text(std::string_view xml, std::string_view name) {
    constexpr std::size_t entity_bytes_max = 10;
    std::string text;
    for (std::string_view rest = take_element(xml, name).value_or(""); !rest.empty();) {
        const std::size_t end = rest[0] == '&' ? rest.substr(0, entity_bytes_max).find(';') : rest.npos;
        const std::optional<std::string> entity =
            end != rest.npos ? entity_text(rest.substr(1, end - 1)) : std::nullopt;
        text += entity.value_or(std::string(1, rest[0]));
        rest.remove_prefix(entity ? end + 1 : 1);
    }
    return text;
}

std::optional<ListPage> parse_list_page(std::string_view xml) {
    if (xml.find("</ListBucketResult>") == std::string_view::npos) return std::nullopt;
    ListPage page;
    for (std::string_view rest = xml; const auto object = take_element(rest, "Contents");) {
        const auto size = parse_whole<std::uint64_t>(element_text(*object, "Size"));
        if (!size) return std::nullopt;
        page.objects.emplace_back(element_text(*object, "Key"), *size);
    }
    for (std::string_view rest = xml; const auto folder = take_element(rest, "CommonPrefixes");)
        page.objects.emplace_back(element_text(*folder, "Prefix"), 0);
    std::ranges::sort(page.objects);
    if (element_text(xml, "IsTruncated") != "true") return page;
    page.next_token = element_text(xml, "NextContinuationToken");
    return page.next_token.empty() ? std::nullopt : std::optional(std::move(page));
}

Error error_of(const HttpReply& reply) {
    const std::string name = element_text(reply.body, "Code").substr(0, quoted_bytes_max);
    const std::string said = "HTTP " + std::to_string(reply.status) + (name.empty() ? "" : ", " + name);
    if (const auto known = std::ranges::find(known_errors, name, &KnownError::name);
        known != known_errors.end())
        return {known->code, std::string(known->advice) + " (" + said + ")"};
    if (name == "PermanentRedirect" || name == "AuthorizationHeaderMalformed") {
        const auto header = reply.headers.find("x-amz-bucket-region");
        const std::string region =
            header != reply.headers.end() ? header->second : element_text(reply.body, "Region");
        if (!region.empty())
            return {Code::invalid_argument,
                    "the bucket is in another region; set AWS_REGION=" + region.substr(0, quoted_bytes_max)};
    }
    const std::string message = element_text(reply.body, "Message").substr(0, quoted_bytes_max);
    Code code = Code::invalid_argument;
    if (reply.status == 401 || reply.status == 403) code = Code::permission_denied;
    // 307: the name of a new bucket has not reached all servers yet. 409: another request for the key runs.
    constexpr std::array passing{307L, 408L, 409L, 429L};
    if (reply.status >= 500 || std::ranges::count(passing, reply.status) > 0) code = Code::unavailable;
    return {code, "the server answers " + said + (message.empty() ? "" : ": " + message)};
}

}  // namespace kvbus::kvctl::offsite
