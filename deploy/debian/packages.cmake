# The Debian packages: `cpack` makes six, and `cpack -D KVBUS_WHOLE=ON` the one package kvbus. See tools/package.
set(CPACK_GENERATOR DEB)
set(KVBUS_MAINTAINER "The kvbus developers <kvbus@kvbus.invalid>" CACHE STRING "Of the Debian packages")
set(CPACK_PACKAGE_CONTACT "${KVBUS_MAINTAINER}")
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_COMPRESSION_TYPE gzip)
set(CPACK_DEBIAN_PACKAGE_SOURCE kvbus)
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "replicated, strongly consistent key-value store")
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_CURRENT_LIST_DIR}/variants.cmake)
set(CPACK_KVBUS_SYSROOT "${CMAKE_SYSROOT}")
set(CPACK_VERBATIM_VARIABLES ON)
get_target_property(soversion kvbus_shared SOVERSION)
set(sysusers "systemd-standalone-sysusers | systemd-sysusers")  # systemd provides the second
set(same "(= ${PROJECT_VERSION})")

# debian_package(GROUP NAME DESCRIPTION COMPONENTS... [USERS... UNITS...])
macro(debian_package group name description)
  cmake_parse_arguments(ARG "" "" "COMPONENTS;USERS;UNITS" ${ARGN})
  set(made ${CMAKE_CURRENT_BINARY_DIR}/debian/${name})
  set(CPACK_DEBIAN_${group}_PACKAGE_NAME ${name})
  set(CPACK_DEBIAN_${group}_DESCRIPTION "${description}")
  set(papers ${CMAKE_INSTALL_DATADIR}/doc/${name} COMPONENT papers_${group} EXCLUDE_FROM_ALL)
  file(MAKE_DIRECTORY ${made})
  install(CODE "execute_process(COMMAND_ERROR_IS_FATAL ANY COMMAND [[${python}]] -B [[${CMAKE_CURRENT_LIST_DIR}/changelog.py]]
                                kvbus ${PROJECT_VERSION} [[${KVBUS_MAINTAINER}]] [[${made}/changelog.gz]])"
          COMPONENT papers_${group} EXCLUDE_FROM_ALL)
  install(FILES ${made}/changelog.gz DESTINATION ${papers})
  install(FILES ${PROJECT_SOURCE_DIR}/LICENSE RENAME copyright DESTINATION ${papers})
  if(ARG_UNITS)
    set(CPACK_DEBIAN_${group}_PACKAGE_DEPENDS ${sysusers})
    list(JOIN ARG_USERS " " users)
    list(JOIN ARG_UNITS " " units)
    foreach(script postinst prerm postrm)
      configure_file(debian/${script}.in ${made}/${script} @ONLY)
      list(APPEND CPACK_DEBIAN_${group}_PACKAGE_CONTROL_EXTRA ${made}/${script})
    endforeach()
  endif()
  if(ARG_COMPONENTS)
    foreach(component ${ARG_COMPONENTS} papers_${group})
      string(TOUPPER ${component} upper)
      set(CPACK_COMPONENT_${upper}_GROUP ${group})
      list(APPEND CPACK_COMPONENTS_ALL ${component})
    endforeach()
  endif()
endmacro()

set(node_units kvbus-offsite.service kvbus-backup.timer kvbus-backup.service kvd.service 'kvd@*.service')
debian_package(NODE kvbus-server "The node kvd with its systemd units, a timer for backups, alert rules for
Prometheus and a dashboard for Grafana." COMPONENTS server USERS kvbus.conf UNITS ${node_units})
set(CPACK_DEBIAN_NODE_PACKAGE_DEPENDS "kvbus-client ${same}, ${sysusers}")
debian_package(COMMANDS kvbus-client "The command line kvctl with completion for bash, zsh and fish, and the load
generator kvbench." COMPONENTS tools)
set(CPACK_DEBIAN_COMMANDS_PACKAGE_RECOMMENDS "libcurl4, ca-certificates, golang-k8s-api-dev")  # Buckets; field names of Kubernetes' objects.
debian_package(GATEWAY kvbus-etcd "The gateway kvetcd, which serves the API of etcd by gRPC and by JSON, so that
programs made for etcd run on kvbus; kvbus-etcd, which starts a member from
etcd's configuration; and kvbus-migrate, which moves a running etcd." COMPONENTS etcd USERS kvetcd.conf UNITS kvetcd.service)
set(CPACK_DEBIAN_GATEWAY_PACKAGE_RECOMMENDS "kvbus-server ${same}")
debian_package(SANDBOX kvbus-lab "The sandbox kvlab, a page that shows Raft at work, and the simulator kvsim
that it runs." COMPONENTS lab)

debian_package(SHARED libkvbus${soversion} "The client for C++ as a shared library, for the programs that were linked
with it." COMPONENTS library)
set(CPACK_DEBIAN_SHARED_PACKAGE_SECTION libs)
file(CONFIGURE OUTPUT ${made}/shlibs CONTENT "libkvbus ${soversion} libkvbus${soversion} (>= ${PROJECT_VERSION})\n")
set(CPACK_DEBIAN_SHARED_PACKAGE_CONTROL_EXTRA ${made}/shlibs ${CMAKE_CURRENT_LIST_DIR}/triggers)
debian_package(DEVELOPMENT libkvbus-dev "The headers and the archive of the client for C++, with files for CMake and
pkg-config." COMPONENTS client link)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS "libkvbus${soversion} ${same}, libzmq3-dev, libsodium-dev")

foreach(part NODE COMMANDS GATEWAY DEVELOPMENT)
  set(CPACK_DEBIAN_${part}_PACKAGE_CONFLICTS kvbus)
  set(CPACK_DEBIAN_${part}_PACKAGE_REPLACES kvbus)
endforeach()
# Those releases had ETCD.md in kvbus-etcd.
set(CPACK_DEBIAN_NODE_PACKAGE_BREAKS "kvbus-etcd (<< 0.14.1)")
string(APPEND CPACK_DEBIAN_NODE_PACKAGE_REPLACES ", ${CPACK_DEBIAN_NODE_PACKAGE_BREAKS}")
debian_package(WHOLE kvbus "The node kvd and kvetcd with their systemd units, kvctl, kvbench, and the
client for C++, all in one package." USERS kvbus.conf kvetcd.conf UNITS kvetcd.service ${node_units})
include(CPack)
