#include "base/own_program.h"

#include <fstream>
#include <system_error>

#include <sys/auxv.h>
#include <unistd.h>

namespace kvbus {
namespace {

// The kernel passes no interpreter address when the file that it executed is the interpreter itself.
bool was_started_through_loader() {
    return getauxval(AT_BASE) == 0;
}

// The loader replaces this entry with the path of the program, as its command line has it.
const char* loaded_path() {
    return reinterpret_cast<const char*>(getauxval(AT_EXECFN));  // NOLINT(performance-no-int-to-ptr)
}

std::filesystem::path executed_file() {
    std::error_code unknown;
    return std::filesystem::read_symlink("/proc/self/exe", unknown);
}

}  // namespace

std::filesystem::path own_program() {
    std::error_code unknown;
    return was_started_through_loader() ? std::filesystem::canonical(loaded_path(), unknown)
                                        : executed_file();
}

std::vector<std::string> through_own_loader(std::vector<std::string> command) {
    if (!was_started_through_loader()) return command;
    std::vector<std::string> loader{executed_file()};
    std::ifstream command_line("/proc/self/cmdline");
    std::string word;
    std::getline(command_line, word, '\0');  // the loader's name
    while (std::getline(command_line, word, '\0') && (word != loaded_path() || loader.back() == "--argv0"))
        loader.push_back(word);
    command.insert(command.begin(), loader.begin(), loader.end());
    return command;
}

// By its own path, since the process is named after it.
void execute_again(char* const* argv) {
    std::vector<std::string> command = through_own_loader({own_program()});
    const std::string program = command.front();
    if (program.empty()) return;
    if (command.size() == 1) command.front() = argv[0];
    while (*++argv != nullptr)
        command.emplace_back(*argv);
    execv(program.c_str(), argv_of(command).data());
}

std::vector<char*> argv_of(std::vector<std::string>& words) {
    std::vector<char*> argv;
    argv.reserve(words.size() + 1);
    for (std::string& word : words)
        argv.push_back(word.data());
    argv.push_back(nullptr);
    return argv;
}

}  // namespace kvbus
