cmake_minimum_required(VERSION 4.4)
project(quorate VERSION 0.5.0 LANGUAGES CXX C DESCRIPTION "Transactional, replicated Git storage server")

set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # No source uses C++ modules, and the scan would preprocess each one twice.
list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
include(CTest)
include(QuorateRuntime)
include(QuorateTargets)
include(QuorateVersion)

find_package(Threads REQUIRED)
include(QuorateAllocator)
include(QuorateAsio)
include(QuorateEngine)
include(QuorateRocksDb)

add_subdirectory(proto)

foreach(module base env http_client peer net grpc git objects query kv consensus log txn access oidc raft cluster changefeed hooks archive offload exporter service mirror health http gitlab cli server ssh sim)
  if(EXISTS ${PROJECT_SOURCE_DIR}/src/${module}/CMakeLists.txt)
    add_subdirectory(src/${module})
  endif()
endforeach()

# tools/install makes this virtual environment. Only running a test needs it, so configuring does not look for it.
set(test_python ${PROJECT_SOURCE_DIR}/build/python/bin/python3)

add_subdirectory(bench)
if(NOT BUILD_TESTING)
  include(QuorateInstall)
endif()
if(BUILD_TESTING)
  add_subdirectory(test)
  add_subdirectory(test/scenarios/runner)
endif()

add_test(NAME tidy.layers
         COMMAND ${test_python} tools/check_layers.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.flags COMMAND ${test_python} tools/check_flags.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.scenarios
         COMMAND ${test_python} tools/check_scenarios --build ${CMAKE_BINARY_DIR}
         WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.check_scenarios
         COMMAND ${test_python} tools/check_scenarios_test.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.tool COMMAND ${test_python} tools/tidy_test.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(tidy.tool PROPERTIES LABELS tidy SKIP_RETURN_CODE 77)
add_test(NAME tidy.run_tests COMMAND ${test_python} tools/run_tests_test.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.check_chains COMMAND ${test_python} tools/check_chains_test.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.references COMMAND ${test_python} tools/references.py --check --program $<TARGET_FILE:quorate> WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.chart COMMAND ${test_python} tools/chart.py --check WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.manual_tools COMMAND ${test_python} tools/manual_test.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(tidy.references tidy.chart tidy.manual_tools PROPERTIES LABELS tidy)
add_test(NAME tidy.release_check COMMAND ${test_python} tools/release_check_test.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
# What tools/run and the package configure: no target may need what only tests have.
add_test(NAME tidy.without_tests
  COMMAND ${CMAKE_COMMAND} -S ${PROJECT_SOURCE_DIR} -B ${PROJECT_BINARY_DIR}/without_tests -G Ninja
          -DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER} -DBUILD_TESTING=OFF)
set_tests_properties(tidy.layers tidy.flags tidy.scenarios tidy.check_scenarios tidy.run_tests tidy.check_chains tidy.release_check tidy.without_tests PROPERTIES LABELS tidy)
