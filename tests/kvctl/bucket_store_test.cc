// Which requests a bucket gets, and which of them are repeated.
#include "kvctl/offsite/s3/bucket_store.h"

#include <deque>
#include <fstream>
#include <thread>

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <sys/socket.h>

#include "base/descriptor.h"
#include "storage/support.h"

namespace kvbus::kvctl::offsite {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

// An HTTP server on loopback with a list of replies, of which the last one repeats.
class ScriptedBucket : public testing::Test {
  protected:
    struct Reply {
        int status = 200;
        std::string body{};
    };

    ScriptedBucket() {
        sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
        socklen_t size = sizeof address;
        auto* generic = reinterpret_cast<sockaddr*>(&address);
        EXPECT_EQ(bind(listener_.fd(), generic, size) + listen(listener_.fd(), 8) +
                      getsockname(listener_.fd(), generic, &size),
                  0);
        origin = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
        set("no_proxy", "*");
        set("HOME", dir.path());
        set("AWS_ENDPOINT_URL", origin);
        set("AWS_ACCESS_KEY_ID", "first-key");
        set("AWS_SECRET_ACCESS_KEY", "secret");
        server_ = std::jthread([this] { serve(); });
    }
    ~ScriptedBucket() override {
        shutdown(listener_.fd(), SHUT_RDWR);
        for (const auto& [name, value] : former_variables_)
            value ? setenv(name.c_str(), value->c_str(), 1) : unsetenv(name.c_str());
    }

    void set(const char* name, const std::string& value) {
        const char* const former = std::getenv(name);
        former_variables_.try_emplace(name, former != nullptr ? std::optional(former) : std::nullopt);
        setenv(name, value.c_str(), 1);
    }
    // Forgets the requests so far.
    Store& answering(std::deque<Reply> given) {
        const std::lock_guard lock(mutex_);
        replies_ = std::move(given);
        requests_.clear();
        if (!store_)
            store_ = std::move(*bucket_store("s3://bucket/site", [this] { return is_cancelled.load(); }));
        return *store_;
    }
    std::vector<std::string> requests() {
        const std::lock_guard lock(mutex_);
        return requests_;
    }

    static Reply error(int status, const std::string& code) {
        return {status, "<Error><Code>" + code + "</Code></Error>"};
    }
    static Reply page(const std::vector<std::string>& keys, const std::string& next = "") {
        std::string xml = "<ListBucketResult>";
        for (const std::string& key : keys)
            xml += "<Contents><Key>" + key + "</Key><Size>7</Size></Contents>";
        if (!next.empty())
            xml +=
                "<IsTruncated>true</IsTruncated><NextContinuationToken>" + next + "</NextContinuationToken>";
        return {200, xml + "</ListBucketResult>"};
    }
    // Returns the names up to "last", or the error.
    static std::string listed(Store& store, const std::string& after = "") {
        std::string names;
        const Result<void> done = store.list("log/", after, [&](std::string_view name, std::uint64_t bytes) {
            EXPECT_EQ(bytes, 7U);
            names += std::string(name) + " ";
            return name != "last";
        });
        return done ? names : done.error().message;
    }

    storage::TempDir dir;
    std::string origin;
    std::atomic<bool> is_cancelled = false;
    std::atomic<std::size_t> requests_until_cancelled = SIZE_MAX;

  private:
    static std::string read_request(int fd) {
        std::string request;
        for (std::size_t size = SIZE_MAX; request.size() < size;) {
            char byte = 0;
            if (read(fd, &byte, 1) != 1) break;
            request += byte;
            if (size != SIZE_MAX || !request.ends_with("\r\n\r\n")) continue;
            constexpr std::string_view length = "Content-Length: ";
            const std::size_t header = request.find(length);
            size = request.size() +
                   (header == request.npos ? 0 : std::stoul(request.substr(header + length.size())));
        }
        return request;
    }

