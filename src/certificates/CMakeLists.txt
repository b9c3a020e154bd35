kvbus_library(certificates
  SOURCES chain_rules.cc names.cc paths.cc revocation_lists.cc verifier.cc
  DEPENDS kvbus_base
  PRIVATE_DEPENDS OpenSSL::SSL)
target_compile_options(kvbus_certificates PRIVATE ${quick_to_compile})
