find_package(absl REQUIRED)
find_package(fmt REQUIRED)

quorate_module(objects
  HEADERS connectivity.h derived_indexes.h draft_objects.h drop_plan.h fetch_answer.h fetch_source.h fsck.h internal/bounded_objects.h internal/commit_graphs.h internal/find_lfs_pointers.h internal/lfs_part.h internal/negotiation.h internal/new_objects.h internal/pack_stream.h internal/pack_view.h internal/packed_objects.h internal/store_fetch_source.h inventory.h lfs_pointers.h lfs_store.h lru_map.h object_cache.h object_names.h object_store.h pack_installer.h pack_owner.h pack_selection.h
    quarantine_reader.h query_source.h store_copy.h store_folders.h store_source.h stored_object.h upkeep.h
    accepted_pack.h
    internal/ancestry.h
    internal/unsafe_options.h
    internal/commit_walk.h
    internal/connectivity_check.h
    internal/drop_planner.h
    internal/drop_watch.h
    internal/dropped_objects.h
    internal/find_references.h
    internal/flush.h
    internal/fsck.h
    internal/git_child.h
    internal/git_readers.h
    internal/git_step.h
    internal/index_guard.h
    internal/index_pack.h
    internal/install.h
    internal/inventory_keeper.h
    internal/links.h
    internal/loose_objects.h
    internal/merge_plan.h
    internal/name_set.h
    internal/object_head.h
    internal/object_reader.h
    internal/object_sizes.h
    internal/pack_assembler.h
    internal/pack_files.h
    internal/pack_names.h
    internal/origin.h
    internal/quarantined.h
    internal/recent_objects.h
    internal/receiver.h
    internal/repeated_objects.h
    internal/share_packs.h
    internal/side_packs.h
    internal/small_check.h
    internal/store_context.h
    internal/unsynced_packs.h
    internal/upkeep.h
    internal/warning_lines.h
  SOURCES
    derived_indexes.cc
    draft_objects.cc
    fetch_answer.cc
    internal/ancestry.cc
    internal/bounded_objects.cc
    internal/commit_graphs.cc
    internal/commit_walk.cc
    internal/connectivity_check.cc
    internal/drop_planner.cc
    internal/drop_watch.cc
    internal/dropped_objects.cc
    internal/find_lfs_pointers.cc
    internal/find_references.cc
    internal/flush.cc
    internal/fsck.cc
    internal/git_child.cc
    internal/git_readers.cc
    internal/git_step.cc
    internal/index_guard.cc
    internal/index_pack.cc
    internal/install.cc
    internal/inventory_keeper.cc
    internal/links.cc
    internal/loose_objects.cc
    internal/merge_plan.cc
    internal/negotiation.cc
    internal/new_objects.cc
    internal/object_reader.cc
    internal/object_sizes.cc
    internal/origin.cc
    internal/pack_assembler.cc
    internal/pack_files.cc
    internal/pack_names.cc
    internal/pack_stream.cc
    internal/pack_view.cc
    internal/packed_objects.cc
    internal/quarantined.cc
    internal/recent_objects.cc
    internal/receiver.cc
    internal/share_packs.cc
    internal/side_packs.cc
    internal/repeated_objects.cc
    internal/small_check.cc
    internal/store_context.cc
    internal/store_fetch_source.cc
    internal/unsynced_packs.cc
    internal/upkeep.cc
    internal/upkeep_dropped.cc
    inventory.cc
    lfs_receiver.cc
    lfs_store.cc
    lfs_sweep.cc
    object_names.cc
    object_store.cc
    pack_owner.cc
    pack_selection.cc
    quarantine_reader.cc
    store_copy.cc
    store_folders.cc
    store_source.cc
  TESTS
    both_checks_test.cc
    drop_plan_test.cc
    fetch_answer_test.cc
    fetch_like_git_test.cc
    fsck_test.cc
    internal/ancestry_test.cc
    internal/links_test.cc
    internal/merge_plan_test.cc
    internal/object_reader_test.cc
    internal/packed_objects_test.cc
    internal/store_context_test.cc
    lfs_store_test.cc
    lru_map_test.cc
    object_store_check_test.cc
    object_store_crash_test.cc
    object_store_random_test.cc
    object_store_test.cc
    side_packs_test.cc
    store_copy_test.cc
    store_damage_test.cc
    testing/fake_packs_test.cc
    upkeep_test.cc
  TEST_DEPS env_testing objects_testing
  DEPS base env git
  EXTERNAL absl::flat_hash_map absl::flat_hash_set
  PRIVATE_EXTERNAL fmt::fmt)

quorate_testing(objects
  HEADERS testing/fake_packs.h testing/fetch_world.h testing/memory_source.h testing/object_store_fixture.h testing/store_life.h
  SOURCES testing/fake_packs.cc testing/store_life.cc
  DEPS env_testing git_testing)

quorate_fuzzer(objects stored_files_fuzz.cc CORPUS stored_files)
