find_package(fmt REQUIRED)
quorate_module(access
  HEADERS access_changes.h access_table.h expiry.h mirrors.h names.h own_rights.h people.h prefix_rules.h records.h renaming.h ssh_keys.h tokens.h
  SOURCES access_changes.cc access_table.cc access_table_credentials.cc access_table_rights.cc mirrors.cc names.cc own_rights.cc people.cc prefix_rules.cc records.cc renaming.cc ssh_keys.cc tokens.cc
  TESTS access_table_test.cc names_test.cc ssh_keys_test.cc tokens_test.cc
  TEST_DEPS env_testing txn_testing
  DEPS base env git txn
  PRIVATE_EXTERNAL fmt::fmt quorate::proto)
