# One shape for every module, in src/<name>/CMakeLists.txt:
#   quorate_module(<name> HEADERS ... SOURCES ... TESTS ... TEST_DEPS <targets> DEPS <modules>
#                  EXTERNAL <targets in our headers> PRIVATE_EXTERNAL <targets in .cc files only>
#                  COLD if it mostly waits for other modules or programs, so that -O1 is enough
#                  UNOPTIMIZED if even that would only cost build time, so that it gets -Og
#                  SIMULATED_TESTS if its tests run on simulated time, which excludes sockets
#                  INJECTED_BUGS <sources for tests that inject bugs; not in a build without tests>
#                  PRECOMPILE <headers that most of its .cc files include and other modules do not>)
#   quorate_testing(<name> HEADERS ... SOURCES ... DEPS <targets>)   fakes for other modules' tests
#   quorate_fuzzer(<module> <file_fuzz.cc> CORPUS <folder under test/corpus>)   see QuorateFuzzer.cmake
# Files are listed by hand. TESTS become the binary <name>_test, labelled "unit". Building
# all_verify_interface_header_sets compiles every header on its own.

# Off, because a newer compiler's warnings must not stop a user. CI and the presets of tools/lint switch it on.
option(QUORATE_WERROR "Treat warnings as errors" OFF)
set(QUORATE_SANITIZE "" CACHE STRING "Value for -fsanitize=, e.g. address,undefined")

if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Quorate needs GCC 16 or later, and ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
                      "See docs/start/install.md")
elseif(CMAKE_CXX_COMPILER_ID MATCHES Clang)
  # Clang would take the standard library of the system's GCC, which may be too old.
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:--gcc-install-dir=${gcc_folder}>)
  add_link_options(--gcc-install-dir=${gcc_folder})
endif()

include(QuorateCheckOnly)
find_program(CCACHE ccache)
if(CCACHE AND NOT QUORATE_CHECK_ONLY)
  # With this launcher and the prefix map below, all clones share one cache.
  set(cached ${CMAKE_CURRENT_LIST_DIR}/cached_compiler.sh ${PROJECT_SOURCE_DIR} ${CCACHE})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${cached})
  set(CMAKE_C_COMPILER_LAUNCHER ${cached})
endif()
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)

# Functions and lines are enough for a backtrace, a profile and a sanitizer. Describing every variable and type as well
# takes a fifth of the time to compile and doubles what is linked.
option(QUORATE_FULL_DEBUG_INFO "Debug information for a debugger: variables and types, too" OFF)

add_library(quorate_options INTERFACE)
target_compile_features(quorate_options INTERFACE cxx_std_23)
target_include_directories(quorate_options INTERFACE ${PROJECT_SOURCE_DIR}/src)
target_compile_options(quorate_options INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -fno-omit-frame-pointer
  $<$<BOOL:${QUORATE_WERROR}>:-Werror>
  $<$<NOT:$<BOOL:${QUORATE_FULL_DEBUG_INFO}>>:-g1>
  $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>
  # Debian's Abseil includes <ciso646>, which answers with #warning.
  -Wno-cpp
  # GCC reports these wrongly inside the standard library: for std::stop_source, std::optional and std::string.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>
  $<$<AND:$<CXX_COMPILER_ID:GNU>,$<NOT:$<CONFIG:Debug>>>:-Wno-array-bounds>)
