#include "kvctl/offsite/s3/bucket_store.h"

#include <array>
#include <cstdlib>
#include <mutex>
#include <set>
#include <thread>

#include <openssl/evp.h>

#include "base/clock.h"
#include "base/random.h"
#include "kvctl/interruption.h"
#include "kvctl/offsite/s3/settings.h"
#include "kvctl/offsite/saved_lines.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl::offsite {
namespace {

// The uploader repeats its own requests, and must learn soon that they fail. A restore would start over.
constexpr int tries_max = 5, download_tries_max = 20, doublings_max = 7;
constexpr Duration first_pause = std::chrono::milliseconds{100};
// A role's credentials last at least 15 minutes, and those in files may be rotated.
constexpr Duration credentials_age_max = std::chrono::minutes{5};

std::string from_environment(const char* name) {
    const char* const value = std::getenv(name);
    // A file of variables that was saved on Windows leaves a carriage return.
    const std::string_view text = value != nullptr ? value : "";
    return std::string(without_blanks(text.substr(0, text.find_first_of("\r\n"))));
}

// Servers check it more reliably than the signed hash, and a bucket with Object Lock demands it.
void add_content_md5(HttpRequest& request) {
    std::array<unsigned char, 16> digest{};
    if (EVP_Digest(request.body.data(), request.body.size(), digest.data(), nullptr, EVP_md5(), nullptr) == 1)
        request.headers["content-md5"] = base64(std::string(digest.begin(), digest.end()));
}

// A repeated PUT has the same bytes. But the server may still work on a request that has timed out, and some
// servers lose an object that two requests write at once.
bool may_repeat(const HttpRequest& request, const Error& error) {
    if (error.code == Code::timeout) return request.method != "PUT";
    return error.code == Code::unavailable;
}

class BucketStore final : public Store {
  public:
    BucketStore(std::string url, BucketSettings settings, IsCancelled is_cancelled)
        : url_(std::move(url)), settings_(std::move(settings)), is_cancelled_(std::move(is_cancelled)) {}

    Result<void> put(const std::string& name, std::string_view bytes) override {
        HttpRequest request = request_for("PUT", name);
        request.body = bytes;
        request.headers["content-type"] = "application/octet-stream";
        add_content_md5(request);
        const Result<std::string> reply = call("write to", request);
        return reply ? Result<void>{} : reply.error();
    }

    Result<std::string> get(const std::string& name) override {
        return call("read from", request_for("GET", name));
    }

    Result<void> remove(const std::string& name) override {
        const Result<std::string> reply = call("delete from", request_for("DELETE", name));
        return reply || reply.error().code == Code::name_not_found ? Result<void>{} : reply.error();
    }

    Result<void> list(const std::string& folder, const std::string& after, const Visit& visit) override {
        const std::string prefix = settings_.prefix + folder;
        HttpRequest request{"GET",
                            settings_.origin,
                            settings_.path.empty() ? "/" : settings_.path,
                            {{"list-type", "2"}, {"prefix", prefix}, {"delimiter", "/"}}};
        if (!after.empty()) request.query["start-after"] = prefix + after;
        for (std::set<std::string> tokens;;) {
            std::optional<ListPage> page;
            const auto is_whole = [&](std::string_view xml) {
                return (page = parse_list_page(xml)).has_value();
            };
            const Result<std::string> reply = call("list", request, is_whole);
            if (!reply || !page) return reply.error();
            for (const auto& [key, size] : page->objects)
                if (key.starts_with(prefix) && key > prefix + after &&
                    !visit(key.substr(prefix.size()), size))
                    return {};
            if (page->next_token.empty()) return {};
            if (!tokens.insert(page->next_token).second)
                return failure("list", {Code::unavailable, "the server's pages go round in a circle"});
            request.query.erase("start-after");
            request.query["continuation-token"] = page->next_token;
        }
    }

  private:
    [[nodiscard]] HttpRequest request_for(const char* method, const std::string& name) const {
        return {method, settings_.origin, settings_.path + '/' + settings_.prefix + name};
    }

    [[nodiscard]] Error failure(const std::string& doing, const Error& error) const {
        return {error.code, "cannot " + doing + " " + url_.substr(0, url_.find('?')) + ": " + error.message};
    }

