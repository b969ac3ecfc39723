# Tests only; nothing of it is in the product.
if(NOT BUILD_TESTING)
  return()
endif()
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
quorate_module(sim
  HEADERS
    register_check.h
    runtime/read_arguments.h
    runtime/seed_runner.h
    txn/client.h
    txn/follower.h
    txn/group.h
    txn/group_stage.h
    txn/validate.h
    txn/model.h
    txn/nemesis.h
    txn/observed_log.h
    txn/oracle.h
    txn/pack_transfer.h
    txn/injected_bugs.h
    txn/refusals.h
    txn/replica_check.h
    txn/replica_mode.h
    txn/serial_graph.h
    txn/simulation.h
    txn/spec.h
    txn/trace.h
  SOURCES
    register_check.cc
    runtime/seed_runner.cc
    txn/client.cc
    txn/follower.cc
    txn/group.cc
    txn/group_stage.cc
    txn/validate.cc
    txn/model.cc
    txn/nemesis.cc
    txn/observed_log.cc
    txn/oracle.cc
    txn/oracle_log.cc
    txn/pack_transfer.cc
    txn/injected_bugs.cc
    txn/refusals.cc
    txn/replica_check.cc
    txn/replica_mode.cc
    txn/serial_graph.cc
    txn/simulation.cc
    txn/spec.cc
    txn/spec_maker.cc
    txn/spec_stage.cc
    txn/trace.cc
  TESTS
    register_check_test.cc
    txn/group_stage_test.cc
    txn/group_test.cc
    txn/pack_transfer_test.cc
    txn/injected_bugs_test.cc
    txn/simulation_test.cc
  DEPS base env git objects kv consensus log txn raft consensus_testing env_testing objects_testing kv_testing
       log_testing raft_testing txn_testing
  EXTERNAL fmt::fmt)

add_executable(sim_seeds txn/sim_main.cc)  # tools/sim
target_link_libraries(sim_seeds PRIVATE quorate::sim)
if(QUORATE_SANITIZE)
  set(seeds 400)
else()
  set(seeds 2000)
endif()
add_test(NAME sim.seeds COMMAND sim_seeds --seeds ${seeds})
set_tests_properties(sim.seeds PROPERTIES LABELS "sim;extended" PROCESSORS 2 TIMEOUT 1200)

# Whole clusters, on real files. runtime/synced_files.cc and quorate_scheduler replace functions of the whole program.
set(year cluster/year/checks.cc cluster/year/incidents.cc cluster/year/ledger.cc cluster/year/team.cc cluster/year/year.cc)
set_source_files_properties(${year} PROPERTIES UNITY_GROUP year)
set(capacity cluster/capacity.cc cluster/disk_space.cc)
set_source_files_properties(${capacity} PROPERTIES UNITY_GROUP capacity)
add_executable(cluster_seeds ${year} ${capacity} cluster/children.cc cluster/main.cc cluster/simulate.cc cluster/lock_check.cc register_check.cc runtime/seed_runner.cc cluster/bugs.cc cluster/checks.cc cluster/client.cc cluster/client_lfs.cc cluster/disk.cc
                           cluster/events.cc cluster/lfs_bucket.cc cluster/log.cc cluster/losses.cc cluster/machines.cc cluster/members.cc cluster/node.cc cluster/overlaps.cc cluster/run_state.cc
                           cluster/grey_check.cc cluster/grey_faults.cc cluster/read_replicas.cc cluster/requests.cc cluster/takeovers.cc cluster/volume.cc
                           cluster/rare_faults.cc cluster/archive.cc cluster/followers.cc cluster/receiver.cc cluster/restore.cc cluster/rules.cc runtime/synced_files.cc)
