find_package(absl REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

quorate_module(mirror COLD
  HEADERS
    call_fields.h
    calls.h
    commands.h
    definition.h
    host_rule.h
    leases.h
    lfs_batch.h
    lfs_client.h
    lfs_config.h
    lfs_files.h
    lost_owners.h
    mirrors.h
    missing_files.h
    own_refs.h
    pull.h
    push.h
    push_follower.h
    push_plan.h
    records.h
    remedies.h
    run.h
    runner.h
    schedule.h
    ssh_keys.h
    status.h
    thread_fiber.h
  SOURCES
    calls.cc
    commands.cc
    definition.cc
    host_rule.cc
    leases.cc
    lfs_batch.cc
    lfs_client.cc
    lfs_config.cc
    lfs_files.cc
    lost_owners.cc
    mirrors.cc
    missing_files.cc
    own_refs.cc
    pull.cc
    push.cc
    push_follower.cc
    push_plan.cc
    records.cc
    remedies.cc
    run.cc
    runner.cc
    schedule.cc
    ssh_keys.cc
    status.cc
  TESTS call_fields_test.cc definition_test.cc host_rule_test.cc lfs_batch_test.cc missing_files_test.cc push_plan_test.cc remedies_test.cc schedule_test.cc status_test.cc
  TEST_DEPS env_testing
  DEPS base env http_client net git objects query txn access cluster changefeed hooks service
  PRIVATE_EXTERNAL absl::strings OpenSSL::Crypto fmt::fmt nlohmann_json::nlohmann_json)