    void serve() {
        while (const Descriptor client{accept(listener_.fd(), nullptr, nullptr)}) {
            std::string request = read_request(client.fd());
            const std::lock_guard lock(mutex_);
            requests_.push_back(std::move(request));
            const Reply reply = replies_.front();
            if (replies_.size() > 1) replies_.pop_front();
            const std::string bytes =
                "HTTP/1.1 " + std::to_string(reply.status) +
                " Status\r\nConnection: close\r\nContent-Length: " + std::to_string(reply.body.size()) +
                "\r\n\r\n" + reply.body;
            ::send(client.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
            if (requests_.size() >= requests_until_cancelled) is_cancelled = true;
        }
    }

    std::map<std::string, std::optional<std::string>> former_variables_;
    const Descriptor listener_{socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    std::unique_ptr<Store> store_;
    std::mutex mutex_;
    std::deque<Reply> replies_;
    std::vector<std::string> requests_;
    std::jthread server_;
};

TEST_F(ScriptedBucket, AnUploadCarriesItsChecksum) {
    ASSERT_TRUE(answering({{}}).put("log/a b", "abc"));
    EXPECT_THAT(requests(), ElementsAre(testing::AllOf(StartsWith("PUT /bucket/site/log/a%20b HTTP"),
                                                       HasSubstr("content-md5: kAFQmDzST7DWlj99KOF/cg==\r\n"),
                                                       testing::EndsWith("\r\n\r\nabc"))));
}

TEST_F(ScriptedBucket, OnlyTheStatus200Or204IsASuccess) {
    EXPECT_TRUE(answering({{204}}).put("a", "abc"));
    for (const int status : {202, 206, 301, 304, 400, 403}) {
        EXPECT_FALSE(answering({{status}}).get("a")) << status;
        EXPECT_EQ(requests().size(), 1U) << status;
    }
}

TEST_F(ScriptedBucket, AMissingObjectCountsAsRemoved) {
    EXPECT_TRUE(answering({error(404, "NoSuchKey")}).remove("a"));
    EXPECT_THAT(requests(), ElementsAre(StartsWith("DELETE /bucket/site/a ")));
    EXPECT_EQ(answering({error(404, "NoSuchKey")}).get("a").error().code, Code::name_not_found);
    EXPECT_FALSE(answering({error(404, "NoSuchBucket")}).remove("a"));
    EXPECT_FALSE(answering({error(403, "AccessDenied")}).remove("a"));
}

TEST_F(ScriptedBucket, AnUploadIsTriedFiveTimes) {
    EXPECT_EQ(answering({{503}}).put("a", "abc").error().code, Code::unavailable);
    EXPECT_EQ(requests().size(), 5U);
}

TEST_F(ScriptedBucket, AListIsTriedFiveTimes) {
    EXPECT_THAT(listed(answering({{200, "<html>"}})),
                HasSubstr("cannot list s3://bucket/site: its reply is cut off"));
    EXPECT_EQ(requests().size(), 5U);
}

TEST_F(ScriptedBucket, ADownloadIsTriedMoreOften) {
    EXPECT_EQ(*answering({{503}, {500}, {429}, {408}, {409}, {200, "abc"}}).get("a"), "abc");
}

TEST_F(ScriptedBucket, ACancellationEndsTheTries) {
    requests_until_cancelled = 1;
    EXPECT_FALSE(answering({{503}}).get("a"));
    EXPECT_EQ(requests().size(), 1U);
}

TEST_F(ScriptedBucket, AListFollowsItsPagesAndTrustsNoServerToFilter) {
    EXPECT_EQ(listed(answering({page({"site/log/a", "site/log/b", "site/log/c", "site/other/z"}, "t1"),
                                page({}, "t2"), page({"site/log/d"})}),
                     "b"),
              "c d ");
    EXPECT_THAT(
        requests(),
        ElementsAre(
            StartsWith(
                "GET /bucket?delimiter=%2F&list-type=2&prefix=site%2Flog%2F&start-after=site%2Flog%2Fb "),
            StartsWith("GET /bucket?continuation-token=t1&delimiter=%2F&list-type=2&prefix=site%2Flog%2F "),
            HasSubstr("continuation-token=t2&")));
}

TEST_F(ScriptedBucket, AListEndsWhenItsCallerSaysSoOrItsPagesRepeat) {
    EXPECT_EQ(listed(answering({page({"site/log/last", "site/log/more"}, "t")})), "last ");
    EXPECT_EQ(requests().size(), 1U);
    EXPECT_THAT(listed(answering({page({}, "t1"), page({}, "t2"), page({}, "t1")})),
                HasSubstr("in a circle"));
}

TEST_F(ScriptedBucket, CredentialsAreReadAgainAfterARefusal) {
    ASSERT_TRUE(answering({{}}).get("a"));
    set("AWS_ACCESS_KEY_ID", " second-key\r");
    EXPECT_EQ(answering({error(403, "ExpiredToken")}).get("a").error().code, Code::permission_denied);
    EXPECT_THAT(requests(), ElementsAre(HasSubstr("Credential=first-key/")));
    ASSERT_TRUE(answering({{}}).get("a"));
    EXPECT_THAT(requests(), ElementsAre(HasSubstr("Credential=second-key/")));
}

TEST_F(ScriptedBucket, ARolesCredentialsOutlastAnOutageOfItsServiceButNotARefusal) {
    std::ofstream(dir.path() / "token") << "a.b\n";
    set("AWS_ACCESS_KEY_ID", "");
    set("AWS_WEB_IDENTITY_TOKEN_FILE", dir.path() / "token");
    set("AWS_ROLE_ARN", "arn:aws:iam::1:role/r");
    set("AWS_ENDPOINT_URL_STS", origin);
    const std::string keys = "<AccessKeyId>lent</AccessKeyId><SecretAccessKey>s</SecretAccessKey>";
    const Reply granted{200, keys + "<SessionToken>t</SessionToken>"};
    EXPECT_FALSE(answering({{200, keys}, granted, {403}}).get("a"));
    EXPECT_THAT(requests(),
                ElementsAre(StartsWith("POST"), StartsWith("POST"), HasSubstr("Credential=lent/")));
    EXPECT_FALSE(answering({{503}, {403}}).get("a"));
    EXPECT_THAT(requests(), ElementsAre(StartsWith("POST"), HasSubstr("Credential=lent/")));
    EXPECT_THAT(answering({{403}}).get("a").error().message, HasSubstr("is not granted"));
    EXPECT_THAT(requests(), ElementsAre(StartsWith("POST")));
}

}  // namespace
}  // namespace kvbus::kvctl::offsite
