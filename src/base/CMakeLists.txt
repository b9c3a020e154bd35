find_package(spdlog REQUIRED)
kvbus_library(base SIMULATED
  SOURCES background.cc blob.cc check.cc clock.cc error.cc flag_words.cc hash.cc histogram.cc log.cc log_writer.cc random.cc resolver.cc
          nearest_name.cc saved_text.cc standard_files.cc wake.cc write_within.cc
  DEPENDS Threads::Threads
  PRIVATE_DEPENDS spdlog::spdlog)
# Left out of what is installed (src/client/CMakeLists.txt), so they are objects of their own.
set_source_files_properties(log.cc log_writer.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
