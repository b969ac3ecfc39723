find_package(CLI11 REQUIRED)
find_package(CURL REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(nlohmann_json REQUIRED)

set(QUORATE_COMMIT_SUFFIX "")
if(QUORATE_COMMIT)
  set(QUORATE_COMMIT_SUFFIX "+${QUORATE_COMMIT}")
endif()
configure_file(version.h.in ${PROJECT_BINARY_DIR}/generated/server/version.h @ONLY)

quorate_module(server
  HEADERS access_command_line.h access_commands.h admin_commands.h answers.h api_client.h cluster_certificates.h cluster_commands.h command_line.h completion.h config.h config_commands.h config_error.h consumer_commands.h credentials.h hook_commands.h inspect.h listen_check.h local_node.h manual.h notify.h oidc_config.h protect_commands.h recover.h restart.h restore_commands.h serve.h serve_command_line.h storage_commands.h webhook_commands.h
  SOURCES access_command_line.cc access_commands.cc admin_commands.cc answers.cc api_client.cc cluster_certificates.cc cluster_commands.cc command_line.cc completion.cc config.cc config_commands.cc consumer_commands.cc credentials.cc hook_commands.cc inspect.cc listen_check.cc local_node.cc manual.cc notify.cc oidc_config.cc protect_commands.cc recover.cc restart.cc restore_commands.cc serve.cc serve_command_line.cc storage_commands.cc webhook_commands.cc
  TESTS cluster_certificates_test.cc cluster_commands_test.cc command_line_test.cc config_test.cc
  DEPS base env peer kv log consensus git objects txn oidc raft cluster hooks archive http
  PRIVATE_EXTERNAL CLI11::CLI11 CURL::libcurl tomlplusplus::tomlplusplus nlohmann_json::nlohmann_json)
target_include_directories(quorate_server PRIVATE ${PROJECT_BINARY_DIR}/generated)

add_executable(quorate main.cc)
target_link_libraries(quorate PRIVATE quorate::server quorate_allocator)
quorate_split_symbols(quorate)
