find_package(fmt REQUIRED)

quorate_module(offload COLD
  HEADERS
    block_cache.h
    block_fetcher.h
    bucket_files.h
    call_fields.h
    calls.h
    census.h
    collector.h
    copy_writer.h
    deletion.h
    holds.h
    jobs.h
    lfs_bucket.h
    mover.h
    options.h
    ownership.h
    parts.h
    place.h
    purge.h
    records.h
    repairs.h
    rivals.h
  SOURCES
    block_cache.cc
    block_fetcher.cc
    bucket_files.cc
    calls.cc
    census.cc
    collector.cc
    copy_writer.cc
    deletion.cc
    jobs.cc
    lfs_bucket.cc
    mover.cc
    ownership.cc
    parts.cc
    purge.cc
    records.cc
    repairs.cc
    rivals.cc
  TESTS block_cache_test.cc bucket_files_test.cc call_fields_test.cc collector_test.cc mover_test.cc
  TEST_DEPS env_testing
  DEPS base env git objects txn cluster archive
  PRIVATE_EXTERNAL fmt::fmt)
