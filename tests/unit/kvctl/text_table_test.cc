#include "kvctl/text_table.h"

#include <gtest/gtest.h>

namespace kvbus::kvctl {
namespace {

TEST(TextTable, WrapsMessagesAndNeverCutsNumbers) {
    TextTable table({"RAFT TERM", "ERROR"});
    table.add_row({"1234567", "the disk is full"});
    const std::string narrowest =
        "+---------+----------+\n"
        "|  TERM   |  ERROR   |\n"
        "+---------+----------+\n"
        "| 1234567 | the disk |\n"
        "|         | is full  |\n"
        "+---------+----------+\n";
    EXPECT_EQ(table.text(22), narrowest);
    EXPECT_EQ(table.text(1), narrowest);
    EXPECT_EQ(table.text(80), table.text());
}

}  // namespace
}  // namespace kvbus::kvctl
