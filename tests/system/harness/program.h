// What the long programs have in common: options of their own, and a directory, which stays when they fail.
#pragma once

#include <functional>
#include <stdexcept>
#include <string>

#include "system/harness/test_dir.h"

namespace CLI {
class App;
}

namespace kvbus::harness {

// Ends a program with status 77, since this machine cannot run it.
struct Skipped : std::runtime_error {
    using std::runtime_error::runtime_error;
};

// `name` is that of the directory, and `add_options` adds those besides --dir.
// The exit status: 0 when `run` returns true; else, and after a Failure, 1, with the ends of the logs shown.
// With options that make no sense, as CLI11 has it, and nothing was run.
[[nodiscard]] int run_program(int argc, char** argv, const std::string& name, const std::string& description,
                              const std::function<void(CLI::App&)>& add_options,
                              const std::function<bool(TestDir&)>& run);

// The same for a program whose two functions share their options.
template <class Options>
[[nodiscard]] int run_program(int argc, char** argv, const std::string& name, const std::string& description,
                              void (*add_options)(CLI::App&, Options&), auto run) {
    Options options;
    return run_program(
        argc, argv, name, description, [&](CLI::App& app) { add_options(app, options); },
        [&](TestDir& dir) { return run(options, dir); });
}

}  // namespace kvbus::harness
