find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(pugixml REQUIRED)

quorate_module(archive COLD
  HEADERS
    format/archive_files.h
    format/awaited.h
    format/contents.h
    format/dating.h
    format/inventory.h
    format/lfs_copies.h
    format/manifest_times.h
    format/partition_keys.h
    format/removals.h
    format/repository_files.h
    format/roster.h
    format/segment.h
    format/segment_chain.h
    format/server_records.h
    format/state_digest.h
    format/timelines.h
    format/trial_index.h
    format/trial_records.h
    format/words.h
    restore/check_files.h
    restore/lfs_restore.h
    restore/rehearser.h
    restore/replay.h
    restore/restore.h
    restore/server_restore.h
    restore/trial.h
    storage/bucket.h
    storage/bucket_credentials.h
    storage/bucket_requests.h
    storage/cipher.h
    storage/folder.h
    storage/storage.h
    write/archiver.h
    write/clock_steps.h
    write/contest.h
    write/expiry.h
    write/expiry_job.h
    write/expiry_proof.h
    write/identity.h
    write/lfs_expiry.h
    write/lfs_writer.h
    write/listed_partitions.h
    write/manifest_keys.h
    write/pack_plan.h
    write/positions.h
    write/renew.h
    write/repository_writer.h
    write/server_writer.h
    write/archived_state.h
    write/tenure.h
  SOURCES
    format/archive_files.cc
    format/awaited.cc
    format/contents.cc
    format/dating.cc
    format/inventory.cc
    format/lfs_copies.cc
    format/manifest_times.cc
    format/partition_keys.cc
    format/removals.cc
    format/repository_files.cc
    format/roster.cc
    format/segment.cc
    format/segment_chain.cc
    format/server_records.cc
    format/state_digest.cc
    format/timelines.cc
    format/trial_index.cc
    format/trial_records.cc
    format/words.cc
    restore/check_files.cc
    restore/lfs_restore.cc
    restore/rehearser.cc
    restore/replay.cc
    restore/restore.cc
    restore/server_restore.cc
    restore/trial.cc
    storage/bucket.cc
    storage/bucket_credentials.cc
    storage/bucket_requests.cc
    storage/cipher.cc
    storage/folder.cc
    write/archiver.cc
    write/archiver_work.cc
    write/clock_steps.cc
    write/contest.cc
    write/expiry.cc
    write/expiry_job.cc
    write/expiry_proof.cc
    write/identity.cc
    write/lfs_expiry.cc
    write/lfs_writer.cc
    write/listed_partitions.cc
    write/manifest_keys.cc
    write/pack_plan.cc
    write/positions.cc
    write/renew.cc
    write/repository_writer.cc
    write/server_writer.cc
    write/archived_state.cc
    write/tenure.cc
  TESTS
    format/archive_files_test.cc
    format/contents_test.cc
    format/dating_test.cc
    format/lfs_copies_test.cc
    format/manifest_times_prop_test.cc
    format/manifest_times_test.cc
    format/removals_test.cc
    format/segment_chain_test.cc
    format/segment_test.cc
    format/server_records_test.cc
    format/timelines_test.cc
    restore/rehearser_test.cc
    restore/restore_test.cc
    storage/bucket_test.cc
    storage/cipher_test.cc
    storage/folder_test.cc
    write/archiver_test.cc
    write/clock_steps_test.cc
    write/expiry_test.cc
    write/repository_writer_test.cc
    write/server_writer_test.cc
    write/tenure_test.cc
  TEST_DEPS env_testing git_testing
  DEPS base env http_client git objects txn access cluster
  PRIVATE_EXTERNAL fmt::fmt nlohmann_json::nlohmann_json OpenSSL::Crypto pugixml::pugixml)

quorate_fuzzer(archive format/archive_files_fuzz.cc CORPUS archive_files
  ONLY format/archive_files.cc storage/cipher.cc format/segment.cc format/segment_chain.cc format/manifest_times.cc format/server_records.cc format/words.cc ../git/object/object_id.cc
  LINK OpenSSL::Crypto)
