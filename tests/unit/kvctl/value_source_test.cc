#include "kvctl/value_source.h"

#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "unit/kvctl/broken_input.h"
#include "wire/limits.h"

namespace kvbus::kvctl {
namespace {

using testing::HasSubstr;

Result<std::string> value(const ValueSource& source, const std::string& input = {}) {
    std::istringstream in(input);
    return read_value(source, in);
}

TEST(ValueSource, IsTheArgumentOrStdin) {
    EXPECT_EQ(*value({.value = "v"}, "input"), "v");
    EXPECT_EQ(*value({.value = ""}, "input"), "");
    EXPECT_EQ(*value({}, "in\nput\n"), "in\nput\n");
    EXPECT_EQ(*value({.value = "-"}, "input"), "input");
    EXPECT_EQ(*value({.file = "-"}, "input"), "input");
    EXPECT_THAT(value({}).error().message, HasSubstr("say \"\""));
}

TEST(ValueSource, RefusesMoreThanAValueMayHave) {
    const auto limit = wire::limits::value_bytes_max;
    EXPECT_EQ(value({}, std::string(limit, 'v'))->size(), limit);
    const auto more = value({}, std::string(limit + 100, 'v'));
    EXPECT_EQ(more.error().code, Code::too_large);
    EXPECT_THAT(more.error().message, HasSubstr("stdin has more than 10420224 bytes"));
}

TEST(ValueSource, IsNoPartOfWhatCannotBeReadToItsEnd) {
    for (const std::size_t size : {0, 8192}) {
        BrokenInput in(std::string(size, 'v'));
        const auto broken = read_value({}, in.stream());
        ASSERT_FALSE(broken.ok()) << size;
        EXPECT_EQ(broken.error().code, Code::io);
        EXPECT_THAT(broken.error().message, HasSubstr("stdin cannot be read to its end: Input/output error"));
    }
}

TEST(ValueSource, NamesAFileThatCannotBeRead) {
    EXPECT_THAT(value({.file = "/no/such"}).error().message,
                HasSubstr("--file: /no/such cannot be read: No"));
    EXPECT_THAT(value({.file = "/"}).error().message, HasSubstr("--file: / cannot be read: Is a directory"));
    EXPECT_THAT(value({.value = "v", .file = "f"}).error().message, HasSubstr("choose one"));
    EXPECT_EQ(*value({.file = "/dev/null"}), "");
}

}  // namespace
}  // namespace kvbus::kvctl
