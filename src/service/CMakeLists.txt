find_package(absl REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

quorate_module(service
  HEADERS
    authenticate.h
    authorize.h
    cancel_watch.h
    channel.h
    commands/archive_commands.h commands/await.h
    commands/change_access.h
    commands/configure.h
    commands/fork.h
    commands/import_bundle.h
    commands/move_refs.h
    commands/repository_commands.h
    commands/restoration.h
    commands/transact.h
    commands/webhook_commands.h
    config_overlay.h
    fetch/fetch_guard.h
    fetch/fetch_session.h
    fetch/fetch_views.h
    fetch/in_process_fetch.h
    fetch/pack_cache.h
    fetch/pack_spool.h
    fetch/ref_answers.h
    fetch/ref_cache.h
    fetch/ref_listing.h
    fetch/ref_sections.h
    fetch/shared_fetch.h
    fetch/spool_disk.h
    fetch/upload_archive.h
    fetch/upload_pack_process.h
    fetch/view_cache.h
    import/copy_refs.h
    import/create_filled.h
    import/import_pack.h
    import/import_source.h
    import/local_source.h
    import/pack_request.h
    import/snapshot_tar.h
    layer.h
    process_limiter.h
    push/default_branch.h
    push/first_push.h
    push/held_commit.h
    push/pack_intake.h
    push/push.h
    push/push_gate.h
    push/push_policy.h
    push/push_session.h
    push/push_validator.h
    push/pusher.h
    push/transaction_name.h
    read/long_job.h
    read/query_child.h
    read/repository_reader.h
    read/visible_commit.h
    read/worker.h
    read_repository.h
    remote/clone.h
    remote/fetch_remote.h
    remote/push_mirror.h
    remote/remote.h
    remote/remote_refs.h
    remote/rewrite_history.h
    remote/workshop.h
    remote/workshop_results.h
    repository_settings.h
    request_context.h
    service_child.h
    service_metrics.h
    services.h
    write/apply_patches.h
    write/branch_changes.h
    write/branch_write.h
    write/commit_queue.h
    write/commit_queue_source.h
    write/draft.h
    write/push_draft.h
  SOURCES
    authenticate.cc
    authorize.cc
    channel.cc
    commands/archive_commands.cc commands/change_access.cc
    commands/configure.cc
    commands/fork.cc
    commands/import_bundle.cc
    commands/move_refs.cc
    commands/repository_commands.cc
    commands/restoration.cc
    commands/transact.cc
    commands/webhook_commands.cc
    config_overlay.cc
    fetch/fetch_guard.cc
    fetch/fetch_session.cc
    fetch/fetch_views.cc
    fetch/in_process_fetch.cc
    fetch/pack_cache.cc
    fetch/pack_spool.cc
    fetch/ref_answers.cc
    fetch/ref_cache.cc
    fetch/ref_listing.cc
    fetch/ref_sections.cc
    fetch/shared_fetch.cc
    fetch/spool_disk.cc
    fetch/upload_archive.cc
    fetch/upload_pack_process.cc
    fetch/view_cache.cc
    import/copy_refs.cc
    import/create_filled.cc
    import/import_pack.cc
    import/local_source.cc
    import/pack_request.cc
    import/snapshot_tar.cc
    layer.cc
    process_limiter.cc
    push/default_branch.cc
    push/first_push.cc
    push/pack_intake.cc
    push/push.cc
    push/push_policy.cc
    push/push_session.cc
    push/push_validator.cc
    push/pusher.cc
    push/transaction_name.cc
    read/query_child.cc
    read/repository_reader.cc
    read/visible_commit.cc
    read/worker.cc
    read_repository.cc
    remote/clone.cc
    remote/fetch_remote.cc
    remote/push_mirror.cc
    remote/remote.cc
    remote/remote_refs.cc
    remote/rewrite_history.cc
    remote/workshop.cc
    remote/workshop_results.cc
    repository_settings.cc
    service_child.cc
    service_metrics.cc
    services.cc
    write/apply_patches.cc
    write/branch_changes.cc
    write/branch_write.cc
    write/commit_queue.cc
    write/draft.cc
    write/push_draft.cc
  TESTS
    commands/move_refs_test.cc
    fetch/ref_answers_test.cc
    fetch/ref_cache_test.cc
    fetch/view_cache_test.cc
    layer_test.cc
    process_limiter_test.cc
    push/default_branch_test.cc
    push/push_policy_test.cc
    push/transaction_name_test.cc
    remote/remote_test.cc
  TEST_DEPS env_testing git_testing objects_testing
  DEPS base env net git objects query txn access oidc cluster hooks archive
  PRIVATE_EXTERNAL fmt::fmt
  PRECOMPILE [["net/asio.h"]])
set_source_files_properties(services.cc PROPERTIES
  COMPILE_DEFINITIONS QUORATE_VERSION="${PROJECT_VERSION}")

quorate_fuzzer(service pushed_content_fuzz.cc CORPUS pushed_content
  ONLY ../archive/segment.cc ../archive/words.cc ../hooks/commit_graph.cc ../hooks/new_commits.cc ../hooks/push_event.cc ../objects/fetch_answer.cc
       ../objects/internal/bounded_objects.cc ../objects/internal/commit_walk.cc ../objects/internal/negotiation.cc ../objects/internal/new_objects.cc
       ../objects/internal/pack_stream.cc
  LINK absl::flat_hash_map absl::flat_hash_set quorate::git quorate::http_client nlohmann_json::nlohmann_json)
