# quorate_fuzzer(<module> <file_fuzz.cc> CORPUS <folder under test/corpus> [ONLY <sources>...] [LINK <targets>...])
#
# With QUORATE_FUZZ (clang) the target is a libFuzzer program, which tools/fuzz runs. In every other build it is a test that
# replays the corpus, so that a crash once found stays found.
#
# A fuzzer links its module, and so needs all modules below. With ONLY it has these sources and `base` instead, which saves
# most of an instrumented build. The sources need not be complete: the linker drops the functions that the fuzzer cannot reach.
option(QUORATE_FUZZ "Build the libFuzzer targets (clang)" OFF)
set(quorate_fuzzer_list ${PROJECT_BINARY_DIR}/fuzzers.txt)
if(QUORATE_FUZZ)  # Every module, or the fuzzer sees no coverage.
  target_compile_options(quorate_options INTERFACE -fsanitize=fuzzer-no-link)
  file(WRITE ${quorate_fuzzer_list} "")
elseif(BUILD_TESTING)
  add_library(quorate_replay_main OBJECT ${PROJECT_SOURCE_DIR}/src/base/testing/replay_main.cc)
  target_link_libraries(quorate_replay_main PRIVATE quorate_options)
endif()

function(quorate_fuzzer module source)
  cmake_parse_arguments(F "" "CORPUS" "ONLY;LINK" ${ARGN})
  if(NOT BUILD_TESTING)
    return()
  endif()
  get_filename_component(target ${source} NAME_WE)
  add_executable(${target} ${source})
  if(NOT QUORATE_FUZZ)  # The module is built anyway.
    set(F_ONLY "")
  endif()
  foreach(file ${F_ONLY})
    get_source_file_property(grouped ${file} HEADER_FILE_ONLY)
    if(grouped)  # The mark holds for every target of this folder.
      string(MAKE_C_IDENTIFIER ${file} name)
      quorate_add_group(${target} ${name} ${file})
    else()
      target_sources(${target} PRIVATE ${file})
    endif()
  endforeach()
  if(F_ONLY)
    target_link_libraries(${target} PRIVATE quorate::base ${F_LINK})
    target_compile_options(${target} PRIVATE -ffunction-sections -fdata-sections)
    # The tables of coverage name every function, and must not keep it.
    target_link_options(${target} PRIVATE -Wl,--gc-sections -Wl,-z,start-stop-gc)
  else()
    target_link_libraries(${target} PRIVATE quorate::${module} ${F_LINK})
  endif()
  if(QUORATE_FUZZ)
    target_link_options(${target} PRIVATE -fsanitize=fuzzer)
    file(RELATIVE_PATH program ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}/${target})
    file(APPEND ${quorate_fuzzer_list} "${target} ${program} test/corpus/${F_CORPUS}\n")
  else()
    target_link_libraries(${target} PRIVATE quorate_replay_main)
    quorate_precompile(${target})
    add_test(NAME fuzz.${target} COMMAND ${target} ${PROJECT_SOURCE_DIR}/test/corpus/${F_CORPUS})
    set_tests_properties(fuzz.${target} PROPERTIES LABELS unit TIMEOUT 300)
  endif()
endfunction()
