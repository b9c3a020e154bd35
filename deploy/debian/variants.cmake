# Read by cpack when it runs.
if(KVBUS_WHOLE)
  set(CPACK_COMPONENTS_ALL server tools etcd client papers_WHOLE)
  set(CPACK_COMPONENTS_GROUPING ALL_COMPONENTS_IN_ONE)
  set(CPACK_DEBIAN_FILE_NAME kvbus.deb)
  set(CPACK_DEBIAN_PACKAGE_DESCRIPTION "${CPACK_DEBIAN_WHOLE_DESCRIPTION}")
  set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${CPACK_DEBIAN_WHOLE_PACKAGE_CONTROL_EXTRA})
  set(CPACK_DEBIAN_PACKAGE_DEPENDS ${CPACK_DEBIAN_WHOLE_PACKAGE_DEPENDS})
  set(CPACK_DEBIAN_PACKAGE_SUGGESTS libzmq3-dev)  # to link the client library
endif()

# The libraries of another architecture are not installed, so dpkg is told which package has each.
if(CPACK_KVBUS_SYSROOT)
  set(ENV{DEB_HOST_ARCH} ${CPACK_DEBIAN_PACKAGE_ARCHITECTURE})
  file(GLOB libraries ${CPACK_KVBUS_SYSROOT}/lib/*-linux-gnu ${CPACK_KVBUS_SYSROOT}/usr/lib/*-linux-gnu ${CPACK_KVBUS_SYSROOT}/usr/lib)
  list(TRANSFORM libraries PREPEND -l)
  set(SHLIBDEPS_EXECUTABLE dpkg-shlibdeps -L${CPACK_KVBUS_SYSROOT}/shlibs ${libraries})
endif()
