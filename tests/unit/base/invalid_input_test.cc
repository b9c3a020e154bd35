#include "base/invalid_input.h"

#include <gtest/gtest.h>

namespace kvbus {
namespace {

TEST(InvalidInput, IsAnInvalidArgumentWithTheGivenMessage) {
    const Error error = invalid_input("--name: is empty");
    EXPECT_EQ(error.code, Code::invalid_argument);
    EXPECT_EQ(error.message, "--name: is empty");
}

}  // namespace
}  // namespace kvbus
