find_package(absl REQUIRED)
find_package(fmt REQUIRED)
quorate_module(txn
  HEADERS actors.h blocking.h changes.h commit_lfs_files.h conflict.h consumer.h describe_entry.h entry_packs.h entry_trial.h git_view.h internal/unsafe_options.h key_update.h lfs_history.h lfs_locks.h lfs_records.h life_cycle.h outcome.h pace.h peers.h purge_list.h run_transaction.h snapshot.h stamped_key.h stored_replica.h stored_tail.h transaction.h transaction_manager.h usage.h
    transaction_records.h window_bounds.h
  SOURCES
    run_transaction.cc
    changes.cc
    commit_lfs_files.cc
    conflict.cc
    consumer.cc
    describe_entry.cc
    entry_packs.cc
    entry_trial.cc
    git_view.cc
    internal/apply/applied_position.cc
    internal/apply/applier.cc
    internal/apply/apply_queue.cc
    internal/apply/config_history.cc
    internal/apply/consumer_gauges.cc
    internal/apply/log_tail.cc
    internal/apply/recovery.cc
    internal/apply/shared_status.cc
    internal/commit_answers.cc
    internal/commit_router.cc
    internal/formats/entry_codec.cc
    internal/formats/state_batch.cc
    internal/formats/state_codec.cc
    internal/formats/state_keys.cc
    internal/formats/transaction_codec.cc
    internal/large_work.cc
    internal/older_ids.cc
    internal/proposals.cc
    internal/sequencer.cc
    internal/verification/conflict_window.cc
    internal/verification/prepared_entry.cc
    internal/verification/read_set.cc
    internal/verification/recent_aborts.cc
    internal/verification/unchanged_commits.cc
    internal/verification/unknown_proposals.cc
    internal/verification/verifier.cc
    internal/verification/window_keys.cc
    internal/window_queue.cc
    lfs_history.cc
    lfs_locks.cc
    lfs_records.cc
    life_cycle.cc
    outcome.cc
    pace.cc
    purge_list.cc
    snapshot.cc
    stamped_key.cc
    stored_replica.cc
    stored_tail.cc
    transaction.cc
    transaction_manager.cc
    transaction_manager_forwarding.cc
    transaction_manager_reads.cc
    transaction_manager_housekeeping.cc
    transaction_reads.cc
    usage.cc
  INJECTED_BUGS internal/injected_bugs.cc
  TESTS
    entry_time_test.cc
    stored_replica_test.cc
    entry_packs_test.cc
    internal/apply/applied_position_test.cc
    internal/apply/applier_test.cc
    internal/apply/log_tail_test.cc
    internal/apply/shared_status_test.cc
    internal/commit_router_test.cc
    internal/formats/entry_codec_test.cc
    internal/formats/state_codec_test.cc
    internal/formats/transaction_bytes_test.cc
    internal/formats/transaction_codec_test.cc
    internal/verification/conflict_window_test.cc
    internal/verification/read_set_test.cc
    internal/verification/recent_aborts_test.cc
    internal/verification/unchanged_commits_test.cc
    internal/verification/unknown_proposals_test.cc
    internal/verification/window_determinism_test.cc
    pace_test.cc
    large_transactions_test.cc
    push_options_test.cc
    run_transaction_test.cc
    snapshot_test.cc
    testing/audit_test.cc
    testing/script_test.cc
    transaction_manager_stop_test.cc
    transaction_manager_test.cc
    transaction_manager_threads_test.cc
    transaction_outcome_test.cc
    transaction_reads_test.cc
    usage_test.cc
  TEST_DEPS txn_testing
  DEPS base env git objects kv log
  PRIVATE_EXTERNAL absl::btree absl::flat_hash_set fmt::fmt quorate::proto)

quorate_testing(txn
  HEADERS testing/audit.h testing/await_commit.h testing/log_mode.h testing/node.h testing/pack_journal.h testing/peek.h
          testing/scenario.h testing/script.h testing/script_words.h testing/scripted_log.h testing/stage.h
          testing/test_ids.h testing/threaded_partition.h
    testing/world.h
  SOURCES testing/audit.cc testing/log_mode.cc testing/node.cc testing/pack_journal.cc
          testing/peek.cc testing/scenario.cc testing/scenario_staging.cc testing/scenario_telling.cc
          testing/script.cc testing/script_words.cc testing/scripted_log.cc
          testing/world.cc
  DEPS env_testing objects_testing kv_testing log_testing)

quorate_fuzzer(txn internal/formats/entry_codec_fuzz.cc CORPUS log_entry)