include(QuorateJobs)
# src/base/injected_bug.h
target_compile_definitions(quorate_options INTERFACE $<$<NOT:$<BOOL:${BUILD_TESTING}>>:QUORATE_NO_INJECTED_BUGS>)
# The gold linker takes a third of the time for unoptimised programs.
find_program(QUORATE_GOLD ld.gold)
if(QUORATE_GOLD AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  target_link_options(quorate_options INTERFACE $<$<CONFIG:Debug>:-fuse-ld=gold>)
endif()
if(QUORATE_SANITIZE)
  target_compile_options(quorate_options INTERFACE -fsanitize=${QUORATE_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(quorate_options INTERFACE -fsanitize=${QUORATE_SANITIZE})
  if(QUORATE_SANITIZE MATCHES thread)  # The file says why.
    set(hidden ${CMAKE_CURRENT_LIST_DIR}/sanitize_thread.map)
    target_link_options(quorate_options INTERFACE -Wl,--version-script=${hidden})
    set_property(TARGET quorate_options PROPERTY INTERFACE_LINK_DEPENDS ${hidden})
  endif()
endif()

find_package(absl REQUIRED)
find_package(fmt REQUIRED)
if(BUILD_TESTING)
  find_package(GTest REQUIRED)
endif()
include(QuoratePrecompiled)
include(QuorateUnity)
include(QuorateFuzzer)

function(quorate_module name)
  cmake_parse_arguments(M "COLD;UNOPTIMIZED;SIMULATED_TESTS" "" "HEADERS;SOURCES;INJECTED_BUGS;TESTS;TEST_DEPS;DEPS;EXTERNAL;PRIVATE_EXTERNAL;PRECOMPILE" ${ARGN})
  list(TRANSFORM M_DEPS PREPEND quorate::)
  if(BUILD_TESTING)
    list(APPEND M_SOURCES ${M_INJECTED_BUGS})
  endif()
  if(M_SOURCES)
    add_library(quorate_${name} STATIC ${M_SOURCES})
    set(scope PUBLIC)
    target_link_libraries(quorate_${name} PRIVATE ${M_PRIVATE_EXTERNAL})
    set(level "")
    if(NOT CMAKE_BUILD_TYPE STREQUAL Debug AND NOT QUORATE_SANITIZE)
      if(M_UNOPTIMIZED)
        set(level -Og)
      elseif(M_COLD)
        set(level -O1)
      endif()
    endif()
    target_compile_options(quorate_${name} PRIVATE ${level})
    if(M_PRECOMPILE)
      target_precompile_headers(quorate_${name} PRIVATE ${quorate_precompiled} ${M_PRECOMPILE})
    else()
      quorate_precompile(quorate_${name} ${level})
    endif()
    quorate_unity(quorate_${name})
  else()
    add_library(quorate_${name} INTERFACE)
    set(scope INTERFACE)
  endif()
  target_link_libraries(quorate_${name} ${scope} quorate_options Threads::Threads ${M_DEPS} ${M_EXTERNAL})
  target_sources(quorate_${name} ${scope} FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/src
                 FILES ${M_HEADERS})
  set_target_properties(quorate_${name} PROPERTIES VERIFY_INTERFACE_HEADER_SETS ON)
  add_library(quorate::${name} ALIAS quorate_${name})
  if(M_TESTS AND BUILD_TESTING)
    include(GoogleTest)
    list(TRANSFORM M_TEST_DEPS PREPEND quorate::)
    set(main GTest::gtest_main)
    if(M_SIMULATED_TESTS)
      set(main quorate_simulated_main)
    endif()
    set(seconds 300)
    if(M_SIMULATED_TESTS AND QUORATE_SANITIZE)  # Time is real then, and a test may outwait a limit of five minutes.
      set(seconds 600)
    endif()
    add_executable(${name}_test ${M_TESTS})
    target_link_libraries(${name}_test PRIVATE quorate::${name} ${M_TEST_DEPS}
                          GTest::gtest GTest::gmock ${main})
    quorate_precompile_test(${name}_test)
    quorate_unity(${name}_test)
    gtest_discover_tests(${name}_test TEST_PREFIX ${name}. WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
                         PROPERTIES LABELS unit TIMEOUT ${seconds} DISCOVERY_TIMEOUT 120)
  endif()
endfunction()

# quorate::<name>_testing: never linked into the product.
function(quorate_testing name)
  cmake_parse_arguments(M "" "" "HEADERS;SOURCES;DEPS" ${ARGN})
  if(NOT BUILD_TESTING)
    return()
  endif()
  list(TRANSFORM M_DEPS PREPEND quorate::)
  add_library(quorate_${name}_testing STATIC ${M_SOURCES})
  target_link_libraries(quorate_${name}_testing PUBLIC quorate::${name} ${M_DEPS})
  quorate_precompile(quorate_${name}_testing)
  quorate_unity(quorate_${name}_testing)
  target_sources(quorate_${name}_testing PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/src
                 FILES ${M_HEADERS})
  set_target_properties(quorate_${name}_testing PROPERTIES VERIFY_INTERFACE_HEADER_SETS ON)
  add_library(quorate::${name}_testing ALIAS quorate_${name}_testing)
endfunction()

# The symbols of a release go into a file of their own: with them the server has 160 MB. Debuggers and profilers find it.
function(quorate_split_symbols target)
  if(BUILD_TESTING)
    return()
  endif()
  find_program(OBJCOPY objcopy REQUIRED)
  set(program $<TARGET_FILE:${target}>)
  add_custom_command(TARGET ${target} POST_BUILD
    COMMAND ${OBJCOPY} --only-keep-debug ${program} ${program}.debug
    COMMAND ${OBJCOPY} --strip-debug --strip-unneeded --add-gnu-debuglink=${program}.debug ${program}
    VERBATIM)
endfunction()
