// A directory for one test, removed when the test is over unless it is to be kept. One thread.
#pragma once

#include <filesystem>
#include <string>

namespace kvbus::harness {

class TestDir {
  public:
    // In `parent`; the system's temporary directory when empty.
    explicit TestDir(const std::string& name, const std::filesystem::path& parent = {});
    // `parent` must outlive it, and gets its failures.
    TestDir(const std::string& name, const TestDir& parent);
    ~TestDir();
    TestDir(const TestDir&) = delete;
    TestDir& operator=(const TestDir&) = delete;

    [[nodiscard]] const std::filesystem::path& path() const { return path_; }
    [[nodiscard]] std::filesystem::path operator/(const std::string& name) const { return path_ / name; }

    void keep() { keep_ = true; }
    // The last lines of every log in it, and where it is.
    [[nodiscard]] std::string account() const;

    // A destructor cannot throw, so it records a failure here. The owner of the outermost directory reports
    // it.
    void record_failure(const std::string& text) const;
    [[nodiscard]] const std::string& failures() const { return failures_; }

  private:
    std::filesystem::path path_;
    const TestDir* parent_ = nullptr;
    bool keep_ = false;
    mutable std::string failures_;
};

// All of a file; empty when it cannot be read.
[[nodiscard]] std::string read_file(const std::filesystem::path& path);
void write_file(const std::filesystem::path& path, const std::string& content);

}  // namespace kvbus::harness
