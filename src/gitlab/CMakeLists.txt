find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(re2 REQUIRED re2)

# Gitaly's messages take seconds to read, so they are precompiled.
quorate_module(gitlab
  HEADERS
    backend.h
    dispatch.h
    errors.h
    exchange.h
    handlers/messages.h
    health.h
    internal/gitaly.h
    internal/rpc.h
    lfs_filter.h
    names.h
    options.h
    outbox.h
    quarantines.h
    rails.h
    rails_route.h
    relay.h
    server.h
    storages.h
    token.h
    traffic/git_traffic.h
    traffic/rails_gate.h
  SOURCES
    dispatch.cc
    errors.cc
    exchange.cc
    handlers/blobs.cc
    handlers/commits.cc
    handlers/diffs.cc
    handlers/files.cc
    handlers/history.cc
    handlers/messages.cc
    handlers/patches.cc
    handlers/ref_writes.cc
    handlers/refs.cc
    handlers/repositories.cc
    handlers/server_info.cc
    handlers/tags.cc
    handlers/trees.cc
    health.cc
    internal/rpc.cc
    lfs_filter.cc
    names.cc
    outbox.cc
    quarantines.cc
    rails.cc
    rails_route.cc
    relay.cc
    server.cc
    storages.cc
    token.cc
    traffic/fetches.cc
    traffic/git_traffic.cc
    traffic/pushes.cc
    traffic/rails_gate.cc
  TESTS
    names_test.cc
    token_test.cc
  DEPS base env http_client peer net grpc git objects query txn access cluster changefeed service
  PRIVATE_EXTERNAL absl::strings fmt::fmt nlohmann_json::nlohmann_json OpenSSL::Crypto quorate_gitaly_proto ${re2_LINK_LIBRARIES}
  PRECOMPILE [["net/asio.h"]] [["gitlab/internal/gitaly.h"]] <nlohmann/json.hpp>)
