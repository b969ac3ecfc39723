find_package(Boost 1.81 CONFIG REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

# The page for browsers and the description of the API become part of the program.
find_file(QUORATE_HIGHLIGHT_JS highlight.min.js PATHS /usr/share/javascript/highlight.js REQUIRED
  DOC "highlight.js with its languages, from the package libjs-highlight.js")
file(GLOB_RECURSE page_files CONFIGURE_DEPENDS page/*.html page/*.css page/*.js)
set(openapi ${PROJECT_SOURCE_DIR}/docs/openapi.yaml)
set(page_source ${CMAKE_CURRENT_BINARY_DIR}/page_files.cc)
add_custom_command(OUTPUT ${page_source}
  COMMAND ${CMAKE_COMMAND} -DPAGE=${CMAKE_CURRENT_SOURCE_DIR}/page -DHIGHLIGHT_JS=${QUORATE_HIGHLIGHT_JS}
          -DOPENAPI=${openapi} -DOUTPUT=${page_source} -P ${PROJECT_SOURCE_DIR}/cmake/QuorateEmbed.cmake
  DEPENDS ${page_files} ${openapi} ${QUORATE_HIGHLIGHT_JS} ${PROJECT_SOURCE_DIR}/cmake/QuorateEmbed.cmake
  VERBATIM)

quorate_module(http
  HEADERS
    api/access_api.h
    api/browse_api.h
    api/browse_json.h
    api/browser.h
    api/cluster_api.h
    api/config_api.h
    api/consumers_api.h
    api/events_api.h
    api/forced_moves.h
    api/fork_api.h
    api/gitlab_api.h
    api/health.h
    api/history_api.h
    api/import_api.h
    api/job.h
    api/lfs_api.h
    api/lfs_bucket_api.h
    api/merge_preview.h
    api/mirror_api.h
    api/named_entry.h
    api/provider_api.h
    api/purge_api.h
    api/quota_api.h
    api/repositories_api.h
    api/script_api.h
    api/session_api.h
    api/signing_key_api.h
    api/storage_api.h
    api/text_api.h
    api/usage_api.h
    api/webhook_api.h
    api/write_api.h
    api/write_request.h
    common/cookies.h
    common/error_map.h
    common/browser_site.h
    common/client_address.h
    common/forward.h
    common/forwarded_caller.h
    common/frontend.h
    common/http_metrics.h
    common/identity.h
    common/json_answers.h
    common/json_request.h
    common/kept_connections.h
    common/local_client.h
    common/long_poll.h
    common/notice.h
    common/relay.h
    common/request.h
    common/request_id.h
    common/server_url.h
    common/stale_answers.h
    common/text_answers.h
    dispatch.h
    download/download.h
    download/download_headers.h
    download/download_path.h
    download/download_routes.h
    download/url_revision.h
    git/git_channel.h
    git/git_routes.h
    git/http_path.h
    git/new_url.h
    git/push_answer.h
    git/receive_pack.h
    go_import.h
    lfs/batch.h
    lfs/batch_request.h
    lfs/byte_range.h
    lfs/lfs_caller.h
    lfs/lfs_route.h
    lfs/lock_routes.h
    lfs/transfer_routes.h
    page.h
    page_address.h
    page_files.h
    route_match.h
    routes.h
    server.h
    transport/body_framing.h
    transport/connection.h
    transport/exchange.h
    transport/inflate.h
    transport/message_head.h
    transport/proxy_header.h
    transport/request_body.h
    transport/response_writer.h
    transport/transport.h
    transport/uri.h
    transport_options.h
    waiting_server.h
  SOURCES
    api/access_api.cc
    api/browse_api.cc
    api/browse_json.cc
    api/browser.cc
    api/cluster_api.cc
    api/config_api.cc
    api/consumers_api.cc
    api/events_api.cc
    api/forced_moves.cc
    api/fork_api.cc
    api/gitlab_api.cc
    api/health.cc
    api/history_api.cc
    api/import_api.cc
    api/job.cc
    api/lfs_api.cc
    api/lfs_bucket_api.cc
    api/merge_preview.cc
    api/mirror_api.cc
    api/named_entry.cc
    api/provider_api.cc
    api/purge_api.cc
    api/quota_api.cc
    api/repositories_api.cc
    api/script_api.cc
    api/session_api.cc
    api/signing_key_api.cc
    api/storage_api.cc
    api/text_api.cc
    api/usage_api.cc
    api/webhook_api.cc
    api/write_api.cc
    api/write_request.cc
    common/cookies.cc
    common/error_map.cc
    common/browser_site.cc
    common/client_address.cc
    common/forward.cc
    common/forwarded_caller.cc
    common/http_metrics.cc
    common/identity.cc
    common/json_answers.cc
    common/json_request.cc
    common/kept_connections.cc
    common/local_client.cc
    common/long_poll.cc
    common/notice.cc
    common/relay.cc
    common/request.cc
    common/request_id.cc
    common/server_url.cc
    common/stale_answers.cc
    common/text_answers.cc
    dispatch.cc
    download/download.cc
    download/download_headers.cc
    download/download_path.cc
    download/download_routes.cc
    download/url_revision.cc
    git/git_channel.cc
    git/git_routes.cc
    git/http_path.cc
    git/new_url.cc
    git/push_answer.cc
    git/receive_pack.cc
    go_import.cc
    lfs/batch.cc
    lfs/batch_request.cc
    lfs/byte_range.cc
    lfs/lfs_caller.cc
    lfs/lfs_route.cc
    lfs/lock_routes.cc
    lfs/transfer_routes.cc
    page.cc
    page_address.cc
    route_match.cc
    routes.cc
    server.cc
    transport/body_framing.cc
    transport/connection.cc
    transport/exchange.cc
    transport/inflate.cc
    transport/message_head.cc
    transport/proxy_header.cc
    transport/request_body.cc
    transport/response_writer.cc
    transport/uri.cc
    transport_options.cc
    waiting_server.cc
  TESTS
    access_test.cc
    api/history_test.cc
    api/long_lists_test.cc
    common/error_map_test.cc
    common/client_address_test.cc
    common/json_request_test.cc
    common/relay_test.cc
    common/server_url_test.cc
    consumers_test.cc
    download/download_headers_test.cc
    download/download_path_test.cc
    fetch_failure_test.cc
    first_push_test.cc
    git/http_path_test.cc
    in_process_fetch_test.cc
    large_push_test.cc
    lfs/byte_range_test.cc
    lfs/lfs_files_test.cc
    page_test.cc
    push_failure_test.cc
    repeated_push_test.cc
    route_match_test.cc
    routes_test.cc
    server_test.cc
    shared_fetch_test.cc
    staged_push_test.cc
    stop_test.cc
    storage_test.cc
    transport/body_framing_test.cc
    transport/proxy_header_test.cc
    transport/tls_test.cc
    transport/transport_test.cc
    transport/uri_test.cc
  TEST_DEPS env_testing git_testing objects_testing http_testing
  DEPS base env http_client peer net git objects query txn access oidc cluster hooks archive offload service mirror health
  PRIVATE_EXTERNAL absl::strings ZLIB::ZLIB fmt::fmt quorate::asio OpenSSL::SSL nlohmann_json::nlohmann_json
  PRECOMPILE [["http/transport/message_head.h"]] <nlohmann/json.hpp>)

target_sources(quorate_http PRIVATE ${page_source})
set_source_files_properties(${page_source} PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS -Wno-overlength-strings)

quorate_testing(http
  HEADERS testing/access_world.h testing/raw_client.h testing/server_world.h
  SOURCES testing/raw_client.cc
  DEPS env_testing)
if(BUILD_TESTING)
  find_package(GTest REQUIRED)
  target_link_libraries(quorate_http_testing PUBLIC GTest::gtest PRIVATE ZLIB::ZLIB)
endif()
quorate_fuzzer(http git/http_path_fuzz.cc CORPUS http_path)
quorate_fuzzer(http transport/body_framing_fuzz.cc CORPUS body_framing
  ONLY transport/body_framing.cc transport/inflate.cc LINK ZLIB::ZLIB)
quorate_fuzzer(http transport/proxy_header_fuzz.cc CORPUS proxy_header ONLY transport/proxy_header.cc)
