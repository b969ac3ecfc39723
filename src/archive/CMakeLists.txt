find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(pugixml REQUIRED)

quorate_module(archive
  HEADERS archive_files.h archiver.h awaited.h bucket.h bucket_credentials.h bucket_requests.h check_files.h cipher.h contents.h
          contest.h expiry.h expiry_proof.h folder.h identity.h inventory.h lfs_copies.h lfs_expiry.h lfs_restore.h lfs_writer.h
          pack_plan.h positions.h rehearser.h removals.h renew.h replay.h repository_files.h repository_writer.h restore.h roster.h
          segment.h segment_chain.h server_records.h server_restore.h server_writer.h standing.h state_digest.h storage.h tenure.h
          timelines.h trial.h trial_records.h words.h
  SOURCES archive_files.cc archiver.cc archiver_work.cc awaited.cc bucket.cc bucket_credentials.cc bucket_requests.cc check_files.cc
          cipher.cc contents.cc contest.cc expiry.cc expiry_proof.cc folder.cc identity.cc inventory.cc lfs_copies.cc lfs_expiry.cc
          lfs_restore.cc lfs_writer.cc pack_plan.cc positions.cc rehearser.cc removals.cc renew.cc replay.cc repository_files.cc
          repository_writer.cc restore.cc roster.cc segment.cc segment_chain.cc server_records.cc server_restore.cc server_writer.cc
          standing.cc state_digest.cc tenure.cc timelines.cc trial.cc trial_records.cc words.cc
  TESTS archive_files_test.cc archiver_test.cc bucket_test.cc cipher_test.cc contents_test.cc expiry_test.cc folder_test.cc
        lfs_copies_test.cc rehearser_test.cc removals_test.cc restore_test.cc segment_chain_test.cc segment_test.cc
        server_records_test.cc tenure_test.cc timelines_test.cc
  TEST_DEPS env_testing git_testing
  DEPS base env http_client git objects txn access cluster
  PRIVATE_EXTERNAL fmt::fmt nlohmann_json::nlohmann_json OpenSSL::Crypto pugixml::pugixml)

quorate_fuzzer(archive archive_files_fuzz.cc CORPUS archive_files
  ONLY archive_files.cc cipher.cc segment.cc segment_chain.cc server_records.cc words.cc ../git/object/object_id.cc
  LINK OpenSSL::Crypto)
