// Descriptors 0, 1 and 2 for a program that was started with some of them closed.
#pragma once

namespace kvbus {

// Opens /dev/null for each closed standard descriptor. Otherwise a later file would get that number, and
// receive the program's output. Call it first in main().
void open_missing_standard_files();

}  // namespace kvbus
