# Precompiled headers: what most files include from outside of the project. GCC reads them once for each list, not once
# for each file. Every file still includes what it uses: clang builds (tools/lint) do without precompiled headers and
# report what is missing.
#
#   quorate_precompile(<target> [-O1])   the standard library, fmt and Abseil's AnyInvocable. Name the target's level of
#                                        optimization if it has its own: GCC rejects headers of another level
#   quorate_precompile_test(<target>)    the same headers and GoogleTest, for targets that link GTest::gtest
#
# A target with headers of its own to precompile calls target_precompile_headers() instead and adds ${quorate_precompiled}.

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(CMAKE_DISABLE_PRECOMPILE_HEADERS ON)
endif()

set(quorate_precompiled
  <absl/functional/any_invocable.h> <fmt/format.h>
  <algorithm> <array> <atomic> <chrono> <cstddef> <cstdint> <deque> <functional> <map> <memory> <mutex> <optional> <set>
  <span> <string> <string_view> <utility> <variant> <vector>)

# Owners of the precompiled headers: their one source file is empty.
set(empty ${PROJECT_BINARY_DIR}/generated/empty.cc)
file(CONFIGURE OUTPUT ${empty} CONTENT "")

foreach(level "" -O1 -Og)
  add_library(quorate_precompiled${level} OBJECT EXCLUDE_FROM_ALL ${empty})
  target_compile_options(quorate_precompiled${level} PRIVATE ${level})
  target_link_libraries(quorate_precompiled${level} PRIVATE quorate_options fmt::fmt absl::any_invocable)
  target_precompile_headers(quorate_precompiled${level} PRIVATE ${quorate_precompiled})
endforeach()
function(quorate_precompile target)
  if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_precompile_headers(${target} REUSE_FROM quorate_precompiled${ARGN})
  endif()
endfunction()

if(BUILD_TESTING)
  add_library(quorate_precompiled_test OBJECT ${empty})
  target_link_libraries(quorate_precompiled_test PRIVATE quorate_options fmt::fmt absl::any_invocable GTest::gtest GTest::gmock)
  target_precompile_headers(quorate_precompiled_test PRIVATE ${quorate_precompiled} <gmock/gmock.h> <gtest/gtest.h>)
endif()
function(quorate_precompile_test target)
  quorate_precompile(${target} _test)
endfunction()
