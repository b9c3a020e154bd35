// Other releases read what this one writes. So the bytes of recorded.hex never change.
#include <fstream>
#include <map>

#include <gtest/gtest.h>

#include "base/secrets.h"
#include "unit/wire/recorded_samples.h"
#include "wire/cursor.h"

namespace kvbus::wire {
namespace {

std::map<std::string, std::string> recordings() {
    std::map<std::string, std::string> all;
    std::ifstream file(KVBUS_SOURCE_DIR "/tests/unit/wire/recorded.hex");
    for (std::string line; std::getline(file, line);) {
        if (line.starts_with('#')) continue;
        const std::size_t space = line.find(' ');
        for (std::size_t at = space + 1; at < line.size(); at += 2)
            all[line.substr(0, space)] += static_cast<char>(std::stoi(line.substr(at, 2), nullptr, 16));
    }
    return all;
}

// The head of a status reply and its figures, without their count.
std::string without_figure_count(std::string_view reply) {
    Cursor cursor(reply);
    for (std::size_t left = cursor.array(); left > 1; --left)
        cursor.skip();
    const std::string head(reply.substr(0, reply.size() - cursor.remaining()));
    cursor.array();
    return head + std::string(cursor.rest());
}

TEST(Recorded, EveryMessageAndRecordKeepsItsBytes) {
    const auto recorded = recordings();
    const auto samples = recorded_samples();
    EXPECT_EQ(samples.size(), recorded.size());
    for (const auto& [name, bytes] : samples) {
        if (!recorded.contains(name)) {
            ADD_FAILURE() << "recorded.hex lacks the line: " << name << ' ' << to_hex(bytes);
        } else if (name == "reply.status") {  // it grows at its end with each new figure
            EXPECT_TRUE(without_figure_count(bytes).starts_with(without_figure_count(recorded.at(name))));
        } else {
            EXPECT_EQ(bytes, recorded.at(name)) << name;
        }
    }
}

}  // namespace
}  // namespace kvbus::wire