    Result<std::string> call(const char* doing, const HttpRequest& request,
                             const std::function<bool(std::string_view)>& is_whole = {}) {
        const bool is_download = request.method == "GET" && request.query.empty();
        Random random(random_seed());
        for (int tries = 1;; ++tries) {
            Result<std::string> body = call_once(request);
            if (body && is_whole && !is_whole(*body))
                body = Error{Code::unavailable, "its reply is cut off, or not of S3"};
            if (body) return body;
            if (!may_repeat(request, body.error()) || tries == (is_download ? download_tries_max : tries_max))
                return failure(doing, body.error());
            const auto longest = static_cast<std::uint64_t>(first_pause.count())
                                 << std::min(tries, doublings_max);
            const Instant until = monotonic_now() + Duration(random.between(longest / 2, longest));
            while (monotonic_now() < until && !is_cancelled_())
                std::this_thread::sleep_for(between_looks);
            if (is_cancelled_()) return failure(doing, body.error());
        }
    }

    Result<std::string> call_once(HttpRequest request) {
        const Result<Credentials> credentials = current_credentials();
        if (!credentials) return credentials.error();
        sign(request, *credentials, settings_.region, time_of_day());
        Result<std::string> body = exchange(request);
        if (!body && body.error().code == Code::permission_denied) {
            const std::lock_guard lock(mutex_);
            credentials_expiry_ = {};
        }
        return body;
    }

    Result<std::string> exchange(const HttpRequest& request) const {
        Result<HttpReply> reply = send(request, settings_.ca_file, is_cancelled_);
        if (!reply) return reply.error();
        if (reply->status != 200 && reply->status != 204) return error_of(*reply);
        return std::move(reply->body);
    }

    Result<Credentials> current_credentials() {
        const std::lock_guard lock(mutex_);
        if (monotonic_now() < credentials_expiry_) return credentials_;
        const Result<BucketSettings> settings = bucket_settings(url_, from_environment);
        if (!settings) return settings.error();
        const WebIdentity& web = settings->web_identity;
        const Result<Credentials> found = web.token_file.empty() ? settings->credentials : assume_role(web);
        if (!found) {
            // The former credentials may still be valid.
            return is_transient(found.error()) && !credentials_.secret.empty() ? credentials_ : found;
        }
        credentials_expiry_ = monotonic_now() + credentials_age_max;
        return credentials_ = *found;
    }

    Result<Credentials> assume_role(const WebIdentity& web) const {
        const Result<std::string> token = read_small_file(web.token_file);
        if (!token) return token.error();
        const std::string form =
            query_text({{"Action", "AssumeRoleWithWebIdentity"},
                        {"Version", "2011-06-15"},
                        {"RoleArn", web.role},
                        {"RoleSessionName", web.session_name},
                        {"WebIdentityToken", token->substr(0, token->find_first_of("\r\n"))}});
        const Result<std::string> xml = exchange(
            {"POST", web.endpoint, "/", {}, {{"content-type", "application/x-www-form-urlencoded"}}, form});
        if (!xml)
            return Error{xml.error().code,
                         "the role " + web.role + " is not granted: " + xml.error().message};
        Credentials granted{element_text(*xml, "AccessKeyId"), element_text(*xml, "SecretAccessKey"),
                            element_text(*xml, "SessionToken")};
        if (granted.secret.empty() || granted.session_token.empty())
            return Error{Code::unavailable, web.endpoint + " has answered without credentials"};
        return granted;
    }

    const std::string url_;
    const BucketSettings settings_;
    const IsCancelled is_cancelled_;

    std::mutex mutex_;
    Credentials credentials_;
    Instant credentials_expiry_{};
};

}  // namespace

Result<std::unique_ptr<Store>> bucket_store(const std::string& url, IsCancelled is_cancelled) {
    Result<BucketSettings> settings = bucket_settings(url, from_environment);
    if (!settings) return settings.error();
    return {std::make_unique<BucketStore>(url, std::move(*settings), std::move(is_cancelled))};
}

}  // namespace kvbus::kvctl::offsite
