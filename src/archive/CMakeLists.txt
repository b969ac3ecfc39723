find_package(fmt REQUIRED)
find_package(OpenSSL REQUIRED)

quorate_module(archive
  HEADERS archive_files.h archiver.h bucket.h bucket_requests.h cipher.h folder.h pack_plan.h restore.h segment.h
          segment_chain.h server_records.h storage.h
  SOURCES archive_files.cc archiver.cc bucket.cc bucket_requests.cc cipher.cc folder.cc pack_plan.cc restore.cc segment.cc
          segment_chain.cc server_records.cc
  TESTS archive_files_test.cc archiver_test.cc cipher_test.cc folder_test.cc segment_chain_test.cc segment_test.cc server_records_test.cc
  TEST_DEPS env_testing
  DEPS base env http_client git objects txn access cluster changefeed
  PRIVATE_EXTERNAL fmt::fmt OpenSSL::Crypto)

quorate_fuzzer(archive archive_files_fuzz.cc CORPUS archive_files
  ONLY archive_files.cc cipher.cc segment.cc segment_chain.cc server_records.cc ../git/object_id.cc
  LINK OpenSSL::Crypto)
