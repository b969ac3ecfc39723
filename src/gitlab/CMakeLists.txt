find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(re2 REQUIRED re2)

# Gitaly's messages take seconds to read, so they are precompiled.
quorate_module(gitlab COLD
  HEADERS
    backend.h
    checksum.h
    copies/forks.h
    copies/pools.h
    copies/remote_call.h
    copies/remote_source.h
    copies/sources.h
    dispatch.h
    errors.h
    exchange.h
    handlers/messages.h
    health.h
    hooks/custom_hooks.h
    hooks/hook_runs.h
    hooks/hook_tar.h
    housekeeping/fsck_answer.h
    internal/gitaly.h
    internal/rpc.h
    lfs_filter.h
    names.h
    operations/file_stream.h
    operations/operation.h
    options.h
    outbox.h
    quarantines.h
    rails.h
    rails_route.h
    relay.h
    schema.h
    self_check.h
    server.h
    signer.h
    signing/signing_key.h
    storages.h
    target.h
    token.h
    traffic/git_traffic.h
    traffic/rails_gate.h
    housekeeping/replica_checksums.h
    unknown_fields.h
  SOURCES
    checksum.cc
    connection_gate.cc
    copies/forks.cc
    copies/moves.cc
    copies/pools.cc
    copies/remote_call.cc
    copies/remote_source.cc
    copies/sources.cc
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
    hooks/custom_hooks.cc
    hooks/hook_rpcs.cc
    hooks/hook_runs.cc
    hooks/hook_tar.cc
    housekeeping/fsck_answer.cc
    internal/rpc.cc
    lfs_filter.cc
    names.cc
    operations/branches.cc
    operations/commit_writes.cc
    operations/conflicts.cc
    operations/file_stream.cc
    operations/merges.cc
    operations/operation.cc
    operations/replays.cc
    operations/tag_writes.cc
    outbox.cc
    quarantines.cc
    rails.cc
    rails_route.cc
    relay.cc
    remotes/bundles.cc
    remotes/cleanups.cc
    remotes/range_diffs.cc
    remotes/urls.cc
    schema.cc
    self_check.cc
    server.cc
    signer.cc
    signing/openpgp_key.cc
    signing/signing_key.cc
    signing/ssh_key.cc
    storages.cc
    target.cc
    token.cc
    traffic/fetches.cc
    traffic/git_traffic.cc
    traffic/pushes.cc
    traffic/rails_gate.cc
    housekeeping/housekeeping.cc
    housekeeping/replica_checksums.cc
    unknown_fields.cc
  TESTS
    backup_test.cc
    exchange_test.cc
    failover_test.cc
    hooks/hook_tar_test.cc
    housekeeping/fsck_answer_test.cc
    names_test.cc
    new_fields_test.cc
    outgoing_test.cc
    token_test.cc
    unknown_fields_test.cc
  TEST_DEPS env_testing git_testing peer_testing
  DEPS base env http_client peer net grpc git objects query txn access cluster changefeed hooks service
  PRIVATE_EXTERNAL absl::strings absl::time fmt::fmt nlohmann_json::nlohmann_json OpenSSL::Crypto quorate_gitaly_proto ${re2_LINK_LIBRARIES}
  PRECOMPILE [["net/asio.h"]] [["gitlab/internal/gitaly.h"]] <nlohmann/json.hpp>)
if(BUILD_TESTING)
  target_link_libraries(gitlab_test PRIVATE nlohmann_json::nlohmann_json OpenSSL::SSL quorate_gitaly_proto)
endif()
