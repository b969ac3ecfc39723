find_package(absl REQUIRED)
find_package(fmt REQUIRED)
quorate_module(kv
  HEADERS failed_write.h frozen_store.h group_writer.h rocksdb_store.h store.h write_numbers.h
  SOURCES failed_write.cc group_writer.cc internal/eraser.cc internal/insert_hints.cc internal/rocksdb_settings.cc internal/sync_marker.cc internal/wal_check.cc
    internal/wal_format.cc internal/wal_validator.cc internal/wal_switch.cc internal/wal_tear.cc rocksdb_store.cc store.cc
  TESTS group_writer_test.cc internal/insert_hints_test.cc internal/sync_marker_test.cc internal/wal_check_test.cc
    internal/wal_switch_test.cc power_cut_test.cc rocksdb_store_test.cc store_test.cc testing/memory_store_test.cc
  TEST_DEPS kv_testing env_testing
  DEPS base env
  PRIVATE_EXTERNAL quorate_rocksdb absl::dynamic_annotations fmt::fmt)

quorate_testing(kv
  HEADERS testing/memory_store.h testing/persistent_map.h
  SOURCES testing/memory_store.cc testing/persistent_map.cc)
