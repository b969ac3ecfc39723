# Tests only; nothing of it is in the product.
if(NOT BUILD_TESTING)
  return()
endif()
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
quorate_module(sim
  HEADERS client.h follower.h group.h group_stage.h judge.h model.h nemesis.h observed_log.h
          oracle.h pack_transfer.h planted_bugs.h read_arguments.h refusals.h register_check.h replica_check.h replica_mode.h seed_runner.h
          serial_graph.h simulation.h spec.h trace.h
  SOURCES client.cc follower.cc group.cc group_stage.cc judge.cc model.cc nemesis.cc
          observed_log.cc oracle.cc oracle_log.cc pack_transfer.cc planted_bugs.cc refusals.cc register_check.cc replica_check.cc
          replica_mode.cc seed_runner.cc serial_graph.cc simulation.cc spec.cc spec_maker.cc
          spec_stage.cc trace.cc
  TESTS group_stage_test.cc group_test.cc pack_transfer_test.cc planted_bugs_test.cc register_check_test.cc simulation_test.cc
  DEPS base env git objects kv consensus log txn raft consensus_testing env_testing objects_testing kv_testing
       log_testing raft_testing txn_testing
  EXTERNAL fmt::fmt)

add_executable(sim_seeds sim_main.cc)  # tools/sim
target_link_libraries(sim_seeds PRIVATE quorate::sim)
if(QUORATE_SANITIZE)
  set(seeds 400)
else()
  set(seeds 2000)
endif()
add_test(NAME sim.seeds COMMAND sim_seeds --seeds ${seeds})
set_tests_properties(sim.seeds PROPERTIES LABELS sim PROCESSORS 2 TIMEOUT 1200)

# Whole clusters, on real files. synced_files.cc and turns_libc.cc replace functions of the whole program.
if(QUORATE_SANITIZE)
  set(threads free_threads.cc)
  set(stories 24)  # Their time is real.
else()
  set(threads turns_libc.cc)
  set(stories 300)
endif()
add_executable(story_seeds story_main.cc baton.cc cluster_story.cc lock_check.cc register_check.cc seed_runner.cc story_bugs.cc story_checks.cc story_client.cc story_client_lfs.cc story_disk.cc
                           story_events.cc story_log.cc story_losses.cc story_machines.cc story_members.cc story_node.cc story_overlaps.cc story_place.cc
                           story_rare_faults.cc story_archive.cc story_followers.cc story_receiver.cc story_restore.cc synced_files.cc turns.cc ${threads})
set_target_properties(story_seeds PROPERTIES ENABLE_EXPORTS ON)  # Shared libraries call its functions, too.
target_link_libraries(story_seeds PRIVATE quorate::archive quorate::cluster quorate::hooks nlohmann_json::nlohmann_json quorate::env_testing quorate::git_testing quorate::kv_testing quorate::peer_testing)
quorate_precompile(story_seeds)
quorate_unity(story_seeds)
if(QUORATE_CHECK_ONLY)  # tools/lint reads the file for sanitizers, too.
  add_library(story_free_threads OBJECT free_threads.cc)
  target_link_libraries(story_free_threads PRIVATE quorate::cluster)
endif()
add_test(NAME story.quick COMMAND story_seeds --seeds 1..${stories} --jobs 2)
set_tests_properties(story.quick PROPERTIES LABELS sim PROCESSORS 2 TIMEOUT 1800)
if(NOT QUORATE_SANITIZE)
  add_test(NAME story.twice COMMAND story_seeds --seeds 16..25 --twice)
  set_tests_properties(story.twice PROPERTIES LABELS slow TIMEOUT 1200)
endif()
add_test(NAME story.two_histories COMMAND story_seeds --seeds 1..300 --often two-histories --jobs 2)
set_tests_properties(story.two_histories PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
add_test(NAME story.seeds COMMAND story_seeds --seeds 301..5000 --jobs 2)
set_tests_properties(story.seeds PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 28800)
add_test(NAME story.bugs COMMAND story_seeds --bugs --jobs 2)
set_tests_properties(story.bugs PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
