# quorate_unity(<target>): with QUORATE_UNITY, several sources of a target compile as one group. The compiler then reads their
# headers once and compiles once what they have in common, which takes a third of the processor time. But a change of one file
# compiles its whole group again: people who edit one file again and again switch it off. The presets `check` and `lint`
# compile each file alone, so that they report what it forgets to include.
#
# Each group costs up to ten seconds before its first line, so groups are large. Sources with the property UNITY_GROUP share
# groups only with those that have the same value.
#
# No file may see another's names. Sources that define the same name outside of any class or function, such as a constant, go
# into different groups, and one that has a constant with the name of a header's constant is compiled alone. Such definitions
# begin in the first column (clang-format). The groups are chosen when CMake runs: if an edit makes a name ambiguous, run it again.
# `cmake --log-level=VERBOSE` lists the names that keep sources apart.
option(QUORATE_UNITY "Compile several sources of a target together" ON)
set(QUORATE_GROUP_SIZE 52 CACHE STRING "The most sources that compile together")

# The names that a file defines or declares, except members.
function(quorate_names file result)
  file(READ ${file} text)
  string(REGEX MATCHALL "\n[A-Za-z][^]\n;={([]*" definitions "${text}")
  set(names "")
  foreach(definition ${definitions})
    string(REGEX REPLACE " (final|: .*)" "" definition "${definition}")
    if(NOT definition MATCHES "^.namespace" AND definition MATCHES "[ *&]([A-Za-z0-9_]*[a-z][A-Za-z0-9_]*) *$")
      list(APPEND names ${CMAKE_MATCH_1})
    endif()
  endforeach()
  set(${result} ${names} PARENT_SCOPE)
endfunction()

if(QUORATE_UNITY)
  # A local name may hide that of another file's constant. Other builds report what is hidden within one file.
  target_compile_options(quorate_options INTERFACE -Wno-shadow)
  # GCC takes the sources of a group for headers, and warns of classes there that use a type of an unnamed namespace.
  target_compile_options(quorate_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)

  set(quorate_header_constants "")
  file(GLOB_RECURSE headers ${PROJECT_SOURCE_DIR}/src/*.h)
  foreach(header ${headers})
    quorate_names(${header} names)
    list(FILTER names INCLUDE REGEX "^k[A-Z]")
    list(APPEND quorate_header_constants ${names})
  endforeach()
endif()

# Writes the source of one group. CMake's own unity files name their members by absolute paths, which differ from clone
# to clone and make the compiler's cache run the preprocessor.
function(quorate_add_group target name)
  set(group ${CMAKE_CURRENT_BINARY_DIR}/groups/${target}/${name}.cc)
  set(text "")
  foreach(source ${ARGN})
    cmake_path(ABSOLUTE_PATH source NORMALIZE OUTPUT_VARIABLE path)
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${PROJECT_SOURCE_DIR}/src)
    string(APPEND text "#include \"${path}\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${group} CONTENT "${text}")
  set_source_files_properties(${ARGN} PROPERTIES HEADER_FILE_ONLY ON)
  target_sources(${target} PRIVATE ${group})
endfunction()

# quorate_are_distinct(<result> <source> <its names> <other names>)
function(quorate_are_distinct result source names taken)
  set(free ${names})
  list(REMOVE_ITEM free ${taken} "")
  list(REMOVE_ITEM names ${free} "")
  set(${result} TRUE PARENT_SCOPE)
  if(names)
    message(VERBOSE "${CMAKE_CURRENT_SOURCE_DIR}/${source} repeats ${names}")
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()

# quorate_add_groups(<target> <name> <sources>...): each source joins the first group that can take it.
function(quorate_add_groups target name)
  set(groups 0)
  foreach(source ${ARGN})
    quorate_names(${CMAKE_CURRENT_SOURCE_DIR}/${source} names)
    quorate_are_distinct(fits ${source} "${names}" "${quorate_header_constants}")
    get_source_file_property(definitions ${source} COMPILE_DEFINITIONS)
    if(definitions OR NOT fits)
      continue()
    endif()
    set(group 0)
    while(group LESS groups)
      list(LENGTH members_${group} size)
      if(size LESS QUORATE_GROUP_SIZE)
        quorate_are_distinct(fits ${source} "${names}" "${names_${group}}")
        if(fits)
          break()
        endif()
      endif()
      math(EXPR group "${group} + 1")
    endwhile()
    if(group EQUAL groups)
      math(EXPR groups "${groups} + 1")
    endif()
    list(APPEND members_${group} ${source})
    list(APPEND names_${group} ${names})
  endforeach()
  while(groups GREATER 0)
    math(EXPR groups "${groups} - 1")
    quorate_add_group(${target} ${name}_${groups} ${members_${groups}})
  endwhile()
endfunction()

function(quorate_unity target)
  if(NOT QUORATE_UNITY)
    return()
  endif()
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "[.]cc$")
  set(kinds "")
  foreach(source ${sources})
    get_source_file_property(kind ${source} UNITY_GROUP)
    if(NOT kind)
      set(kind group)
    endif()
    list(APPEND kinds ${kind})
    list(APPEND sources_${kind} ${source})
  endforeach()
  list(REMOVE_DUPLICATES kinds)
  foreach(kind ${kinds})
    quorate_add_groups(${target} ${kind} ${sources_${kind}})
  endforeach()
endfunction()
