# `cmake --install` puts the programs, their units and their papers where Debian expects them. /etc is the
# administrator's: the example configuration goes to share/doc.
install(TARGETS kvd kvetcd kvctl kvbench RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})

foreach(unit kvd.service kvd@.service kvetcd.service)
  configure_file(systemd/${unit}.in ${CMAKE_CURRENT_BINARY_DIR}/${unit} @ONLY)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${unit} DESTINATION lib/systemd/system)
endforeach()
install(FILES systemd/sysusers.conf DESTINATION lib/sysusers.d RENAME kvbus.conf)

install(FILES README.md CONFIGURATION.md ETCD.md LIMITS.md SECURITY.md ${PROJECT_SOURCE_DIR}/LICENSE ${PROJECT_SOURCE_DIR}/src/wire/PROTOCOL.md
        DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(FILES kvd.toml DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)

# kvctl writes its completion scripts itself.
set(shells bash zsh fish)
set(scripts bash-completion/completions/kvctl zsh/vendor-completions/_kvctl fish/vendor_completions.d/kvctl.fish)
foreach(shell script IN ZIP_LISTS shells scripts)
  cmake_path(GET script FILENAME name)
  cmake_path(GET script PARENT_PATH directory)
  set(written ${CMAKE_CURRENT_BINARY_DIR}/completion.${shell})
  add_custom_command(OUTPUT ${written} COMMAND env -i $<TARGET_FILE:kvctl> completion ${shell} > ${written} DEPENDS kvctl)
  install(FILES ${written} DESTINATION ${CMAKE_INSTALL_DATADIR}/${directory} RENAME ${name} OPTIONAL)
  list(APPEND completions ${written})
endforeach()

# All that is installed, without the tests.
add_custom_target(product ALL DEPENDS ${completions})
add_dependencies(product kvd kvetcd kvctl kvbench kvbus)

# `cmake --install … --component client`: what a program that uses the client library is built with.
include(CMakePackageConfigHelpers)
set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/kvbus)
set(pkgconfig_dir ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
configure_package_config_file(client/kvbusConfig.cmake.in kvbusConfig.cmake INSTALL_DESTINATION ${package_dir})
# What was written for a release works with every later one.
write_basic_package_version_file(kvbusConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
file(RELATIVE_PATH prefix_from_pkgconfig /prefix/${pkgconfig_dir} /prefix)
string(REGEX REPLACE "/$" "" prefix_from_pkgconfig ${prefix_from_pkgconfig})
configure_file(client/kvbus.pc.in kvbus.pc @ONLY)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/include/kvbus DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT client
        FILES_MATCHING PATTERN *.h)
install(TARGETS kvbus EXPORT kvbus ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT client)
install(EXPORT kvbus NAMESPACE kvbus:: FILE kvbusTargets.cmake DESTINATION ${package_dir} COMPONENT client)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/kvbusConfig.cmake ${CMAKE_CURRENT_BINARY_DIR}/kvbusConfigVersion.cmake
        DESTINATION ${package_dir} COMPONENT client)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/kvbus.pc DESTINATION ${pkgconfig_dir} COMPONENT client)

# The same files as a Debian package: tools/package.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "The kvbus developers")
set(CPACK_PACKAGE_DESCRIPTION "The node kvd and kvetcd with their systemd units, kvctl, kvbench, and the C++ client library.")
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_DEBIAN_FILE_NAME kvbus.deb)
set(CPACK_DEBIAN_COMPRESSION_TYPE zstd)
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SUGGESTS libzmq3-dev)  # to link the client library
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_SOURCE_DIR}/debian/postinst ${CMAKE_CURRENT_SOURCE_DIR}/debian/prerm)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
