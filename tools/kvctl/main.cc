// kvctl: the command line client.
#include <iostream>

#include "base/standard_files.h"
#include "kvctl/interruption.h"
#include "kvctl/output.h"
#include "kvctl/program.h"

int main(int argc, char** argv) {
    using namespace kvbus::kvctl;
    kvbus::open_missing_standard_files();
    reset_inherited_signals();
    for (const std::string& warning : misspelt_variables())
        write_warning(warning);
    Session session(std::cin);
    return write_finish(run_words({argv + std::min(argc, 1), argv + argc}, session));
}
