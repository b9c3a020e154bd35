# libFuzzer targets, which need clang: `tools/test --full fuzz` builds them with the preset fuzz, and runs each.
# Other builds define them too, without building them, so that clang-tidy knows their flags.
option(KVBUS_FUZZ "Build the libFuzzer targets" OFF)
find_package(nlohmann_json REQUIRED)
add_custom_target(fuzzers)

# kvbus_fuzzer(NAME LINKS... SOURCES...). SOURCES: parsers from libraries that would take long to instrument whole.
function(kvbus_fuzzer name)
  cmake_parse_arguments(ARG "" "" "LINKS;SOURCES" ${ARGN})
  list(TRANSFORM ARG_SOURCES PREPEND ${PROJECT_SOURCE_DIR}/)
  add_executable(${name}_fuzz ${name}_fuzz.cc ${ARG_SOURCES})
  set_target_properties(${name}_fuzz PROPERTIES EXCLUDE_FROM_ALL $<NOT:$<BOOL:${KVBUS_FUZZ}>>)
  target_link_libraries(${name}_fuzz PRIVATE kvbus_base ${ARG_LINKS})
  target_include_directories(${name}_fuzz PRIVATE ${PROJECT_SOURCE_DIR}/tests)
  target_compile_options(${name}_fuzz PRIVATE -iquote${PROJECT_SOURCE_DIR}/tools)
  target_link_options(${name}_fuzz PRIVATE -fsanitize=fuzzer)
  add_dependencies(fuzzers ${name}_fuzz)
endfunction()

kvbus_fuzzer(wire LINKS kvbus_wire)
kvbus_fuzzer(http LINKS kvbus_etcd_http SOURCES src/http/request_reader.cc)
kvbus_fuzzer(bolt LINKS kvbus_bolt kvbus_wire
  SOURCES src/storage/backup/backup_stream.cc src/storage/backup/etcd_snapshot.cc)
kvbus_fuzzer(json LINKS kvbus_etcd_http kvbus_etcd_messages nlohmann_json::nlohmann_json
  SOURCES src/config/go_duration.cc src/etcd/limits/request_shape.cc src/etcd/rpc/codec.cc src/etcd/rpc/errors.cc tools/kvctl/text/json_records.cc tools/kvctl/key_lines.cc
          tools/kvctl/parse_text.cc tools/kvctl/text_forms.cc tools/kvctl/text/text_input.cc tools/kvctl/input.cc tools/kvctl/go_duration.cc)
set(decoding built_in_schema decoder descriptor_set difference json_conventions json_tree proto_text protobuf_tree schema_files tree)
list(TRANSFORM decoding REPLACE ".+" "tools/kvctl/values/\\0.cc")
kvbus_fuzzer(values LINKS kvbus_bolt nlohmann_json::nlohmann_json
  SOURCES ${decoding} tools/kvctl/kubernetes/object.cc tools/kvctl/kubernetes/protobuf_fields.cc
          src/config/go_duration.cc tools/kvctl/go_duration.cc tools/kvctl/input.cc tools/kvctl/parse_text.cc tools/kvctl/text_forms.cc)
set(offsite age/cipher age/keys layout s3/http_client s3/protocol s3/settings)
list(TRANSFORM offsite REPLACE ".+" "tools/kvctl/offsite/\\0.cc")
kvbus_fuzzer(offsite LINKS ${SODIUM_LIBRARY}
  SOURCES ${offsite} src/config/go_duration.cc tools/kvctl/go_duration.cc tools/kvctl/input.cc tools/kvctl/parse_text.cc tools/kvctl/text_forms.cc)
