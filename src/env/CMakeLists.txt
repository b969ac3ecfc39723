find_package(prometheus-cpp REQUIRED)
find_package(spdlog REQUIRED)
find_package(nlohmann_json REQUIRED)

quorate_module(env
  HEADERS
    child.h
    clock.h
    device_error.h
    file_system.h
    in_parallel.h
    logger.h
    metrics.h
    posix/accounts.h
    posix/child.h
    posix/child_limits.h
    posix/clock.h
    posix/file_descriptor.h
    posix/file_system.h
    posix/hard_link.h
    posix/mapped_file.h
    posix/mounts.h
    posix/private_path.h
    posix/prometheus_metrics.h
    posix/random.h
    posix/resources.h
    posix/spdlog_logger.h
    posix/system_error.h
    posix/thread_pool.h
    posix/timers.h
    queue_metrics.h
    random.h
    stage_times.h
    strand.h
    thread.h
    volume.h
    wait.h
    wall_clock.h
  SOURCES
    posix/accounts.cc
    posix/child.cc
    posix/child_limits.cc
    posix/clock.cc
    posix/file_system.cc
    posix/hard_link.cc
    posix/mapped_file.cc
    posix/mounts.cc
    posix/private_path.cc
    posix/prometheus_metrics.cc
    posix/random.cc
    posix/resources.cc
    posix/spdlog_logger.cc
    posix/system_error.cc
    posix/thread.cc
    posix/thread_pool.cc
    posix/timers.cc
    posix/wait.cc
    stage_times.cc
    wall_clock.cc
  TESTS
    posix/child_test.cc
    posix/clock_test.cc
    posix/file_system_test.cc
    posix/mapped_file_test.cc
    posix/mounts_test.cc
    posix/prometheus_metrics_test.cc
    posix/random_test.cc
    posix/resources_test.cc
    posix/spdlog_logger_test.cc
    posix/thread_pool_test.cc
    posix/timers_test.cc
    posix/wait_test.cc
    testing/manual_env_test.cc
    testing/paths_below_test.cc
    testing/power_cut_files_test.cc
    wall_clock_test.cc
  TEST_DEPS env_testing
  DEPS base
  PRIVATE_EXTERNAL prometheus-cpp::core spdlog::spdlog nlohmann_json::nlohmann_json)

quorate_testing(env
  HEADERS testing/fake_metrics.h testing/file_system_wrapper.h testing/full_disk.h testing/gated_strand.h testing/loggers.h testing/manual_env.h testing/paths_below.h
          testing/power_cut_files.h testing/scripted_children.h testing/scripted_http_server.h testing/fake_mounts.h testing/temporary_folder.h
  SOURCES testing/fake_metrics.cc testing/gated_strand.cc testing/loggers.cc testing/manual_env.cc
          testing/power_cut_files.cc)

# quorate_scheduler replaces functions of the C library in the whole program that links it, shared libraries included.
if(BUILD_TESTING)
  add_library(quorate_scheduler STATIC testing/scheduler/baton.cc testing/scheduler/scheduler.cc)
  if(QUORATE_SANITIZE OR QUORATE_CHECK_ONLY)  # tools/lint reads both files.
    target_sources(quorate_scheduler PRIVATE testing/scheduler/free_threads.cc)
  endif()
  if(NOT QUORATE_SANITIZE)
    target_sources(quorate_scheduler PRIVATE testing/scheduler/scheduler_libc.cc)
    target_link_options(quorate_scheduler INTERFACE -rdynamic)
  endif()
  target_link_libraries(quorate_scheduler PUBLIC quorate::base)
  quorate_precompile(quorate_scheduler)

  add_library(quorate_simulated_main STATIC testing/scheduler/test_main.cc)
  target_link_libraries(quorate_simulated_main PUBLIC quorate_scheduler GTest::gtest GTest::gmock)
  quorate_precompile_test(quorate_simulated_main)
endif()
