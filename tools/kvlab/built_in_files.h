// The page, the stories and the kept plans of the simulator. The build puts them into the program.
#pragma once

#include <span>
#include <string_view>

namespace kvbus::lab {

struct BuiltInFile {
    std::string_view path;  // its folder and its name, such as page/main.js
    std::string_view text;
};

[[nodiscard]] std::span<const BuiltInFile> built_in_files();  // those of a folder by name

}  // namespace kvbus::lab
