#include "system/harness/program.h"

#include <cstdio>

#include <CLI/CLI.hpp>

#include "system/harness/wait.h"

namespace kvbus::harness {

int run_program(int argc, char** argv, const std::string& name, const std::string& description,
                const std::function<void(CLI::App&)>& add_options, const std::function<bool(TestDir&)>& run) {
    CLI::App app{description};
    add_options(app);
    std::string parent;
    app.add_option("--dir", parent,
                   "Where data and logs go while it runs (default: the temporary directory)");
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        return app.exit(error);
    }
    TestDir dir(name, parent);
    try {
        const bool has_passed = run(dir);
        if (!dir.failures().empty()) throw Failure(dir.failures());
        if (has_passed) return 0;
    } catch (const Failure& failure) {
        std::printf("FAILED: %s\n", failure.what());
    } catch (const Skipped& skipped) {
        std::printf("SKIPPED: %s\n", skipped.what());
        return 77;
    }
    dir.keep();
    std::printf("%s", dir.account().c_str());
    return 1;
}

}  // namespace kvbus::harness
