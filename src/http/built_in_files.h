// Files that kvbus_built_in_files() in CMakeLists.txt has embedded in a program, such as its web page.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "http/server.h"

namespace kvbus::http {

struct BuiltInFile {
    std::string_view path;  // its folder and its name, such as page/main.js
    std::string_view text;
};

[[nodiscard]] std::span<const BuiltInFile> built_in_files();  // sorted by name within a folder

// Returns nothing for an unknown path. The path / stands for page/index.html.
[[nodiscard]] inline std::optional<Response> built_in_response(std::string_view path) {
    for (const BuiltInFile& file : built_in_files()) {
        if (path == "/" ? file.path != "page/index.html" : path != "/" + std::string(file.path)) continue;
        Response response{.body = std::string(file.text)};
        if (file.path.ends_with(".html")) response.type = "text/html; charset=utf-8";
        if (file.path.ends_with(".css")) response.type = "text/css; charset=utf-8";
        if (file.path.ends_with(".js")) response.type = "text/javascript; charset=utf-8";
        return response;
    }
    return std::nullopt;
}

}  // namespace kvbus::http
