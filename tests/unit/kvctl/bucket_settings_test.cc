// Where the address and the credentials of a bucket come from.
#include <cstdio>

#include <gmock/gmock.h>

#include "kvctl/offsite/s3/settings.h"

namespace kvbus::kvctl::offsite {
namespace {

using ::testing::HasSubstr;

class BucketSources : public ::testing::Test {
  protected:
    using Values = std::map<std::string, std::string>;

    BucketSources() {
        save("AWS_SHARED_CREDENTIALS_FILE", "[default]\naws_access_key_id=id\naws_secret_access_key=secret");
    }

    // Sets the variable to the path of a file with the text.
    void save(const std::string& variable, const std::string& text) {
        std::FILE* file =
            files_.emplace_back(std::tmpfile(), [](std::FILE* open) { std::fclose(open); }).get();
        std::fputs(text.c_str(), file);
        std::fflush(file);
        paths_[variable] = "/proc/self/fd/" + std::to_string(fileno(file));
    }
    void configure(const std::string& lines) { save("AWS_CONFIG_FILE", "[default]\n" + lines); }

    Result<BucketSettings> settings(Values variables = {}, const std::string& query = "") const {
        variables.insert(paths_.begin(), paths_.end());
        variables.emplace("HOME", "/nonexistent");
        return bucket_settings("s3://b" + query, [&](const char* name) { return variables[name]; });
    }
    std::string address(const Values& variables = {}, const std::string& query = "") const {
        const Result<BucketSettings> found = settings(variables, query);
        return found ? found->origin + found->path : found.error().message;
    }

