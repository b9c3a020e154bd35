// Handles kvlab's HTTP requests, which README.md lists. Any thread.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "http/server.h"
#include "kvlab/live_cluster.h"
#include "kvlab/simulator.h"

namespace kvbus::lab {

using http::Request;
using http::Response;

inline constexpr std::size_t body_bytes_max = 256 << 10;

struct LabOptions {
    std::filesystem::path simulator;
    std::optional<std::string> replay;  // the text of the file
    std::string mutant;                 // the mutant for the replay
    std::vector<std::string> live;      // endpoints
    unsigned lesson = 1;                // the first lesson shown, unless `replay` or `live` is set
};

class Lab {
  public:
    explicit Lab(LabOptions options);

    [[nodiscard]] Response answer(const Request& request);
    [[nodiscard]] Result<std::string> replay();  // the recording of LabOptions::replay

  private:
    [[nodiscard]] Response get(const std::string& path);
    [[nodiscard]] Response post(const Request& request);
    [[nodiscard]] std::string contents() const;
    [[nodiscard]] Result<std::string> ask_simulator(std::vector<std::string> arguments,
                                                    std::string_view input);
    [[nodiscard]] Response hunt(const std::string& mutant);

    LabOptions options_;
    Simulator simulator_;
    std::unique_ptr<LiveCluster> live_;
};

}  // namespace kvbus::lab
