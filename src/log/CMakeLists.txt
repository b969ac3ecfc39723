find_package(absl REQUIRED)
find_package(fmt REQUIRED)
quorate_module(log
  HEADERS forced_members.h local_log.h log_manager.h log_store.h member_watch.h
  SOURCES
    forced_members.cc
    internal/log_reader.cc
    internal/log_writer.cc
    internal/records.cc
    local_log.cc
    log_store.cc
    member_watch.cc
  TESTS internal/records_test.cc kill_test.cc local_log_test.cc log_store_prop_test.cc log_store_test.cc
  TEST_DEPS log_testing env_testing kv_testing
  DEPS base env kv consensus
  PRIVATE_EXTERNAL absl::flat_hash_map fmt::fmt)

quorate_testing(log
  HEADERS testing/log_world.h testing/process.h
  SOURCES testing/log_world.cc testing/process.cc
  DEPS env_testing kv_testing)

quorate_fuzzer(log log_record_fuzz.cc CORPUS log_record)

if(BUILD_TESTING)
  add_executable(log_kill_writer testing/kill_writer_main.cc)
  target_link_libraries(log_kill_writer PRIVATE quorate::log quorate::env_testing)
  add_dependencies(log_test log_kill_writer)
  # Tests run in the top folder. An absolute path would keep other clones from the compiler's cache.
  file(RELATIVE_PATH writer ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}/log_kill_writer)
  target_compile_definitions(log_test PRIVATE QUORATE_KILL_WRITER="${writer}")
endif()

option(QUORATE_BENCH "Build the micro-benchmarks" OFF)
if(QUORATE_BENCH)
  find_package(benchmark REQUIRED)
  add_executable(log_store_bench log_store_bench.cc)
  target_link_libraries(log_store_bench PRIVATE quorate::log quorate::env_testing
                        quorate::kv_testing quorate_rocksdb benchmark::benchmark)
endif()
