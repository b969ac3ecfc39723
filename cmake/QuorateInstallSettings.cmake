# Runs during `cmake --install`, because only then is the prefix known: the unit and the files below etc/.
# The pages are prepared then too, so that a changed page needs no new configuration.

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

# Writes FILE.gz without a timestamp, so that the packages are reproducible.
function(quorate_compress file)
  execute_process(COMMAND gzip --best --no-name --keep --force ${file} COMMAND_ERROR_IS_FATAL ANY)
endfunction()

# Replaces each link to SOURCE/FILE in the variable with text that names the file in the source tree.
function(quorate_name_sources variable)
  string(REGEX REPLACE "\\[([^][]*)\\]\\(SOURCE/([^)#]*)[^)]*\\)" "\\1 (`\\2` in the source tree)" named "${${variable}}")
  set(${variable} "${named}" PARENT_SCOPE)
endfunction()

# Copies docs/ and adapts the links that leave it. A link into packaging/ leads to the installed examples, and one to the
# changelog to its installed copy. Any other target is not installed, so its link becomes text.
function(quorate_copy_pages from to)
  file(REMOVE_RECURSE ${to})
  file(COPY ${from}/ DESTINATION ${to} NO_SOURCE_PERMISSIONS)
  file(GLOB_RECURSE pages RELATIVE ${to} ${to}/*.md)
  foreach(page IN LISTS pages)
    cmake_path(GET page PARENT_PATH folder)
    string(REGEX REPLACE "[^/]+/?" "../" top "${folder}")
    file(READ ${to}/${page} text)
    string(REPLACE "](${top}../packaging/" "](${top}examples/" text "${text}")
    string(REPLACE "](${top}../CHANGELOG.md" "](${top}CHANGELOG.md" text "${text}")
    string(REPLACE "](${top}../" "](SOURCE/" text "${text}")
    quorate_name_sources(text)
    file(WRITE ${to}/${page} "${text}")
  endforeach()
endfunction()

# The installed changelog lies in the copy of docs/.
function(quorate_copy_changelog from to)
  file(READ ${from} text)
  string(REPLACE "](docs/" "](" text "${text}")
  file(WRITE ${to} "${text}")
endfunction()
