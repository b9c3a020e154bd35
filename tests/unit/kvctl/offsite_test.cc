#include <set>
#include <sstream>

#include <gmock/gmock.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/random.h"
#include "base/text.h"
#include "kvctl/offsite/upload/segment_builder.h"
#include "kvctl/offsite/upload/uploader.h"
#include "unit/kvctl/offsite_checks.h"
#include "wire/archive.h"
#include "wire/batch.h"

namespace kvbus::kvctl::offsite {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::Pair;

TEST(OffsiteCopy, ByDefaultLagsByTenSecondsAndReachesBackAMonth) {
    EXPECT_EQ(UploadOptions{}.interval, std::chrono::seconds{10});
    EXPECT_EQ(UploadOptions{}.keep, std::chrono::days{30});
}

TEST(OffsiteCopy, GetsABaseEachDayOrFourWithinItsRetention) {
    using std::chrono::hours;
    EXPECT_EQ(UploadOptions{}.base_interval(), hours{24});
    EXPECT_EQ(UploadOptions{}.check_interval(), hours{1});
    EXPECT_EQ(UploadOptions{.keep = hours{0}}.base_interval(), hours{24});
    EXPECT_EQ(UploadOptions{.keep = hours{8}}.base_interval(), hours{2});
}

TEST(OffsiteCopy, AnUploadersIdShowsItsKeysInAnyOrder) {
    const age::Recipient one = recipient_of(age::new_identity()), other = recipient_of(age::new_identity());
    const std::uint64_t id = new_uploader_id(std::array{one, other}),
                        again = new_uploader_id(std::array{other, one});
    EXPECT_EQ(id >> 32, again >> 32);
    EXPECT_NE(id, again);
    EXPECT_NE(id >> 32, new_uploader_id(std::array{other}) >> 32);
}

TEST(OffsiteCopy, IsShownWithoutOptionsAndWithAnAbsolutePath) {
    EXPECT_EQ(shown_url("s3://b/x/?profile=p"), "s3://b/x");
    EXPECT_EQ(shown_url("file:///a/../b?/"), "file:///b?");
    EXPECT_THAT(shown_url("b"), ::testing::MatchesRegex("file:///(.*/)?b"));
    for (const char* wrong : {"", "gs://b", "file://host/a"})
        EXPECT_FALSE(open_store(wrong, {})) << wrong;
}

TEST(AgeFiles, EachRecipientReadsEveryLengthAndNobodyElse) {
    const std::array identities{age::new_identity(), age::new_identity(), age::new_identity()};
    const std::array recipients{recipient_of(identities[0]), recipient_of(identities[1])};
    for (const std::size_t size : {0, 1, 65'535, 65'536, 65'537, 131'072}) {
        const std::string plain(size, 'p'), file = age::encrypt(plain, recipients);
        EXPECT_EQ(*age::decrypt(file, {&identities[0], 1}), plain);
        EXPECT_EQ(*age::decrypt(file, {&identities[1], 2}), plain);
        EXPECT_EQ(age::decrypt(file, {&identities[2], 1}).error().code, Code::permission_denied);
        // A cut at the end of a chunk leaves only valid chunks.
        if (size > 65'536) {
            EXPECT_FALSE(age::decrypt(file.substr(0, file.size() - (size - 65'536) - 16), identities));
        }
    }
}

TEST(AgeFiles, EveryChangedByteAndEveryCutIsNoticed) {
    const std::array identities{age::new_identity()};
    const std::array recipients{recipient_of(identities[0]), recipient_of(age::new_identity())};
    const std::string file = age::encrypt("secret", recipients);
    for (std::size_t at = 0; at < file.size(); ++at) {
        std::string changed = file;
        changed[at] ^= 1;
        EXPECT_FALSE(age::decrypt(changed, identities)) << at;
        EXPECT_FALSE(age::decrypt(file.substr(0, at), identities)) << at;
    }
    EXPECT_FALSE(age::decrypt(file + 'x', identities));
}

TEST(AgeKeys, AreReadAsPeopleSaveThemAndNoErrorShowsASecret) {
    const age::Identity identity = age::new_identity();
    const std::string secret = text_of(identity), open = text_of(recipient_of(identity));
    EXPECT_EQ(age::parse_identities("\xef\xbb\xbf# mine\r\n\r\n  " + secret + " \r\n")->at(0).key,
              identity.key);
    EXPECT_EQ(age::parse_recipients(open + " # one\n" + upper_case(open))->size(), 2U);
    EXPECT_THAT(age::parse_identities(open).error().message, HasSubstr("line 1 is a public key"));
    EXPECT_THAT(age::parse_recipients("\n" + secret).error().message, HasSubstr("line 2 is a secret key"));
    EXPECT_THAT(age::parse_recipients("# none").error().message, HasSubstr("there is no key"));
    EXPECT_FALSE(age::parse_recipients(text_of(age::Recipient{})));
    for (std::size_t at = 0; at < secret.size(); ++at) {
        std::string mistyped = secret;
        mistyped[at] = secret[at] == 'Q' ? 'P' : 'Q';
        EXPECT_THAT(age::parse_identities(mistyped).error().message, Not(HasSubstr(secret.substr(30, 8))));
    }
}

// The examples of "Signature Calculations for the Authorization Header" in Amazon's documentation of S3.
TEST(S3Signatures, AreThoseOfAmazonsExamples) {
    const auto signature_of = [](HttpRequest request) {
        request.origin = "https://examplebucket.s3.amazonaws.com";
        sign(request, {"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}, "us-east-1",
             std::chrono::seconds{1'369'353'600});
        return request.headers["authorization"];
    };
    EXPECT_THAT(signature_of({"GET", "", "/test.txt", {}, {{"range", "bytes=0-9"}}}),
                EndsWith("=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"));
    EXPECT_THAT(signature_of({"GET", "", "/", {{"prefix", "J"}, {"max-keys", "2"}}}),
                EndsWith("=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
    EXPECT_THAT(signature_of({"PUT",
                              "",
                              "/test$file.text",
                              {},
                              {{"date", "Fri, 24 May 2013 00:00:00 GMT"},
                               {"x-amz-storage-class", "REDUCED_REDUNDANCY"}},
                              "Welcome to Amazon S3."}),
                EndsWith("=98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd"));
}

TEST(S3Signatures, CoverTheTokenOfTemporaryCredentials) {
    const auto headers_with = [](const std::string& token) {
        HttpRequest request{"GET", "https://bucket.example.test", "/object"};
        sign(request, {"id", "secret", token}, "us-east-1", {});
        return request.headers;
    };
    EXPECT_EQ(headers_with("token")["x-amz-security-token"], "token");
    EXPECT_THAT(headers_with("token")["authorization"], HasSubstr(";x-amz-security-token,"));
    EXPECT_NE(headers_with("token")["authorization"], headers_with("other")["authorization"]);
    EXPECT_FALSE(headers_with("").contains("x-amz-security-token"));
}

constexpr std::string_view list_reply =
    "<ListBucketResult xmlns=\"x\"><Prefix>a</Prefix><IsTruncated>true</IsTruncated>"
    "<NextContinuationToken>1/2+=</NextContinuationToken><Contents><Key>a&amp;&#x62;&#99;&x</Key><Size>7</"
    "Size>"
    "</Contents><CommonPrefixes><Prefix>a&amp;/</Prefix></CommonPrefixes></ListBucketResult>";

TEST(S3Replies, AListCountsOnlyWhenItIsWhole) {
    const ListPage page = parse_list_page(list_reply).value_or(ListPage{});
    EXPECT_THAT(page.objects, ElementsAre(Pair("a&/", 0), Pair("a&bc&x", 7)));
    EXPECT_EQ(page.next_token, "1/2+=");
    for (std::size_t size = 0; size < list_reply.size(); ++size)
        EXPECT_FALSE(parse_list_page(list_reply.substr(0, size)));
    EXPECT_FALSE(parse_list_page("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"));
    EXPECT_FALSE(parse_list_page("<ListBucketResult><Contents><Key>a</Key></Contents></ListBucketResult>"));
    EXPECT_TRUE(parse_list_page("<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"));
    EXPECT_EQ(element_text("<a>&lt;&gt;&quot;&apos;&#x110000;&x65;x#65;</a>", "a"),
              "<>\"'&#x110000;&x65;x#65;");
}

TEST(S3Replies, ErrorsNameTheCauseAndWhetherItMayPass) {
    const auto error = [](long status, const std::string& name) {
        return error_of({status, "<Error><Code>" + name + "</Code><Region>eu-west-1</Region></Error>"});
    };
    EXPECT_THAT(error(403, "RequestTimeTooSkewed").message, HasSubstr("clock"));
    EXPECT_THAT(error(400, "AuthorizationHeaderMalformed").message, HasSubstr("AWS_REGION=eu-west-1"));
    EXPECT_EQ(error(404, "NoSuchKey").code, Code::name_not_found);
    EXPECT_EQ(error(404, "").code, Code::invalid_argument);  // It is no proof that an object is gone.
    for (const long status : {401, 403})
        EXPECT_EQ(error(status, "").code, Code::permission_denied);
    for (const long status : {307, 408, 409, 429, 500, 503})
        EXPECT_EQ(error(status, "").code, Code::unavailable);
    for (const char* name : {"RequestTimeout", "IDPCommunicationError", "IncompleteBody", "BadDigest"})
        EXPECT_EQ(error(400, name).code, Code::unavailable) << name;
    EXPECT_EQ(error(400, "ExpiredToken").code,
              Code::permission_denied);  // Then the credentials are read again.
    EXPECT_EQ(error(403, "InvalidObjectState").code, Code::io);
    HttpReply redirect{.status = 301, .body = "<Code>PermanentRedirect</Code><Message>moved</Message>"};
    EXPECT_THAT(error_of(redirect).message, EndsWith("HTTP 301, PermanentRedirect: moved"));
    redirect.headers["x-amz-bucket-region"] = "far";
    EXPECT_THAT(error_of(redirect).message, EndsWith("AWS_REGION=far"));
}

constexpr std::string_view profile_file =
    "; mine\r\n[default]\r\nregion=a\r\n[ profile  dr ] # second\r\nREGION = \"b\" ; here\r\n"
    "aws_secret_access_key = x#y=z\r\ns3 =\r\n  addressing_style = path\r\n[other]\r\nregion: c";

TEST(AwsProfiles, AreReadAsPeopleSaveThem) {
    EXPECT_THAT(*parse_profile(profile_file, "dr"),
                ElementsAre(Pair("aws_secret_access_key", "x#y=z"), Pair("region", "b"),
                            Pair("s3.addressing_style", "path")));
    EXPECT_THAT(*parse_profile(profile_file, "default"), ElementsAre(Pair("region", "a")));
    EXPECT_THAT(parse_profile("[a]\n\nsecret", "b").error().message, HasSubstr("line 3 "));
}

TEST(BucketUrls, NameAnOriginAPathAndAPrefix) {
    const auto address_of = [](std::string_view url, std::map<std::string, std::string> variables = {}) {
        variables.insert(
            {{"HOME", "/nonexistent"}, {"AWS_ACCESS_KEY_ID", "i"}, {"AWS_SECRET_ACCESS_KEY", "s"}});
        const Result<BucketSettings> found =
            bucket_settings(url, [&](const char* name) { return variables[name]; });
        return found ? found->origin + found->path + ' ' + found->prefix : "error";
    };
    EXPECT_EQ(address_of("s3://b"), "https://b.s3.us-east-1.amazonaws.com ");
    EXPECT_EQ(address_of("s3://b.c//x/y", {{"AWS_REGION", "cn-north-1"}}),
              "https://s3.cn-north-1.amazonaws.com.cn/b.c x/y/");
    EXPECT_EQ(address_of("s3://b/x/?region=r", {{"AWS_REGION", "other"}}), "https://b.s3.r.amazonaws.com x/");
    EXPECT_EQ(address_of("s3://b", {{"AWS_ENDPOINT_URL", "http://h:9/"}}), "http://h:9/b ");
    EXPECT_EQ(address_of("s3://b?endpoint=h:443"), "https://h/b ");
    EXPECT_EQ(address_of("s3://b?endpoint=h&path-style=false", {{"AWS_ENDPOINT_URL_S3", "other"}}),
              "https://b.h ");
    for (const char* wrong : {"s3://", "s3://id:secret@b", "s3://b?regoin=r", "s3://b?path-style=1",
                              "s3://b?profile=p", "s3://b?endpoint=ftp://h", "s3://b?endpoint=https://h/b"})
        EXPECT_EQ(address_of(wrong), "error") << wrong;
}

TEST(BucketCredentials, ComeFromTheUrlsProfileThenFromVariablesThenFromAnyProfile) {
    constexpr std::string_view profiles =
        "[default]\naws_access_key_id=of-default\naws_secret_access_key=s\n"
        "[dr]\naws_access_key_id=of-dr\naws_secret_access_key=s\n";
    const int file = memfd_create("credentials", MFD_CLOEXEC);
    ASSERT_EQ(write(file, profiles.data(), profiles.size()), std::ssize(profiles));
    using Environment = std::map<std::string, std::string>;
    const auto source_of = [&](std::string_view url, std::initializer_list<Environment> parts) {
        Environment variables{{"HOME", "/nonexistent"},
                              {"AWS_SHARED_CREDENTIALS_FILE", "/proc/self/fd/" + std::to_string(file)}};
        for (const Environment& part : parts)
            variables.insert(part.begin(), part.end());
        const Result<BucketSettings> found =
            bucket_settings(url, [&](const char* name) { return variables[name]; });
        return found ? found->credentials.key_id + found->web_identity.role : found.error().message;
    };
    const Environment key{{"AWS_ACCESS_KEY_ID", "of-variable"}, {"AWS_SECRET_ACCESS_KEY", "s"}},
        token{{"AWS_WEB_IDENTITY_TOKEN_FILE", "token"}, {"AWS_ROLE_ARN", "role"}},
        profile{{"AWS_PROFILE", "dr"}};
    EXPECT_EQ(source_of("s3://b?profile=default", {key, token, profile}), "of-default");
    EXPECT_EQ(source_of("s3://b", {key, token, profile}), "of-variable");
    EXPECT_EQ(source_of("s3://b", {token, profile}), "role");
    EXPECT_EQ(source_of("s3://b", {profile}), "of-dr");
    EXPECT_EQ(source_of("s3://b", {}), "of-default");
    close(file);
}

// A restore to a moment must have the writes that the uploader has read only later.
TEST(OffsiteSegments, DateAWriteByWhenItWasMade) {
    using std::chrono::seconds;
    constexpr seconds now{1'000'000}, cluster_time{500};
    const auto age_of_write = [&](seconds before_last_entry, seconds idle) {
        wire::BatchBuilder batch;
        batch.add(machine::without_session(machine::Put{"key", "value"}));
        const raft::Entry entry{.type = raft::EntryType::commands,
                                .data = Blob::copy_of(batch.finish(cluster_time - before_last_entry))};
        SegmentBuilder builder(ClusterId{1}, {Index{1}, 1});
        builder.add({.epoch = 1, .cluster_time = cluster_time, .idle = idle, .entries = {entry}}, now);
        return now - builder.take().first.time;
    };
    for (const seconds before_last_entry : {seconds{0}, seconds{7}}) {
        for (const seconds idle : {seconds{0}, seconds{60}})
            EXPECT_EQ(age_of_write(before_last_entry, idle), before_last_entry + idle);
    }
}

TEST(OffsiteSegments, HaveTimesThatNeverFallAndAHashOnlyWhereItIsKnown) {
    wire::BatchBuilder batch;
    batch.add(machine::without_session(machine::Put{"key", "value"}));
    const raft::Entry write{.type = raft::EntryType::commands,
                            .data = Blob::copy_of(batch.finish(Moment{7}))};
    SegmentBuilder builder(ClusterId{1}, {Index{1}, 1});
    builder.add({.epoch = 1, .state_hash = 5, .entries = {write}}, Moment{100});
    builder.add({.epoch = 1, .is_complete = true, .state_hash = 6, .entries = {write, write}}, Moment{90});
    std::istringstream bytes(builder.take().second);
    EXPECT_TRUE(builder.empty());
    wire::SegmentReader reader(bytes, {ClusterId{1}, Index{2}}, decompress);
    for (const std::uint64_t hash : {0, 0, 6}) {
        const wire::ArchivedEntry entry = reader.next()->value();
        EXPECT_EQ(entry.state_hash, hash);
        EXPECT_EQ(entry.written, Moment{100});
    }
    // The size of a segment counts only what is compressed.
    builder.add({.epoch = 1, .entries = std::vector(wire::archive_batch_bytes / 10, write)}, Moment{100});
    EXPECT_GT(builder.bytes(), 0U);
}

Segment segment_of(std::uint64_t after, std::uint64_t last, std::uint64_t previous_epoch,
                   std::uint64_t epoch) {
    return {{Index{after}, previous_epoch}, {Index{last}, epoch}, Moment{5}, 6, true};
}

TEST(OffsiteNames, AChainFollowsOneHistoryThroughOverlaps) {
    const std::array segments{segment_of(0, 9, 1, 1), segment_of(9, 12, 7, 7), segment_of(5, 20, 1, 1),
                              segment_of(20, 30, 1, 2), segment_of(31, 40, 2, 2)};
    std::vector<std::uint64_t> ends;
    for (wire::LogPlace end{Index{3}, 1}; const Segment* next = next_segment(segments, end); end = next->last)
        ends.push_back(next->last.index.value);
    EXPECT_THAT(ends, ElementsAre(9, 20, 30));
    EXPECT_EQ(next_segment(segments, {Index{25}, 1}), nullptr);
    EXPECT_GT(name_of(segments[1]), name_bound(Index{11}));
    EXPECT_LT(name_of(segments[1]), name_bound(Index{12}));
    EXPECT_TRUE(parse_segment(name_of(segments[3])).value_or(Segment{}).continues({Index{20}, 1}));
    EXPECT_FALSE(parse_segment(name_of(segments[3]) + ".new"));
    EXPECT_FALSE(parse_segment(name_of(segment_of(5, 5, 1, 1))));
    EXPECT_FALSE(segments[3].continues({Index{30}, 2}));
}

TEST(OffsiteNames, NeverChangeSinceBucketsKeepThem) {
    EXPECT_EQ(folder_of(ClusterId{0xa}, 0xb), "000000000000000a-000000000000000b/");
    EXPECT_EQ(name_of(segment_of(1, 12, 3, 0xe)),
              "00000000000000000012-2-000000000000000e-0000000000000003-5-0000000000000006.kva.age");
    EXPECT_EQ(name_of({{Index{12}, 0xe}, Moment{5}, Revision{7}, 6, true, true}, 2, true),
              "00000000000000000012-000000000000000e-5-7-0000000000000006-start-000002-last.kvb.age");
}

TEST(OffsiteNames, ABaseCountsOnlyWithAllOfItsParts) {
    std::vector<Base> bases;
    const auto add = [&](std::uint64_t index, std::initializer_list<std::uint64_t> parts) {
        for (const std::uint64_t part : parts)
            EXPECT_TRUE(
                add_base_part(bases, name_of({{Index{index}, 1}, Moment(index)}, part, part == 3), 10));
    };
    add(1, {1, 2, 3});
    add(2, {1, 2, 3});
    add(3, {1, 3});
    add(4, {1, 2});
    EXPECT_EQ(newest_base(bases), &bases[1]);
    EXPECT_EQ(newest_base(bases, Moment{1}), &bases[0]);
    EXPECT_EQ(newest_base(bases, Moment{0}), nullptr);
    EXPECT_EQ(bases[1].bytes, 30U);
    add(5, {1, 2, 3, 4});
    EXPECT_EQ(bases.back().parts, 3U) << "nothing follows the last part";
    EXPECT_FALSE(add_base_part(bases, name_of(bases[0], 1, true) + ".new", 10));
}

// It keeps only the names of its objects.
struct NameStore final : Store {
    Result<void> put(const std::string& name, std::string_view /*bytes*/) override {
        names.insert(name);
        return {};
    }
    Result<std::string> get(const std::string& /*name*/) override { return std::string(); }
    Result<void> remove(const std::string& name) override {
        if (name == locked) return Error{Code::permission_denied, "locked"};
        names.erase(name);
        return {};
    }
    Result<void> list(const std::string& folder, const std::string& after, const Visit& visit) override {
        for (const std::string& name : std::set(names))
            if (name.starts_with(folder) && name > folder + after && !visit(name.substr(folder.size()), 1))
                break;
        return {};
    }

    std::set<std::string> names;
    std::string locked;
};

// Anybody with access to the store can write a plain object.
TEST(OffsiteObjects, ArePlainOnlyIfNoKeyIsGiven) {
    const Repository repository(std::make_shared<NameStore>(), "");
    const std::array identities{age::new_identity()};
    EXPECT_TRUE(repository.get("object", {}));
    for (const Result<std::string>& refused :
         {repository.get("object", identities), repository.get("object.age", {})}) {
        ASSERT_FALSE(refused);
        EXPECT_EQ(refused.error().code, Code::permission_denied);
    }
}

// After a start from old disks, a later base has a lower index than an earlier one.
TEST(OffsiteRetention, KeepsTheLogOfEveryBaseThatStays) {
    const auto ends_of_kept_segments = [](std::initializer_list<std::uint64_t> bases, Moment oldest) {
        const Repository repository(std::make_shared<NameStore>(), "");
        Moment time{};
        for (const std::uint64_t index : bases)
            EXPECT_TRUE(
                repository.put(base_folder + name_of({{Index{index}, 1}, time += Moment{10}}, 1, true), ""));
        for (const std::uint64_t last : {10, 20, 30, 40})
            EXPECT_TRUE(repository.put(log_folder + name_of(segment_of(last - 10, last, 1, 1)), ""));
        EXPECT_TRUE(repository.expire(oldest));
        const Result<std::vector<Segment>> kept = repository.segments(Index{});
        std::vector<std::uint64_t> ends;
        for (const Segment& segment : *kept)
            ends.push_back(segment.last.index.value);
        return ends;
    };
    EXPECT_THAT(ends_of_kept_segments({10, 20, 30}, Moment{9}), ElementsAre(10, 20, 30, 40));
    EXPECT_THAT(ends_of_kept_segments({10, 20, 30}, Moment{19}), ElementsAre(20, 30, 40));
    EXPECT_THAT(ends_of_kept_segments({10, 20, 30}, Moment{20}), ElementsAre(30, 40));
    EXPECT_THAT(ends_of_kept_segments({5, 30, 19}, Moment{20}), ElementsAre(20, 30, 40));
    EXPECT_THAT(ends_of_kept_segments({5, 30, 19, 35}, Moment{40}), ElementsAre(40));
}

TEST(OffsiteRetention, StopsAtTheFirstObjectThatCannotBeDeleted) {
    const auto base_at = [](std::uint64_t index) {
        return base_folder + name_of({{Index{index}, 1}, Moment(index)}, 1, true);
    };
    const auto segment_to = [](std::uint64_t last) {
        return log_folder + name_of(segment_of(last - 10, last, 1, 1));
    };
    const std::vector<std::string> expired{base_at(10), base_at(20), segment_to(20), segment_to(30)};
    for (auto locked = expired.begin();; ++locked) {
        const auto store = std::make_shared<NameStore>();
        std::set<std::string> kept{base_at(30), std::string(base_folder) + "0-notes",
                                   std::string(log_folder) + "0-notes"};
        store->names = kept;
        store->names.insert(expired.begin(), expired.end());
        store->locked = locked == expired.end() ? "" : *locked;
        EXPECT_EQ(Repository(store, "").expire(Moment{30}).ok(), locked == expired.end());
        kept.insert(locked, expired.end());
        EXPECT_EQ(store->names, kept);
        if (locked == expired.end()) break;
    }
}

TEST(OffsiteParsers, SurviveMutatedInput) {
    const age::Identity identity = age::new_identity();
    const std::array recipients{recipient_of(identity)};
    Random random(103);
    for (const std::string& sample :
         {std::string(list_reply), std::string(profile_file), text_of(identity),
          age::encrypt("plain", recipients), name_of(segment_of(1, 2, 3, 4)), name_of({}, 1, true)}) {
        for (int round = 0; round < 500; ++round) {
            std::string input = sample;
            input.replace(random.below(input.size()), random.below(4),
                          sample.substr(random.below(sample.size()), random.below(9)));
            check_any_input(input, identity);
        }
    }
}

}  // namespace
}  // namespace kvbus::kvctl::offsite