  private:
    std::vector<std::shared_ptr<std::FILE>> files_;
    Values paths_;
};

TEST_F(BucketSources, AVariableOverridesTheProfile) {
    configure("region=file\nca_bundle=file");
    EXPECT_EQ(settings()->region, "file");
    EXPECT_EQ(settings({{"AWS_DEFAULT_REGION", "default"}})->region, "default");
    EXPECT_EQ(settings({{"AWS_DEFAULT_REGION", "default"}, {"AWS_REGION", "own"}})->region, "own");
    EXPECT_EQ(settings()->ca_file, "file");
    EXPECT_EQ(settings({{"AWS_CA_BUNDLE", "own"}})->ca_file, "own");
}

TEST_F(BucketSources, TheEndpointOfAServiceOverridesTheGeneralOne) {
    EXPECT_EQ(settings()->web_identity.endpoint, "https://sts.us-east-1.amazonaws.com");
    configure("endpoint_url=general\nservices=own\n[services own]\ns3=\n endpoint_url=s3");
    EXPECT_EQ(address(), "https://s3/b");
    EXPECT_EQ(settings()->web_identity.endpoint, "https://general");
    EXPECT_EQ(address({{"AWS_ENDPOINT_URL", "general"}}), "https://general/b");
    EXPECT_EQ(address({{"AWS_ENDPOINT_URL", "general"}, {"AWS_ENDPOINT_URL_S3", "own"}}), "https://own/b");
    EXPECT_THAT(address({{"AWS_ENDPOINT_URL_STS", "ftp://h"}}), HasSubstr("an endpoint must be"));
}

TEST_F(BucketSources, AnEndpointLosesOnlyTheDefaultPortOfItsScheme) {
    for (const auto& [typed, origin] :
         Values{{"http://h:80", "http://h"}, {"http://h:443", "http://h:443"}, {"h:80", "https://h:80"}})
        EXPECT_EQ(address({{"AWS_ENDPOINT_URL", typed}}), origin + "/b");
    for (const char* wrong : {"https://user@h", "https://h?a"})
        EXPECT_THAT(address({{"AWS_ENDPOINT_URL", wrong}}), HasSubstr("an endpoint must be"));
}

TEST_F(BucketSources, TheUrlOverridesTheAddressingStyleOfTheProfile) {
    configure("s3=\n addressing_style=path");
    EXPECT_EQ(address(), "https://s3.us-east-1.amazonaws.com/b");
    configure("s3=\n addressing_style=auto");
    EXPECT_EQ(address({}, "?endpoint=h"), "https://h/b");
    configure("s3=\n addressing_style=virtual");
    EXPECT_EQ(address({}, "?endpoint=h"), "https://b.h");
    EXPECT_EQ(address({}, "?endpoint=h&path-style=true"), "https://h/b");
}

TEST_F(BucketSources, CredentialsComeWholeFromOneSource) {
    configure("aws_access_key_id=other\naws_session_token=of-file");
    EXPECT_EQ(settings()->credentials.key_id, "id");
    EXPECT_EQ(settings()->credentials.session_token, "of-file");
    EXPECT_THAT(address({{"AWS_ACCESS_KEY_ID", "id"}}), HasSubstr("there are no credentials"));
    EXPECT_EQ(
        settings({{"AWS_ACCESS_KEY_ID", "id"}, {"AWS_SECRET_ACCESS_KEY", "s"}, {"AWS_SESSION_TOKEN", "own"}})
            ->credentials.session_token,
        "own");
    save("AWS_SHARED_CREDENTIALS_FILE", "[half]\naws_secret_access_key=secret");
    EXPECT_THAT(address({}, "?profile=half"), HasSubstr("there are no credentials"));
    EXPECT_THAT(address({}, "?profile=typo"), HasSubstr("has the profile typo"));
}

TEST_F(BucketSources, ARoleAndAWebIdentityTokenNeedEachOther) {
    EXPECT_THAT(address({{"AWS_WEB_IDENTITY_TOKEN_FILE", "token"}}), HasSubstr("needs AWS_ROLE_ARN"));
    configure("role_arn=role");
    EXPECT_THAT(address(), HasSubstr("without a web identity token"));
    const auto identity_with = [&](const Values& variables) {
        const WebIdentity web = settings(variables)->web_identity;
        return web.token_file + " " + web.role + " " + web.session_name;
    };
    configure("role_arn=role\nweb_identity_token_file=token");
    EXPECT_EQ(identity_with({}), "token role kvctl");
    configure("role_arn=role\nweb_identity_token_file=token\nrole_session_name=name");
    EXPECT_EQ(identity_with({}), "token role name");
    EXPECT_EQ(
        identity_with(
            {{"AWS_WEB_IDENTITY_TOKEN_FILE", "a"}, {"AWS_ROLE_ARN", "b"}, {"AWS_ROLE_SESSION_NAME", "c"}}),
        "a b c");
}

TEST_F(BucketSources, AFileThatCannotBeUsedIsNamed) {
    configure("no setting");
    EXPECT_THAT(address(), ::testing::ContainsRegex("^/proc/self/fd/[0-9]+: line 2 "));
    configure(std::string(1 << 20, '\n'));
    EXPECT_THAT(address(), ::testing::ContainsRegex("^/proc/self/fd/[0-9]+ has more than 1 MiB"));
}

TEST(AwsProfiles, NestOnlyIndentedSettingsAndLoseOnlyPairsOfQuotes) {
    const Profile expected{{"s3.a", "1"}, {"sts.b", "2"}, {"c", "'3\""}, {"d", "4"},
                           {"e", "\""},   {"f", "6"},     {"g", "[7]"}};
    EXPECT_EQ(*parse_profile(
                  "['p']\ns3=\n a=1\n sts=\n b=2\nc='3\"\n d='4'\t#\ne=\"\nother=\n[p]\n f=6\ng=[7]", "p"),
              expected);
    EXPECT_EQ(parse_profile("[p]\nsecret=abca", "p")->at("secret"), "abca");
    EXPECT_FALSE(parse_profile("[p", "p"));
}

}  // namespace
}  // namespace kvbus::kvctl::offsite
