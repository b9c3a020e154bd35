#include "launcher/settings/yaml_file.h"

#include <gmock/gmock.h>

#include "base/random.h"
#include "given.h"
#include "launcher/plan.h"

namespace kvbus::launcher {
namespace {

const std::string clean_yaml = R"(# A member
name: 'm1'
wal-dir:
quota-backend-bytes: 8589934592
log-outputs: [stderr]
experimental-watch-progress-notify-interval: 5000000000
listen-client-urls: https://127.0.0.1:2379
client-transport-security:
  cert-file: /pki/a.crt
  client-cert-auth: true
peer-transport-security:
  allowed-cn:
    - m1
    - m2
)";

std::string read_yaml(const std::string& bytes) {
    return shown(parse_yaml_settings(bytes, "etcd.yml"));
}

std::string yaml_with(const std::string& old, const std::string& replacement) {
    std::string text = clean_yaml;
    for (std::size_t at = 0; (at = text.find(old, at)) != text.npos; at += replacement.size())
        text.replace(at, old.size(), replacement);
    return text;
}

TEST(YamlFile, MapsSectionsListsAndNanosecondsToFlags) {
    EXPECT_EQ(read_yaml(clean_yaml),
              "cert-file=/pki/a.crt client-cert-auth=true listen-client-urls=https://127.0.0.1:2379 "
              "log-outputs=stderr "
              "name=m1 peer-cert-allowed-cn=m1,m2 quota-backend-bytes=8589934592 "
              "watch-progress-notify-interval=5000000000ns");
    EXPECT_EQ(read_yaml(R"({"name": "m1", "peer-transport-security": {"auto-tls": true}})"),
              "name=m1 peer-auto-tls=true");
    EXPECT_EQ(read_yaml("client-transport-security: &tls\n  cert-file: a\npeer-transport-security: *tls"),
              "cert-file=a peer-cert-file=a");
}

TEST(YamlFile, ReadsAlikeHoweverItWasSaved) {
    std::string utf16 = "\xff\xfe";
    for (const char letter : clean_yaml)
        utf16 += {letter, '\0'};
    for (const std::string& saved :
         {yaml_with("\n", "\r\n"), yaml_with("\n", "\r"), yaml_with("\n", "  \n"),
          yaml_with("  ", "\u00A0\u00A0"), "\uFEFF" + clean_yaml, utf16, "---\n" + clean_yaml + "---\n",
          "```yaml\n" + clean_yaml + "```\n",
          yaml_with("A member",
                    "M\xfc"
                    "ller's"),
          yaml_with("true", "yes # as kubeadm does"), yaml_with("true", "\"True\""),
          yaml_with("8589934592", "8.589934592e+09")})
        EXPECT_EQ(read_yaml(saved), read_yaml(clean_yaml)) << saved;
}

TEST(YamlFile, NamesTheLineOfEachMistake) {
    const std::pair<std::string, int> slips[] = {
        {yaml_with("  cert-file", "\tcert-file"), 9},
        {yaml_with("  client-cert-auth", "client-cert-auth"), 10},
        {yaml_with("  client-cert-auth", "  client-cert-auht"), 10},
        {yaml_with("client-transport-security", "client-transport-securty"), 8},
        {yaml_with("'m1'", "'m1"), 2},
        {yaml_with("'m1'", "“m1”"), 2},
        {yaml_with("'m1'", "m\xfc"), 2},
        {yaml_with("8589934592", "8GB"), 4},
        {yaml_with("log-outputs: ", "log-outputs="), 5},
        {clean_yaml + "name: m2\n", 15},
        {clean_yaml + "---\nname: m2\n", 16},
        {"ETCD_NAME=m1\n", 1},
        {"# name: m1\n", 1}};
    for (const auto& [text, line] : slips)
        EXPECT_THAT(read_yaml(text), testing::StartsWith("error: etcd.yml:" + std::to_string(line) + ": "))
            << text;
}

TEST(YamlFile, MutationsGiveSettingsOrAnErrorWithALine) {
    Random random(49);
    constexpr std::string_view marks = " \t\n:-[]{}&*!|>'\"#,?0e.\xff";
    for (int round = 0; round < 2000; ++round) {
        std::string text = clean_yaml;
        for (auto edits = random.between(1, 4); edits > 0; --edits)
            text.replace(random.below(text.size()), random.below(3), random.below(2),
                         marks[random.below(marks.size())]);
        const auto settings = parse_yaml_settings(text, "etcd.yml");
        if (settings) (void)make_plan(*settings, {});
        if (settings) continue;
        ASSERT_THAT(settings.error().message, testing::ContainsRegex("^etcd.yml:( line )?[0-9]+: ")) << text;
    }
}

}  // namespace
}  // namespace kvbus::launcher
