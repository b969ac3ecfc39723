# The transaction suite: every script of test/scenarios, and random clients, in every mode of the log
# (log_modes.cc).
include(GoogleTest)
add_executable(scenarios_test conflict_matrix_test.cc consumer_positions_test.cc consumers_test.cc
  crash_at_io_test.cc log_modes.cc random_clients_test.cc scenarios_test.cc)
target_compile_definitions(scenarios_test PRIVATE QUORATE_SCENARIOS="test/scenarios"
  QUORATE_CONFLICTS_DOCUMENT="docs/internals/conflicts.md")
target_link_libraries(scenarios_test PRIVATE quorate::sim GTest::gtest)
quorate_precompile_test(scenarios_test)
quorate_unity(scenarios_test)
gtest_discover_tests(scenarios_test TEST_PREFIX txn. WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
                     PROPERTIES LABELS unit TIMEOUT 300 DISCOVERY_TIMEOUT 120)
