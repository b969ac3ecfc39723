find_package(absl REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL REQUIRED)
quorate_module(access
  HEADERS access_changes.h access_table.h events.h expiry.h mirrors.h names.h own_rights.h ownership.h people.h prefix_rules.h records.h ref_limits.h renaming.h reserved_names.h rule_records.h ssh_keys.h ssh_private_key.h ssh_signature.h token_index.h tokens.h way_in.h
  SOURCES access_changes.cc access_table.cc access_table_credentials.cc access_table_rights.cc change_events.cc events.cc mirrors.cc names.cc own_rights.cc ownership.cc people.cc prefix_rules.cc records.cc ref_limits.cc renaming.cc reserved_names.cc rule_records.cc ssh_keys.cc ssh_private_key.cc ssh_signature.cc token_index.cc tokens.cc way_in.cc
  TESTS access_table_test.cc names_test.cc ssh_keys_test.cc tokens_test.cc
  TEST_DEPS env_testing txn_testing
  DEPS base env git txn
  PRIVATE_EXTERNAL absl::strings OpenSSL::Crypto fmt::fmt nlohmann_json::nlohmann_json quorate::proto)
quorate_fuzzer(access ssh_signature_fuzz.cc CORPUS ssh_signature
  ONLY ssh_keys.cc ssh_private_key.cc ssh_signature.cc LINK absl::strings OpenSSL::Crypto fmt::fmt)
