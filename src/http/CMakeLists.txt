find_package(Boost 1.81 REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

# The page for browsers becomes part of the program.
set(page ${CMAKE_CURRENT_SOURCE_DIR}/page)
set(page_header ${CMAKE_CURRENT_BINARY_DIR}/made/http/internal/page_files.h)
add_custom_command(OUTPUT ${page_header}
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=${page_header} -DNAMESPACE=quorate::http
          "-DFILES=kPageHtml=${page}/index.html;kPageCss=${page}/page.css;kPageJs=${page}/page.js"
          -P ${PROJECT_SOURCE_DIR}/cmake/QuorateEmbed.cmake
  DEPENDS ${page}/index.html ${page}/page.css ${page}/page.js ${PROJECT_SOURCE_DIR}/cmake/QuorateEmbed.cmake
  VERBATIM)

quorate_module(http
  HEADERS
    error_map.h
    http_path.h
    internal/access_api.h
    internal/authenticate.h
    internal/authorize.h
    internal/await.h
    internal/body_framing.h
    internal/change_access.h
    internal/channel.h
    internal/child_gate.h
    internal/cluster_api.h
    internal/config_api.h
    internal/configure.h
    internal/connection.h
    internal/consumers_api.h
    internal/default_branch.h
    internal/dispatch.h
    internal/exchange.h
    internal/fetch_guard.h
    internal/fetch_session.h
    internal/first_push.h
    internal/fork.h
    internal/forward.h
    internal/forwarded_caller.h
    internal/frontend.h
    internal/git_channel.h
    internal/git_routes.h
    internal/health.h
    internal/held_commit.h
    internal/history_api.h
    internal/http_metrics.h
    internal/identity.h
    internal/in_process_fetch.h
    internal/inflate.h
    internal/job.h
    internal/json_answers.h
    internal/json_request.h
    internal/message_head.h
    internal/pack_cache.h
    internal/pack_intake.h
    internal/pack_spool.h
    internal/page.h
    internal/push.h
    internal/push_answer.h
    internal/push_judge.h
    internal/push_policy.h
    internal/push_session.h
    internal/pusher.h
    internal/read_repository.h
    internal/receive_pack.h
    internal/ref_answers.h
    internal/relay.h
    internal/repositories_api.h
    internal/repository_commands.h
    internal/repository_settings.h
    internal/request.h
    internal/request_body.h
    internal/request_context.h
    internal/response_writer.h
    internal/restoration.h
    internal/route_match.h
    internal/routes.h
    internal/script_api.h
    internal/service_child.h
    internal/service_metrics.h
    internal/services.h
    internal/shared_fetch.h
    internal/spool_disk.h
    internal/storage_api.h
    internal/text_answers.h
    internal/transact.h
    internal/transaction_name.h
    internal/transport.h
    internal/upload_pack.h
    internal/upload_pack_process.h
    internal/uri.h
    internal/webhook_api.h
    internal/webhook_commands.h
    layer.h
    ref_cache.h
    server.h
    view_cache.h
  SOURCES
    error_map.cc
    http_path.cc
    internal/access_api.cc
    internal/authenticate.cc
    internal/authorize.cc
    internal/body_framing.cc
    internal/change_access.cc
    internal/channel.cc
    internal/child_gate.cc
    internal/cluster_api.cc
    internal/config_api.cc
    internal/configure.cc
    internal/connection.cc
    internal/consumers_api.cc
    internal/default_branch.cc
    internal/dispatch.cc
    internal/exchange.cc
    internal/fetch_guard.cc
    internal/fetch_session.cc
    internal/first_push.cc
    internal/fork.cc
    internal/forward.cc
    internal/forwarded_caller.cc
    internal/git_channel.cc
    internal/git_routes.cc
    internal/health.cc
    internal/history_api.cc
    internal/http_metrics.cc
    internal/identity.cc
    internal/in_process_fetch.cc
    internal/inflate.cc
    internal/job.cc
    internal/json_answers.cc
    internal/json_request.cc
    internal/message_head.cc
    internal/pack_cache.cc
    internal/pack_intake.cc
    internal/pack_spool.cc
    internal/page.cc
    internal/push.cc
    internal/push_answer.cc
    internal/push_judge.cc
    internal/push_policy.cc
    internal/push_session.cc
    internal/pusher.cc
    internal/read_repository.cc
    internal/receive_pack.cc
    internal/ref_answers.cc
    internal/relay.cc
    internal/repositories_api.cc
    internal/repository_commands.cc
    internal/repository_settings.cc
    internal/request.cc
    internal/request_body.cc
    internal/response_writer.cc
    internal/restoration.cc
    internal/route_match.cc
    internal/routes.cc
    internal/script_api.cc
    internal/service_child.cc
    internal/service_metrics.cc
    internal/services.cc
    internal/shared_fetch.cc
    internal/spool_disk.cc
    internal/storage_api.cc
    internal/text_answers.cc
    internal/transact.cc
    internal/transaction_name.cc
    internal/upload_pack.cc
    internal/upload_pack_process.cc
    internal/uri.cc
    internal/webhook_api.cc
    internal/webhook_commands.cc
    layer.cc
    ref_cache.cc
    server.cc
    view_cache.cc
  TESTS
    access_test.cc
    consumers_test.cc
    error_map_test.cc
    fetch_failure_test.cc
    http_path_test.cc
    internal/body_framing_test.cc
    internal/child_gate_test.cc
    internal/default_branch_test.cc
    internal/first_push_test.cc
    internal/in_process_fetch_test.cc
    internal/push_policy_test.cc
    internal/push_test.cc
    internal/relay_test.cc
    internal/shared_fetch_test.cc
    internal/tls_test.cc
    internal/transaction_name_test.cc
    internal/transport_test.cc
    internal/uri_test.cc
    large_push_test.cc
    page_test.cc
    push_failure_test.cc
    ref_cache_test.cc
    repeated_push_test.cc
    server_test.cc
    stop_test.cc
    storage_test.cc
    view_cache_test.cc
  TEST_DEPS env_testing git_testing objects_testing http_testing
  DEPS base env peer net git objects txn access oidc cluster hooks archive
  PRIVATE_EXTERNAL ZLIB::ZLIB fmt::fmt Boost::headers OpenSSL::SSL nlohmann_json::nlohmann_json
  PRECOMPILE [["http/internal/message_head.h"]] <nlohmann/json.hpp>)

target_sources(quorate_http PRIVATE ${page_header})
add_custom_target(quorate_page DEPENDS ${page_header})
add_dependencies(quorate_generated quorate_page)
target_include_directories(quorate_http PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/made)
set_source_files_properties(internal/services.cc PROPERTIES
  COMPILE_DEFINITIONS QUORATE_VERSION="${PROJECT_VERSION}")

quorate_testing(http
  HEADERS testing/raw_client.h testing/server_world.h
  SOURCES testing/raw_client.cc
  DEPS env_testing)
if(BUILD_TESTING)
  find_package(GTest REQUIRED)
  target_link_libraries(quorate_http_testing PUBLIC GTest::gtest PRIVATE ZLIB::ZLIB)
endif()
quorate_fuzzer(http http_path_fuzz.cc CORPUS http_path)
quorate_fuzzer(http internal/body_framing_fuzz.cc CORPUS body_framing
  ONLY internal/body_framing.cc internal/inflate.cc LINK ZLIB::ZLIB)