set_target_properties(cluster_seeds PROPERTIES ENABLE_EXPORTS ON)  # Shared libraries call its functions, too.
target_link_libraries(cluster_seeds PRIVATE quorate_scheduler quorate::archive quorate::cluster quorate::hooks quorate::offload quorate::service nlohmann_json::nlohmann_json quorate::env_testing quorate::git_testing quorate::kv_testing quorate::peer_testing)
quorate_precompile(cluster_seeds)
quorate_unity(cluster_seeds)
add_test(NAME cluster_sim.quick COMMAND cluster_seeds --seeds 1..24 --jobs 2)
set_tests_properties(cluster_sim.quick PROPERTIES LABELS sim PROCESSORS 2 TIMEOUT 1800)
if(NOT QUORATE_SANITIZE)  # There, time is real.
  add_test(NAME cluster_sim.more COMMAND cluster_seeds --seeds 25..200 --jobs 2)
  set_tests_properties(cluster_sim.more PROPERTIES LABELS "sim;extended" PROCESSORS 2 TIMEOUT 1800)
  add_test(NAME cluster_sim.grey COMMAND cluster_seeds --grey --seeds 1..64 --jobs 2)
  set_tests_properties(cluster_sim.grey PROPERTIES LABELS "sim;extended" PROCESSORS 2 TIMEOUT 1800)
  add_test(NAME cluster_sim.grey_seeds COMMAND cluster_seeds --grey --seeds 65..2000 --jobs 2)
  set_tests_properties(cluster_sim.grey_seeds PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
  add_test(NAME cluster_sim.read_replicas COMMAND cluster_seeds --read-replicas --seeds 1..24 --jobs 2)
  set_tests_properties(cluster_sim.read_replicas PROPERTIES LABELS "sim;extended" PROCESSORS 2 TIMEOUT 1800)
  add_test(NAME cluster_sim.read_replicas_seeds COMMAND cluster_seeds --read-replicas --seeds 25..300 --jobs 2)
  set_tests_properties(cluster_sim.read_replicas_seeds PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
  add_test(NAME cluster_sim.lfs_bucket COMMAND cluster_seeds --lfs-bucket --seeds 1..16 --jobs 2)
  set_tests_properties(cluster_sim.lfs_bucket PROPERTIES LABELS "sim;extended" PROCESSORS 2 TIMEOUT 1800)
  add_test(NAME cluster_sim.lfs_bucket_seeds COMMAND cluster_seeds --lfs-bucket --seeds 17..200 --jobs 2)
  set_tests_properties(cluster_sim.lfs_bucket_seeds PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
  add_test(NAME cluster_sim.year COMMAND cluster_seeds --year --seeds 1..3 --jobs 2)
  set_tests_properties(cluster_sim.year PROPERTIES LABELS "sim;extended" PROCESSORS 2 TIMEOUT 1800)
  add_test(NAME cluster_sim.years COMMAND cluster_seeds --year --seeds 4..100 --jobs 2)
  set_tests_properties(cluster_sim.years PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
  add_test(NAME cluster_sim.capacity COMMAND cluster_seeds --capacity --seeds 1..17 --jobs 2)
  set_tests_properties(cluster_sim.capacity PROPERTIES LABELS "sim;extended" PROCESSORS 2 TIMEOUT 1800)
  add_test(NAME cluster_sim.capacity_seeds COMMAND cluster_seeds --capacity --seeds 18..300 --jobs 2)
  set_tests_properties(cluster_sim.capacity_seeds PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
  add_test(NAME cluster_sim.prune_race COMMAND cluster_seeds --seeds 1..200 --often prune-race --jobs 2)
  set_tests_properties(cluster_sim.prune_race PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
  add_test(NAME cluster_sim.long_detour COMMAND cluster_seeds --seeds 1..60 --often long-detour --jobs 2)
  set_tests_properties(cluster_sim.long_detour PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
  add_test(NAME cluster_sim.recover_some COMMAND cluster_seeds --seeds 1..60 --often recover-some --jobs 2)
  set_tests_properties(cluster_sim.recover_some PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
  foreach(event undo-takeovers borrow-name)
    string(REPLACE "-" "_" name ${event})
    add_test(NAME cluster_sim.${name} COMMAND cluster_seeds --seeds 1..40 --often ${event} --jobs 2)
    set_tests_properties(cluster_sim.${name} PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
  endforeach()
  add_test(NAME cluster_sim.twice COMMAND cluster_seeds --seeds 16..25 --twice)
  set_tests_properties(cluster_sim.twice PROPERTIES LABELS slow TIMEOUT 1200)
endif()
add_test(NAME cluster_sim.two_histories COMMAND cluster_seeds --seeds 1..300 --often two-histories --jobs 2)
set_tests_properties(cluster_sim.two_histories PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
foreach(last RANGE 400 5000 200)  # Many tests, so that shards can share them.
  math(EXPR first "${last} - 199")
  add_test(NAME cluster_sim.seeds_to_${last} COMMAND cluster_seeds --seeds ${first}..${last} --jobs 2)
  set_tests_properties(cluster_sim.seeds_to_${last} PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
endforeach()
add_test(NAME cluster_sim.bugs COMMAND cluster_seeds --bugs --jobs 2)
set_tests_properties(cluster_sim.bugs PROPERTIES LABELS slow PROCESSORS 2 TIMEOUT 7200)
