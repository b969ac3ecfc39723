find_package(absl REQUIRED)
find_package(fmt REQUIRED)
if(BUILD_TESTING)
  # Not through quorate_options, which is for C++ only; not as a system include, to get the warnings.
  add_library(quorate_consensus_abi_c99 OBJECT abi_c99.c)
  add_library(quorate::consensus_abi_c99 ALIAS quorate_consensus_abi_c99)
  set_target_properties(quorate_consensus_abi_c99 PROPERTIES C_STANDARD 99 C_EXTENSIONS OFF)
  target_include_directories(quorate_consensus_abi_c99 PRIVATE ${PROJECT_SOURCE_DIR}/engine/include)
  target_compile_options(quorate_consensus_abi_c99 PRIVATE -Wall -Wextra -Wpedantic -Wconversion $<$<BOOL:${QUORATE_WERROR}>:-Werror>)
endif()

quorate_module(consensus
  HEADERS conf_state.h entry.h message.h raw_node.h storage.h unsafe_options.h internal/wire.h
  SOURCES conf_state.cc message.cc raw_node.cc internal/storage_bridge.cc internal/wire.cc
  TESTS abi_test.cc batch_append_probe_test.cc checkpoint_probe_test.cc conf_state_test.cc
        engine_fuzz_test.cc large_entry_probe_test.cc membership_probe_test.cc message_bytes_test.cc injected_bugs_fuzz_test.cc order_probe_test.cc
        poison_probe_test.cc raw_node_test.cc poll_probe_test.cc read_probe_test.cc
  TEST_DEPS consensus_testing consensus_abi_c99 engine
  DEPS base
  EXTERNAL absl::any_invocable
  PRIVATE_EXTERNAL fmt::fmt quorate_engine)

quorate_testing(consensus
  HEADERS testing/checker.h testing/fuzz_world.h testing/message_entries.h testing/model_disk.h
          testing/model_replica.h testing/probe_net.h
  SOURCES testing/checker.cc testing/fuzz_world.cc testing/message_entries.cc testing/model_disk.cc
          testing/model_replica.cc testing/probe_net.cc)
