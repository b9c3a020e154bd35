// What changed in a range between two revisions. Pure: the pages of both come from functions.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/types.h>

namespace kvbus::kvctl {

// The step from one state of a key to another. An undo leads from the present to the wanted state, and a diff
// from its first revision to its second.
struct Change {
    std::optional<KeyValue> current;  // none: the key is added
    std::optional<KeyValue> target;   // none: the key is removed
};

[[nodiscard]] inline const std::string& key_of(const Change& change) {
    return (change.current ? change.current : change.target)->key;
}

// The next entries in byte order of their keys; none left: an empty page.
using PageSource = std::function<Result<std::vector<KeyValue>>()>;

class RevisionDiff {
  public:
    // By revision, a key that was written counts as changed, even with the value it had.
    enum class By : std::uint8_t { revision, value, value_and_expiry };
    RevisionDiff(PageSource before, PageSource after, By by = By::revision)
        : before_(std::move(before)), after_(std::move(after)), by_(by) {}

    // In byte order of the keys.
    [[nodiscard]] Result<std::optional<Change>> next();

  private:
    class Entries {
      public:
        explicit Entries(PageSource source) : source_(std::move(source)) {}
        [[nodiscard]] Result<const KeyValue*> first();  // null at the end
        KeyValue take() { return std::move(page_[at_++]); }

      private:
        PageSource source_;
        std::vector<KeyValue> page_;
        std::size_t at_ = 0;
        bool finished_ = false;
    };

    Entries before_, after_;
    By by_;
};

// + "added" "value", - "removed" "value", ~ "changed" "before" "after"
[[nodiscard]] std::string change_line(const Change& change, bool hex);
[[nodiscard]] std::string change_heading(const Change& change, bool hex);  // only the sign and the key
[[nodiscard]] std::string change_json(const Change& change, bool text = false);

// A,B or A..B or A: from revision A to B, or to now.
struct RevisionPair {
    Revision before, after;
};
[[nodiscard]] std::optional<RevisionPair> parse_revision_pair(std::string_view text);

// They have the same lease, and both or neither has a known TTL.
[[nodiscard]] bool expire_alike(const KeyValue& one, const KeyValue& other);

}  // namespace kvbus::kvctl
