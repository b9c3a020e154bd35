foreach(file look.css status.css live.js)
  string(MAKE_C_IDENTIFIER ${file} name)
  file(READ page/${file} ${name})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS page/${file})
endforeach()
configure_file(page_files.h.in ${PROJECT_BINARY_DIR}/generated/admin/page_files.h @ONLY)

kvbus_library(admin
  SOURCES http_server.cc metrics.cc pages.cc published.cc status_page.cc summary.cc
  DEPENDS kvbus_http
  PRIVATE_DEPENDS fmt::fmt)
target_compile_options(kvbus_admin PRIVATE ${quick_to_compile})
