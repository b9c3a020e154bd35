// A round-robin queue over hosts, and within each host over subjects such as user names. Pure.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "base/check.h"

namespace kvbus::etcd {

template <class Item>
class FairQueue {
  public:
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] bool has_host(const std::string& host) const { return hosts_.by_name.contains(host); }
    void push(const std::string& host, const std::string& subject, Item item) {
        hosts_.by_name[host].by_name[subject].push_back(std::move(item));
        ++size_;
    }

    [[nodiscard]] Item pop() {
        KV_CHECK(size_ > 0);
        const auto host = hosts_.next();
        const auto subject = host->second.next();
        Item item = std::move(subject->second.front());
        subject->second.pop_front();
        if (subject->second.empty()) host->second.by_name.erase(subject);
        if (host->second.by_name.empty()) hosts_.by_name.erase(host);
        --size_;
        return item;
    }

  private:
    template <class Value>
    struct Turns {
        std::map<std::string, Value> by_name;
        std::string last;
        auto next() {
            auto found = by_name.upper_bound(last);
            if (found == by_name.end()) found = by_name.begin();
            last = found->first;
            return found;
        }
    };

    Turns<Turns<std::deque<Item>>> hosts_;
    std::size_t size_ = 0;
};

}  // namespace kvbus::etcd
