cmake_minimum_required(VERSION 3.25)
project(kvbus VERSION 0.33.6 LANGUAGES CXX DESCRIPTION "Replicated, strongly consistent key-value store on ZeroMQ")

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
if(PROJECT_IS_TOP_LEVEL)
  set(is_embedded OFF)
  if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release)
  endif()
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1")
  # -Og compiles faster than -O0, but cannot inline what xxHash 0.8.3 forces.
  set(CMAKE_CXX_FLAGS_DEMO "-Og -w -DXXH_NO_INLINE_HINTS")
else()
  set(is_embedded ON)  # by FetchContent or add_subdirectory
  if(NOT DEFINED CMAKE_UNITY_BUILD)
    set(CMAKE_UNITY_BUILD ON)
  endif()
endif()
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
option(KVBUS_CLIENT_ONLY "Build only the client library, kvbus::kvbus" ${is_embedded})
option(KVBUS_WERROR "Treat compiler warnings as errors" OFF)
set(KVBUS_SANITIZE "" CACHE STRING "Comma-separated sanitizers to build with, e.g. address,undefined or thread")
option(KVBUS_STATIC_KVCTL "Link libzmq, libedit and libstdc++ into kvctl, which halves its start time" ON)
if(KVBUS_SANITIZE)
  set(KVBUS_STATIC_KVCTL OFF)
endif()

find_program(CCACHE ccache)
if(CCACHE AND PROJECT_IS_TOP_LEVEL)
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} ${CCACHE})
endif()
# Compiled code does not name the checkout's directory, so all checkouts on a machine share ccache's results.
add_compile_options(-fdebug-prefix-map=${PROJECT_SOURCE_DIR}=. -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)

if(NOT KVBUS_CLIENT_ONLY)
  include(GNUInstallDirs)
  foreach(package CLI11 fmt nlohmann_json PkgConfig)  # Libraries with one user are found in its folder.
    find_package(${package} REQUIRED)
  endforeach()
  find_package(OpenSSL 3 REQUIRED)
  pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
  pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
endif()
find_package(Threads REQUIRED)

add_library(kvbus_options INTERFACE)
# gcc 12 also counts designated initializers as incomplete, where leaving fields at their defaults is the point.
target_compile_options(kvbus_options INTERFACE -Wall -Wextra $<$<BOOL:${KVBUS_WERROR}>:-Werror>
                                               -Wno-missing-field-initializers -fno-omit-frame-pointer)
target_include_directories(kvbus_options INTERFACE ${PROJECT_SOURCE_DIR}/include ${PROJECT_SOURCE_DIR}/src)
configure_file(src/base/version.h.in generated/base/version.h)
target_include_directories(kvbus_options INTERFACE ${PROJECT_BINARY_DIR}/generated)
if(KVBUS_SANITIZE)
  target_compile_options(kvbus_options INTERFACE -fsanitize=${KVBUS_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(kvbus_options INTERFACE -fsanitize=${KVBUS_SANITIZE})
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND (KVBUS_SANITIZE OR CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13))
  # False alarms: in instrumented code, and in newer gcc for the inactive alternatives of a moved std::variant.
  target_compile_options(kvbus_options INTERFACE -Wno-maybe-uninitialized)
endif()

if(KVBUS_SANITIZE STREQUAL "thread")
  # RocksDB and libzmq would else call the templates of the standard library that our programs bring along, and
  # ThreadSanitizer take what their threads do for races of ours. What is C stays visible: a test replaces fdatasync().
  file(CONFIGURE OUTPUT own_templates.map CONTENT "{ local: _Z*; };\n")
  target_link_options(kvbus_options INTERFACE -Wl,--version-script=${CMAKE_BINARY_DIR}/own_templates.map)
endif()

# Half of the compiler's time goes into headers and their templates. Files that are compiled together share that work, so all
# presets but debug use unity builds. tools/check compiles changed files with debug, which finds missing includes.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 64)
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # gcc 12 takes a .cc that is included for a header.
  target_compile_options(kvbus_options INTERFACE -Wno-subobject-linkage)
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # gcc collects its garbage from 1 GB on instead of 128 MB, which saves a sixth of its time.
  target_compile_options(kvbus_options INTERFACE --param=ggc-min-heapsize=1000000)
endif()

# For what waits for nodes and people: it takes a third less time to compile, and under sanitizers half.
set(quick_to_compile $<IF:$<CONFIG:Release>,-O1,$<$<NOT:$<CONFIG:Demo>>:-O0>>)

# For hot code of many small functions. With its usual budget for a unit, gcc stops inlining them half way.
set(inlines_small_functions $<$<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:Release>>:--param=inline-unit-growth=200>)

# kvbus_library(NAME SOURCES... DEPENDS... [SIMULATED]): one static library per folder of src. What a folder may use
# is what it links, so the direction of dependencies (src/README.md) is kept by the linker.
# SIMULATED: the library has no I/O, and the simulator runs a build of its own, kvbus_NAME_simulated, which carries
# mutants and marks (base/mutant.h, base/sometimes.h). No program links both. A build with AddressSanitizer is never
# shipped and slow to compile, so there one library is both.
function(kvbus_library name)
  cmake_parse_arguments(ARG "SIMULATED" "" "SOURCES;DEPENDS;PRIVATE_DEPENDS" ${ARGN})
  add_library(kvbus_${name} STATIC ${ARG_SOURCES})
  target_link_libraries(kvbus_${name} PUBLIC kvbus_options ${ARG_DEPENDS} PRIVATE ${ARG_PRIVATE_DEPENDS})
  if(KVBUS_CLIENT_ONLY)
    return()
  elseif(ARG_SIMULATED AND KVBUS_SANITIZE MATCHES address)
    target_compile_definitions(kvbus_${name} PUBLIC KVBUS_SIMULATED)
    add_library(kvbus_${name}_simulated ALIAS kvbus_${name})
  elseif(ARG_SIMULATED)
    list(TRANSFORM ARG_DEPENDS REPLACE "^kvbus_.+$" "\\0_simulated")
    add_library(kvbus_${name}_simulated STATIC EXCLUDE_FROM_ALL ${ARG_SOURCES})
    target_compile_definitions(kvbus_${name}_simulated PUBLIC KVBUS_SIMULATED)
    target_link_libraries(kvbus_${name}_simulated PUBLIC kvbus_options ${ARG_DEPENDS}
                                                  PRIVATE ${ARG_PRIVATE_DEPENDS})
  endif()
endfunction()

add_subdirectory(src)
if(KVBUS_CLIENT_ONLY)
  return()
endif()
add_subdirectory(tools)
option(KVBUS_TESTS "Build the tests" ON)
if(KVBUS_TESTS)
  enable_testing()
endif()
add_subdirectory(tests)
add_subdirectory(deploy)  # after the simulator, which it installs
