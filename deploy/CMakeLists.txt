# `cmake --install` puts the programs, their units and their papers where Debian expects them. /etc is the
# administrator's: the example configuration goes to share/doc.
install(TARGETS kvd kvctl kvbench RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})

foreach(unit kvd.service kvd@.service)
  configure_file(systemd/${unit}.in ${CMAKE_CURRENT_BINARY_DIR}/${unit} @ONLY)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${unit} DESTINATION lib/systemd/system)
endforeach()
install(FILES systemd/sysusers.conf DESTINATION lib/sysusers.d RENAME kvbus.conf)

install(FILES README.md CONFIGURATION.md LIMITS.md ${PROJECT_SOURCE_DIR}/LICENSE ${PROJECT_SOURCE_DIR}/src/wire/PROTOCOL.md
        DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(FILES kvd.toml DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)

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
