# Scripts start kvctl for each command, and loading shared libraries takes longer than a put. So it links Debian's
# archives of the same libraries. Kerberos, which libzmq refers to, has no archive. Debian's policy wants
# terminfo shared, and OpenSSL stays shared for its security updates.
set(archives "")
foreach(name zmq edit sodium zstd pgm norm protokit bsd md)
  find_library(${name}_archive lib${name}.a)
  if(NOT ${name}_archive)
    message(STATUS "There is no lib${name}.a: kvctl uses shared libraries")
    return()
  endif()
  list(APPEND archives ${${name}_archive})
endforeach()

# Whole and first in line, the first four leave no symbol for their shared forms, which --as-needed then drops.
list(POP_FRONT archives zmq edit sodium zstd)
target_link_libraries(kvctl PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,${zmq},${edit},${sodium},${zstd}>" ${archives} gssapi_krb5 tinfo)
target_link_options(kvctl PRIVATE -static-libstdc++ -static-libgcc LINKER:--as-needed LINKER:--gc-sections LINKER:--exclude-libs,ALL)
set_target_properties(kvctl PROPERTIES LINKS_ARCHIVES ON)  # for tests/system/deploy.cmake

# Debian has no archives of spdlog and fmt, so the parts that kvctl links take them from their headers.
foreach(part archive base http listener storage_files)
  target_compile_options(kvbus_${part} PRIVATE -DFMT_HEADER_ONLY -USPDLOG_COMPILED_LIB -USPDLOG_SHARED_LIB)
endforeach()
