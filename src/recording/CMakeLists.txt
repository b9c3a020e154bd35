# It links no other folder, so that it fits both the simulated and the release build.
kvbus_library(recording
  SOURCES link_sentences.cc narrator.cc output.cc tail.cc
  PRIVATE_DEPENDS fmt::fmt nlohmann_json::nlohmann_json)
target_compile_options(kvbus_recording PRIVATE ${quick_to_compile})
