quorate_module(raft
  HEADERS entry_cache.h read_queue.h replica.h transport.h internal/delivery_window.h
          internal/election_timer.h internal/hand_over.h internal/leadership.h internal/log_view.h internal/membership.h
          internal/persist_queue.h internal/unsafe_options.h
  SOURCES entry_cache.cc read_queue.cc replica.cc replica_compaction.cc replica_loop.cc
          replica_roles.cc replica_time.cc internal/delivery_window.cc internal/election_timer.cc
          internal/hand_over.cc internal/leadership.cc
          internal/log_view.cc internal/membership.cc
  INJECTED_BUGS injected_bugs.cc
  TESTS delivery_test.cc entry_cache_test.cc read_queue_test.cc replica_fuzz_test.cc replica_test.cc script_test.cc
        slow_group_test.cc internal/delivery_window_test.cc internal/hand_over_test.cc internal/leadership_test.cc
        internal/log_view_test.cc internal/membership_test.cc
  TEST_DEPS raft_testing
  DEPS base env consensus log)

quorate_testing(raft
  HEADERS testing/cluster.h testing/fuzz.h testing/memory_network.h
          testing/recording_machine.h testing/script.h
  SOURCES testing/cluster.cc testing/fuzz.cc testing/memory_network.cc
          testing/recording_machine.cc testing/script.cc
  DEPS env_testing kv_testing log_testing)
