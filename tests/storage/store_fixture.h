// A test with an open store in a directory of its own.
#pragma once

#include <memory>

#include <gmock/gmock.h>

#include "storage/support.h"

namespace kvbus::storage {

class OpenStoreTest : public testing::Test {
  protected:
    OpenStoreTest() { open(); }

    void open() {
        store_.reset();
        auto opened = open_store(dir_.data());
        ASSERT_TRUE(opened.ok()) << opened.error().message;
        store_ = std::move(opened->store);
        files_ = std::make_unique<SnapshotStore>(std::move(opened->snapshots));
    }
    void write(const std::vector<raft::Write>& writes) {
        const auto written = store_->write(writes);
        ASSERT_TRUE(written.ok()) << written.error().message;
    }
    Content reopen() {
        store_.reset();
        auto content = read_back(dir_.data());
        EXPECT_TRUE(content.ok()) << content.error().message;
        open();
        return content.ok() ? std::move(*content) : Content{};
    }

    TempDir dir_;
    std::unique_ptr<LogStore> store_;
    std::unique_ptr<SnapshotStore> files_;
};

inline void expect_refusal_of(const std::filesystem::path& dir, std::string_view what) {
    using testing::HasSubstr;
    const auto content = read_back(dir);
    ASSERT_FALSE(content.ok()) << "opened in spite of: " << what;
    EXPECT_EQ(content.error().code, Code::damaged) << content.error().message;
    EXPECT_THAT(content.error().message,
                testing::AllOf(HasSubstr(dir.native()), HasSubstr(what), HasSubstr("join again"),
                               HasSubstr("backup"), testing::Not(HasSubstr("\n"))));
}

}  // namespace kvbus::storage
