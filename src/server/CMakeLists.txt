find_package(CURL REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(nlohmann_json REQUIRED)

set(QUORATE_COMMIT_SUFFIX "")
if(QUORATE_COMMIT)
  set(QUORATE_COMMIT_SUFFIX "+${QUORATE_COMMIT}")
endif()
configure_file(version.h.in ${PROJECT_BINARY_DIR}/generated/server/version.h @ONLY)

# CLI11 takes long to compile, so the files that include it compile together.
set_source_files_properties(command_line.cc data_command_line.cc serve_command_line.cc PROPERTIES UNITY_GROUP options)

quorate_module(server COLD
  HEADERS
    certificate_expiry.h
    cluster_certificates.h
    command_line.h
    config.h
    memory_plan.h
    config_error.h
    data_command_line.h
    executor.h
    file_limit.h
    first_process.h
    gitlab_options.h
    inspect.h
    join_addresses.h
    joining.h
    listen_check.h
    local_node.h
    notify.h
    oidc_config.h
    part_options.h
    private_directory.h
    recover.h
    recovery_text.h
    repair.h
    restart.h
    restore_commands.h restore_mark.h archive_arguments.h backup_commands.h
    scrape_metrics.h
    secret_file.h
    serve.h
    serve_command_line.h
    server.h
    stop_notice.h
    sign_in_options.h
    stop_signals.h
    stopped_node.h
    trial_process.h
    unused_directory.h
  SOURCES
    certificate_expiry.cc
    cluster_certificates.cc
    command_line.cc
    config.cc
    memory_plan.cc
    data_command_line.cc
    executor.cc
    file_limit.cc
    first_process.cc
    gitlab_options.cc
    inspect.cc
    join_addresses.cc
    joining.cc
    listen_check.cc
    local_node.cc
    notify.cc
    oidc_config.cc
    part_options.cc
    private_directory.cc
    recover.cc
    recovery_text.cc
    repair.cc
    restart.cc
    restore_commands.cc restore_mark.cc archive_arguments.cc backup_commands.cc
    scrape_metrics.cc
    secret_file.cc
    serve.cc
    serve_command_line.cc
    server.cc
    sign_in_options.cc
    stop_signals.cc
    trial_process.cc
    unused_directory.cc
  TESTS
    certificate_expiry_test.cc
    cluster_certificates_test.cc
    command_line_test.cc
    config_test.cc
    executor_test.cc
    memory_plan_test.cc
    join_addresses_test.cc
    server_test.cc
  TEST_DEPS env_testing
  # cli comes last: the linker keeps the first copy of a template, and those of cli are not optimized.
  DEPS base env http_client peer net kv log consensus git objects txn oidc raft cluster hooks archive service mirror http gitlab cli
  PRIVATE_EXTERNAL CURL::libcurl tomlplusplus::tomlplusplus nlohmann_json::nlohmann_json)
target_include_directories(quorate_server PRIVATE ${PROJECT_BINARY_DIR}/generated)

add_executable(quorate main.cc)
target_link_libraries(quorate PRIVATE quorate::server quorate_allocator)
quorate_split_symbols(quorate)
