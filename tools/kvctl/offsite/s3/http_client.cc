#include "kvctl/offsite/s3/http_client.h"

#include <array>
#include <memory>
#include <mutex>
#include <vector>

#include <curl/curl.h>
#include <dlfcn.h>

#include "base/invalid_input.h"
#include "base/secrets.h"
#include "base/text.h"
#include "base/version.h"
#include "kvctl/offsite/saved_lines.h"

namespace kvbus::kvctl::offsite {
namespace {

constexpr long connect_seconds_max = 10;
constexpr long stall_seconds_max = 20, stall_bytes_per_second = 1000;
constexpr std::size_t headers_max = 256;

struct Curl {
    template <class Function>
    Function* find(const char* name) {
        void* const function = library != nullptr ? dlsym(library, name) : nullptr;
        is_complete = is_complete && function != nullptr;
        return reinterpret_cast<Function*>(function);
    }

    void* library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    bool is_complete = true;
    decltype(&curl_global_init) global_init = find<decltype(curl_global_init)>("curl_global_init");
    decltype(&curl_easy_init) init = find<decltype(curl_easy_init)>("curl_easy_init");
    decltype(&curl_easy_reset) reset = find<decltype(curl_easy_reset)>("curl_easy_reset");

    decltype(&curl_easy_setopt) set = find<decltype(curl_easy_setopt)>("curl_easy_setopt");
    decltype(&curl_easy_perform) perform = find<decltype(curl_easy_perform)>("curl_easy_perform");
    decltype(&curl_easy_getinfo) info = find<decltype(curl_easy_getinfo)>("curl_easy_getinfo");
    decltype(&curl_slist_append) append = find<decltype(curl_slist_append)>("curl_slist_append");
    decltype(&curl_slist_free_all) free_all = find<decltype(curl_slist_free_all)>("curl_slist_free_all");
    bool is_ready = is_complete && global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
};

// Each handle has an open connection. The pool is as large as the most requests at once.
class HandlePool {
  public:
    CURL* take(const Curl& curl) {
        const std::lock_guard lock(mutex_);
        if (idle_.empty()) return curl.init();
        CURL* const handle = idle_.back();
        idle_.pop_back();
        return handle;
    }
    void give_back(CURL* handle) {
        const std::lock_guard lock(mutex_);
        idle_.push_back(handle);
    }

  private:
    std::mutex mutex_;
    std::vector<CURL*> idle_;
};

std::size_t on_body(char* bytes, std::size_t /*one*/, std::size_t size, HttpReply* reply) {
    if (reply->body.size() + size > object_bytes_max) return 0;
    reply->body.append(bytes, size);
    return size;
}

std::size_t on_header(char* bytes, std::size_t /*one*/, std::size_t size, HttpReply* reply) {
    std::string_view line(bytes, size);
    line = line.substr(0, line.find_first_of("\r\n"));
    if (const std::size_t colon = line.find(':'); colon != std::string_view::npos)
        reply->headers[lower_case(line.substr(0, colon))] = without_blanks(line.substr(colon + 1));
    return reply->headers.size() <= headers_max ? size : 0;
}

int on_progress(const IsCancelled* is_cancelled, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return (*is_cancelled)() ? 1 : 0;
}

Error transfer_error(CURLcode code, const std::string& message) {
    if (code == CURLE_ABORTED_BY_CALLBACK) return {Code::closed, "interrupted"};
    if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
        return invalid_input(message + "; AWS_CA_BUNDLE names the file of a private authority");
    if (code == CURLE_OPERATION_TIMEDOUT) return {Code::timeout, message};
    return {code == CURLE_URL_MALFORMAT ? Code::invalid_argument : Code::unavailable, message};
}

}  // namespace

std::string percent_encoded(std::string_view text, bool keeps_slashes) {
    constexpr std::string_view unreserved =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
    std::string encoded;
    for (const char& letter : text) {
        const bool stays =
            unreserved.find(letter) != std::string_view::npos || (keeps_slashes && letter == '/');
        encoded += stays ? std::string(1, letter) : '%' + upper_case(to_hex({&letter, 1}));
    }
    return encoded;
}

std::string query_text(const std::map<std::string, std::string>& query) {
    return joined_by(query, "&",
                     [](const auto& pair) { return pair.first + '=' + percent_encoded(pair.second); });
}

Result<HttpReply> send(const HttpRequest& request, const std::string& ca_file,
                       const IsCancelled& is_cancelled) {
    static const Curl curl;
    if (!curl.is_ready) return invalid_input("a bucket needs libcurl.so.4; install the package libcurl4");
    // Like the library, the pool lasts until the process ends, which closes the connections without waiting.
    static HandlePool& pool = *new HandlePool;
    CURL* const handle = pool.take(curl);
    if (handle == nullptr) return Error{Code::unavailable, "libcurl has no memory"};

    // An empty header keeps libcurl from adding headers of its own.
    curl_slist* headers = curl.append(nullptr, "Expect:");
    if (!request.headers.contains("content-type")) headers = curl.append(headers, "Content-Type:");
    for (const auto& [name, value] : request.headers)
        headers = curl.append(headers, (name + ": ").append(value).c_str());
    const std::unique_ptr<curl_slist, decltype(curl.free_all)> freed(headers, curl.free_all);
    const std::string url = request.origin + percent_encoded(request.path, true) +
                            (request.query.empty() ? "" : '?' + query_text(request.query));

    HttpReply reply;
    std::array<char, CURL_ERROR_SIZE> reason{};
    curl.set(handle, CURLOPT_URL, url.c_str());
    curl.set(handle, CURLOPT_PATH_AS_IS, 1L);
    curl.set(handle, CURLOPT_CUSTOMREQUEST, request.method.c_str());
    curl.set(handle, CURLOPT_HTTPHEADER, headers);
    curl.set(handle, CURLOPT_USERAGENT, "kvctl/" KVBUS_VERSION);
    if (!request.body.empty()) {
        curl.set(handle, CURLOPT_POSTFIELDS, request.body.data());
        curl.set(handle, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    }
    if (!ca_file.empty()) curl.set(handle, CURLOPT_CAINFO, ca_file.c_str());
    curl.set(handle, CURLOPT_NOSIGNAL, 1L);
    curl.set(handle, CURLOPT_CONNECTTIMEOUT, connect_seconds_max);
    curl.set(handle, CURLOPT_LOW_SPEED_TIME, stall_seconds_max);
    curl.set(handle, CURLOPT_LOW_SPEED_LIMIT, stall_bytes_per_second);
    curl.set(handle, CURLOPT_ERRORBUFFER, reason.data());
    curl.set(handle, CURLOPT_WRITEFUNCTION, on_body);
    curl.set(handle, CURLOPT_WRITEDATA, &reply);
    curl.set(handle, CURLOPT_HEADERFUNCTION, on_header);
    curl.set(handle, CURLOPT_HEADERDATA, &reply);
    curl.set(handle, CURLOPT_NOPROGRESS, 0L);
    curl.set(handle, CURLOPT_XFERINFOFUNCTION, on_progress);
    curl.set(handle, CURLOPT_XFERINFODATA, &is_cancelled);
    const CURLcode code = curl.perform(handle);
    curl.info(handle, CURLINFO_RESPONSE_CODE, &reply.status);
    curl.reset(handle);
    pool.give_back(handle);
    if (code != CURLE_OK) return transfer_error(code, request.origin + ": " + reason.data());
    return reply;
}

}  // namespace kvbus::kvctl::offsite
