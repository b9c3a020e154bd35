#include "system/powercut/promises.h"

#include <array>
#include <cstdio>
#include <fstream>

#include <fcntl.h>
#include <unistd.h>

#include "base/random.h"
#include "system/harness/wait.h"

namespace kvbus::powercut {

Promises::Promises(const std::string& file) {
    if (file.empty()) return;
    load(file);
    file_ = Descriptor(open(file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    if (!file_) harness::fail_with_errno("open " + file);
}

std::string Promises::name(std::uint32_t key) {
    std::array<char, 16> text{};
    std::snprintf(text.data(), text.size(), "%03u", key);
    return prefix() + text.data();
}

std::string Promises::value(std::uint32_t key, std::uint64_t number) {
    constexpr std::size_t small = 300, medium = 64 << 10, large = (1 << 20) - 64;
    Random random(number * keys + key);
    const std::size_t size = random.below(random.chance(0.03) ? large : random.chance(0.15) ? medium : small);
    std::string value = std::to_string(number) + " ";
    if (random.chance(0.1)) return value + std::string(size, '\0');
    while (value.size() < size) {
        const std::uint64_t bytes = random.next();
        value.append(reinterpret_cast<const char*>(&bytes), sizeof bytes);
    }
    return value;
}

std::uint64_t Promises::ask(std::uint32_t key) {
    const std::lock_guard lock(mutex_);
    note('?', key, ++keys_[key].asked);
    return keys_[key].asked;
}

void Promises::acknowledge(std::uint32_t key, std::uint64_t number) {
    const std::lock_guard lock(mutex_);
    keys_[key].there = number;
    ++acknowledged_;
    note('!', key, number);
}

std::uint64_t Promises::acknowledged() const {
    const std::lock_guard lock(mutex_);
    return acknowledged_;
}

void Promises::check(const std::vector<KeyValue>& found, harness::Violations& violations) {
    const std::lock_guard lock(mutex_);
    std::vector<std::uint64_t> numbers(keys);
    for (const KeyValue& each : found) {
        const auto key = static_cast<std::uint32_t>(std::stoul(each.key.substr(prefix().size())));
        numbers.at(key) = std::stoull(each.value);
        if (each.value != value(key, numbers[key]))
            violations.add(each.key + " has a value that nobody wrote");
    }
    for (std::uint32_t key = 0; key < keys; ++key) {
        const auto violated = [&](const std::string& what, std::uint64_t number) {
            violations.add(name(key) + " is at write " + std::to_string(numbers[key]) + ", but " + what +
                           " " + std::to_string(number));
        };
        if (numbers[key] < keys_[key].there) violated("a client was told of write", keys_[key].there);
        if (numbers[key] > keys_[key].asked) violated("nobody asked for more than", keys_[key].asked);
        if (keys_[key].there == numbers[key]) continue;
        keys_[key].there = numbers[key];  // who read it was told
        note('=', key, numbers[key]);
    }
}

void Promises::forget() {
    const std::lock_guard lock(mutex_);
    keys_.assign(keys, {});
}

// One system call for each, so that it is there when this process is killed. A kernel that is cut may have
// written just one of two pages, so all lines have a size that divides a page.
void Promises::note(char what, std::uint32_t key, std::uint64_t number) const {
    if (!file_) return;
    constexpr ssize_t line_bytes = 16;
    std::array<char, 64> line{};
    std::snprintf(line.data(), line.size(), "%c %3u %9llu\n", what, key,
                  static_cast<unsigned long long>(number));
    if (write(file_.fd(), line.data(), line_bytes) != line_bytes)
        harness::fail_with_errno("note what was promised");
}

void Promises::load(const std::string& file) {
    std::ifstream lines(file);
    char what = 0;
    std::uint32_t key = 0;
    for (std::uint64_t number = 0; lines >> what >> key >> number;) {
        Key& known = keys_.at(key);
        (what == '?' ? known.asked : known.there) = number;
        acknowledged_ += what == '!' ? 1 : 0;
    }
    if (lines.is_open() && !lines.eof()) throw harness::Failure(file + " has a line that cannot be read");
}

}  // namespace kvbus::powercut
