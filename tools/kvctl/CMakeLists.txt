pkg_check_modules(libedit REQUIRED IMPORTED_TARGET libedit)

# All but main, which tests/unit/kvctl uses too.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
# CLI11 is slow to compile, so the files that include it come first, and share one unit.
foreach(source ${sources})
  file(STRINGS ${source} includes_cli11 REGEX "^#include <CLI/")
  if(includes_cli11)
    list(PREPEND sources ${source})
  endif()
endforeach()
list(REMOVE_DUPLICATES sources)
file(GLOB page CONFIGURE_DEPENDS ui/page/*)
kvbus_built_in_files(${page} ${PROJECT_SOURCE_DIR}/src/admin/page/look.css)
kvbus_library(kvctl
  SOURCES ${sources} built_in_files.cc
  DEPENDS kvbus_archive kvbus_bolt kvbus_client_extensions kvbus_grpc kvbus_http kvbus_kvbench kvbus_setting_values kvbus_storage_files
  PRIVATE_DEPENDS CLI11::CLI11 nlohmann_json::nlohmann_json PkgConfig::libedit ${SODIUM_LIBRARY} resolv)
# With -I, the script tools/compare would hide the standard header <compare>.
target_compile_options(kvbus_kvctl PUBLIC -iquote${PROJECT_SOURCE_DIR}/tools)
if(CMAKE_BUILD_TYPE STREQUAL Release)  # An import spends its time here.
  set_source_files_properties(text/json_records.cc key_lines.cc text/text_input.cc PROPERTIES COMPILE_OPTIONS -O2)
endif()
target_compile_options(kvbus_kvctl PRIVATE ${quick_to_compile})

add_executable(kvctl main.cc)
if(KVBUS_STATIC_KVCTL)
  include(static_libraries.cmake)
endif()
target_link_libraries(kvctl PRIVATE kvbus_kvctl)
