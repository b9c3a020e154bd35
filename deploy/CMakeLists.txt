# `cmake --install` puts the programs, their units and their papers where Debian expects them. /etc is the
# administrator's: the example configuration goes to share/doc. The sandbox and the shared library are installed by
# their components alone: lab, library and link.
find_program(python python3 PATHS /usr/bin NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH)
find_program(python python3 REQUIRED)

install(TARGETS kvd RUNTIME COMPONENT server)
install(TARGETS kvetcd kvbus-etcd kvbus-migrate RUNTIME COMPONENT etcd)
install(TARGETS kvctl kvbench RUNTIME COMPONENT tools)
install(TARGETS kvlab kvsim RUNTIME COMPONENT lab EXCLUDE_FROM_ALL)

file(READ systemd/sandbox.conf sandbox)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS systemd/sandbox.conf)
function(install_units component user)
  foreach(unit ${ARGN})
    configure_file(systemd/${unit}.in ${unit} @ONLY)
    install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${unit} DESTINATION lib/systemd/system COMPONENT ${component})
  endforeach()
  install(FILES systemd/${user}.sysusers DESTINATION lib/sysusers.d RENAME ${user}.conf COMPONENT ${component})
endfunction()
install_units(server kvbus kvd.service kvd@.service kvbus-backup.service kvbus-backup.timer kvbus-offsite.service)
install_units(etcd kvetcd kvetcd.service)

file(GLOB pages CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.md)
list(TRANSFORM pages REPLACE ".+" "\\0=\\0")
list(APPEND pages PROTOCOL.md=../src/wire/PROTOCOL.md LIBRARY.md=../include/kvbus/README.md KVCTL.md=../tools/kvctl/README.md)
list(TRANSFORM pages REPLACE ".*=" "" OUTPUT_VARIABLE page_sources)
list(TRANSFORM pages REPLACE "(.*)=.*" "${CMAKE_CURRENT_BINARY_DIR}/docs/\\1" OUTPUT_VARIABLE written_for_product)
add_custom_command(OUTPUT ${written_for_product} DEPENDS flatten_docs.py ${page_sources} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  COMMAND ${python} -B flatten_docs.py ${CMAKE_CURRENT_BINARY_DIR}/docs ${pages})
install(DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/docs/ TYPE DOC OPTIONAL COMPONENT server)
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE TYPE DOC COMPONENT server)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/tests/examples TYPE DOC COMPONENT server FILES_MATCHING PATTERN *.cc PATTERN *.h
        PATTERN *_test.cc EXCLUDE)
install(FILES kvd.toml kubernetes/statefulset.yaml kubernetes/offsite.yaml DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples COMPONENT server)
install(FILES prometheus/alerts.yml prometheus/dashboard.json DESTINATION ${CMAKE_INSTALL_DATADIR}/kvbus COMPONENT server)

# install_manual(LIST NAME SECTION PROGRAMS COMPONENT ...): adds its file to the list.
function(install_manual written name section programs)
  set(page ${CMAKE_CURRENT_BINARY_DIR}/${name}.${section}.gz)
  add_custom_command(OUTPUT ${page} DEPENDS manual.py ${programs}
    COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/manual.py ${page} ${PROJECT_VERSION} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}
            ${CMAKE_CROSSCOMPILING_EMULATOR})
  install(FILES ${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section} OPTIONAL ${ARGN})
  set(${written} ${${written}} ${page} PARENT_SCOPE)
endfunction()
install_manual(written_for_product kvd 8 kvd COMPONENT server)
install_manual(written_for_product kvd.toml 5 "kvd;kvetcd" COMPONENT server)
install_manual(written_for_product kvetcd 8 kvetcd COMPONENT etcd)
install_manual(written_for_product kvbus-etcd 8 kvbus-etcd COMPONENT etcd)
install_manual(written_for_product kvbus-migrate 8 kvbus-migrate COMPONENT etcd)
install_manual(written_for_product kvctl 1 kvctl COMPONENT tools)
install_manual(written_for_product kvbench 1 kvbench COMPONENT tools)
install_manual(written_for_lab kvlab 1 kvlab COMPONENT lab EXCLUDE_FROM_ALL)
install_manual(written_for_lab kvsim 1 kvsim COMPONENT lab EXCLUDE_FROM_ALL)

# kvctl writes its completion scripts itself.
set(shells bash zsh fish)
set(scripts bash-completion/completions/kvctl zsh/vendor-completions/_kvctl fish/vendor_completions.d/kvctl.fish)
foreach(shell script IN ZIP_LISTS shells scripts)
  cmake_path(GET script FILENAME name)
  cmake_path(GET script PARENT_PATH directory)
  set(written ${CMAKE_CURRENT_BINARY_DIR}/completion.${shell})
  add_custom_command(OUTPUT ${written} COMMAND env -i ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:kvctl> completion ${shell} > ${written} DEPENDS kvctl)
  install(FILES ${written} DESTINATION ${CMAKE_INSTALL_DATADIR}/${directory} RENAME ${name} COMPONENT tools OPTIONAL)
  list(APPEND written_for_product ${written})
endforeach()

# All that `cmake --install` takes, and all that cpack does.
add_custom_target(product ALL DEPENDS ${written_for_product})
add_dependencies(product kvd kvetcd kvbus-etcd kvbus-migrate kvctl kvbench kvbus)
add_custom_target(packaged DEPENDS ${written_for_lab})
add_dependencies(packaged product kvlab kvbus_shared)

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

install(TARGETS kvbus_shared EXPORT shared LIBRARY COMPONENT library NAMELINK_COMPONENT link EXCLUDE_FROM_ALL)
install(EXPORT shared NAMESPACE kvbus:: FILE kvbusShared.cmake DESTINATION ${package_dir} COMPONENT link EXCLUDE_FROM_ALL)

include(debian/packages.cmake)
