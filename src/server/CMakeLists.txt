find_package(absl REQUIRED)
find_package(CURL REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(nlohmann_json REQUIRED)

set(QUORATE_COMMIT_SUFFIX "")
if(QUORATE_COMMIT)
  set(QUORATE_COMMIT_SUFFIX "+${QUORATE_COMMIT}")
endif()
configure_file(process/version.h.in ${PROJECT_BINARY_DIR}/generated/server/process/version.h @ONLY)

# CLI11 takes long to compile, so the files that include it compile together.
set_source_files_properties(command_line.cc commands/data_command_line.cc serve/serve_command_line.cc PROPERTIES UNITY_GROUP options)

quorate_module(server COLD
  HEADERS
    command_line.h
    commands/archive_arguments.h
    commands/backup_commands.h
    commands/cluster_bootstrap.h
    commands/cluster_certificates.h
    commands/data_command_line.h
    commands/export_command.h
    commands/export_printer.h
    commands/inspect.h
    commands/offline_bucket.h
    commands/recover.h
    commands/recovery_text.h
    commands/repair.h
    commands/restore_commands.h
    config/config.h
    config/config_error.h
    config/gitlab_options.h
    config/join_addresses.h
    config/lfs_options.h
    config/memory_plan.h
    config/oidc_config.h
    config/secret_file.h
    config/sign_in_options.h
    data/local_node.h
    data/private_directory.h
    data/restore_mark.h
    data/stopped_node.h
    data/restore_test_process.h
    data/unsynced_store.h
    data/unused_directory.h
    process/executor.h
    process/file_limit.h
    process/first_process.h
    process/notify.h
    process/restart.h
    process/stop_notice.h
    process/stop_signals.h
    serve/certificate_expiry.h
    serve/first_administrator.h
    serve/joining.h
    serve/listen_check.h
    serve/part_options.h
    serve/scrape_metrics.h
    serve/serve.h
    serve/serve_command_line.h
    serve/server.h
  SOURCES
    command_line.cc
    commands/archive_arguments.cc
    commands/backup_commands.cc
    commands/cluster_bootstrap.cc
    commands/cluster_certificates.cc
    commands/data_command_line.cc
    commands/export_command.cc
    commands/export_printer.cc
    commands/inspect.cc
    commands/offline_bucket.cc
    commands/recover.cc
    commands/recovery_text.cc
    commands/repair.cc
    commands/restore_commands.cc
    config/config.cc
    config/gitlab_options.cc
    config/join_addresses.cc
    config/lfs_options.cc
    config/memory_plan.cc
    config/oidc_config.cc
    config/secret_file.cc
    config/sign_in_options.cc
    data/local_node.cc
    data/private_directory.cc
    data/restore_mark.cc
    data/restore_test_process.cc
    data/unused_directory.cc
    process/executor.cc
    process/file_limit.cc
    process/first_process.cc
    process/notify.cc
    process/restart.cc
    process/stop_signals.cc
    serve/certificate_expiry.cc
    serve/first_administrator.cc
    serve/joining.cc
    serve/listen_check.cc
    serve/part_options.cc
    serve/scrape_metrics.cc
    serve/serve.cc
    serve/serve_command_line.cc
    serve/server.cc
  TESTS
    command_line_test.cc
    commands/cluster_certificates_test.cc
    config/config_test.cc
    config/join_addresses_test.cc
    config/memory_plan_test.cc
    process/executor_test.cc
    serve/certificate_expiry_test.cc
    serve/server_test.cc
  TEST_DEPS env_testing
  # cli comes last: the linker keeps the first copy of a template, and those of cli are not optimized.
  DEPS base env http_client peer net kv log consensus git objects txn oidc raft cluster hooks archive offload exporter service mirror health http gitlab cli
  PRIVATE_EXTERNAL absl::strings CURL::libcurl tomlplusplus::tomlplusplus nlohmann_json::nlohmann_json)
target_include_directories(quorate_server PRIVATE ${PROJECT_BINARY_DIR}/generated)

add_executable(quorate main.cc)
target_link_libraries(quorate PRIVATE quorate::server quorate_allocator)
quorate_split_symbols(quorate)
