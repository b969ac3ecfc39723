# Runs during `cmake --install`, because only then is the prefix known: the unit and the files below etc/.

# The prefix /usr means /etc, and /opt/NAME means /etc/opt/NAME.
include(GNUInstallDirs)

# Keeps a file that exists: the operator may have changed it.
function(quorate_install_setting source path)
  set(target ${CMAKE_INSTALL_FULL_SYSCONFDIR}/${path})
  if(EXISTS "$ENV{DESTDIR}${target}")
    message(STATUS "Keeping: $ENV{DESTDIR}${target}")
    return()
  endif()
  cmake_path(GET target PARENT_PATH folder)
  cmake_path(GET target FILENAME name)
  file(INSTALL ${source} DESTINATION ${folder} RENAME ${name})
  set(CMAKE_INSTALL_MANIFEST_FILES ${CMAKE_INSTALL_MANIFEST_FILES} PARENT_SCOPE)
endfunction()
