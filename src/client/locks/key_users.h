// The calls and locks of one client that use the same lock key, because they have the same name and lease.
// None of them may remove the key while another depends on it. Any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include <kvbus/types.h>

namespace kvbus::client {

class KeyUsers {
  public:
    using Id = std::uint64_t;  // a later user has a higher one

    struct Usage {
        Revision written;              // no campaign or proclamation of these users has a later revision
        std::vector<Revision> tokens;  // of the users; none for one that still waits
    };

    [[nodiscard]] Id add(const std::string& key) {
        const std::lock_guard lock(mutex_);
        keys_[key].tokens[++last_id_] = {};
        return last_id_;
    }

    void update(const std::string& key, Id user, Revision token, Revision written) {
        const std::lock_guard lock(mutex_);
        Entry& entry = keys_[key];
        entry.tokens[user] = token;
        entry.written = std::max(entry.written, written);
    }

    // Removes the user, if it is still there, and returns the remaining ones from `first` on.
    [[nodiscard]] Usage remove(const std::string& key, Id user, Id first) {
        const std::lock_guard lock(mutex_);
        Entry& entry = keys_[key];
        entry.tokens.erase(user);
        Usage usage{entry.written, {}};
        for (const auto& [id, token] : entry.tokens)
            if (id >= first) usage.tokens.push_back(token);
        if (entry.tokens.empty()) keys_.erase(key);
        return usage;
    }

  private:
    struct Entry {
        Revision written;
        std::map<Id, Revision> tokens;
    };

    std::mutex mutex_;
    std::map<std::string, Entry> keys_;
    Id last_id_ = 0;
};

}  // namespace kvbus::client
