# quorate_unity(<target>): with QUORATE_UNITY, several sources of a target compile as one. The compiler then reads their
# headers once and compiles once what they have in common, which takes half of the processor time. But a change of one file
# compiles its neighbours again: people who edit one file again and again switch it off. The presets `check` and `lint`
# compile each file alone, so that they report what it forgets to include.
#
# A group has sources of one folder, so a new file leaves the groups of other folders in the compiler's cache.
#
# No file may see another's names. Sources that define the same name outside of any class or function, such as a constant, go
# into different groups, and one that has a constant with the name of a header's constant is compiled alone. Such definitions
# begin in the first column (clang-format). The groups are chosen when CMake runs: if an edit makes a name ambiguous, run it again.
option(QUORATE_UNITY "Compile several sources of a target together" ON)
set(quorate_unity_files_max 16)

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

# quorate_group_folder(<target> <name of the folder> <its sources>...)
function(quorate_group_folder target folder)
  set(groups 0)
  foreach(source ${ARGN})
    quorate_names(${CMAKE_CURRENT_SOURCE_DIR}/${source} names)
    set(others ${names})
    list(REMOVE_ITEM others ${quorate_header_constants} "")
    get_source_file_property(definitions ${source} COMPILE_DEFINITIONS)
    if(definitions OR NOT "${others}" STREQUAL "${names}")
      continue()
    endif()
    set(group 0)
    while(group LESS groups)
      set(others ${names})
      list(REMOVE_ITEM others ${names_${group}} "")
      list(LENGTH members_${group} size)
      if("${others}" STREQUAL "${names}" AND size LESS quorate_unity_files_max)
        break()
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
    quorate_add_group(${target} ${folder}_${groups} ${members_${groups}})
  endwhile()
endfunction()

function(quorate_unity target)
  if(NOT QUORATE_UNITY)
    return()
  endif()
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "[.]cc$")
  set(folders "")
  foreach(source ${sources})
    # Folders below the first level are small, and share the groups of their parent.
    set(folder top)
    get_source_file_property(chosen ${source} UNITY_GROUP)
    if(chosen)
      set(folder ${chosen})
    elseif(source MATCHES "^([a-z_]+)/")
      set(folder ${CMAKE_MATCH_1})
    endif()
    list(APPEND folders ${folder})
    list(APPEND sources_${folder} ${source})
  endforeach()
  list(REMOVE_DUPLICATES folders)
  foreach(folder ${folders})
    quorate_group_folder(${target} ${folder} ${sources_${folder}})
  endforeach()
endfunction()
