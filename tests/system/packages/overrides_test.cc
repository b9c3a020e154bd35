// kvd refuses to start when libzmq bypasses an override that a guarantee rests on.
#include <filesystem>
#include <string>

#include "system/system_test.h"

namespace kvbus {
namespace {

class OverridesTest : public SystemTest {
  protected:
    // A kvd that does not export this function, so that libzmq calls the library's own.
    static std::string kvd_hiding(const std::string& function) {
        return KVBUS_TEST_VARIANTS "/kvd_hiding_" + function;
    }

    harness::Cluster cluster_{dir_, {.nodes = 1}};
};

TEST_F(OverridesTest, OfLibcAreAlwaysRequired) {
    for (const std::string function : {"accept4", "recv"}) {
        cluster_.set_program(0, kvd_hiding(function));
        EXPECT_TRUE(refuses(harness::run(cluster_.command(0)), exit_configuration, {function, "libzmq"}));
        EXPECT_FALSE(std::filesystem::exists(cluster_.data_dir(0)));
    }
}

TEST_F(OverridesTest, OfLibsodiumIsRequiredWithAuthentication) {
    const std::string keys = dir_ / "keys";
    const auto created =
        harness::run({{harness::kvctl_path(), "keys", "create", "n1=127.0.0.1", "--dir", keys},
                      {"HOME=" + keys, "XDG_CONFIG_HOME=" + keys}});
    ASSERT_EQ(created.status(), 0) << created.err;
    cluster_.set_program(0, kvd_hiding("crypto_box_open"));
    harness::CommandLine with_keys = cluster_.command(0);
    with_keys.arguments.push_back("--keys=" + keys + "/n1/kvd.key");
    EXPECT_TRUE(refuses(harness::run(with_keys), exit_configuration, {"crypto_box_open", "libsodium"}));
    EXPECT_NO_THROW(cluster_.start_all());
}

}  // namespace
}  // namespace kvbus
