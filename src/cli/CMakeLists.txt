find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)

# CLI11 takes long to compile, so the files that include it compile together.
set_source_files_properties(access/access_command_line.cc cluster/cluster_command_line.cc common/command_line.cc integrations/gitlab_command_line.cc
  help/help_command_line.cc integrations/hook_command_line.cc lfs/lfs_command_line.cc help/manual.cc integrations/mirror_command_line.cc
  repo/quota_command_line.cc repo/repo_command_line.cc PROPERTIES UNITY_GROUP options)

quorate_module(cli
  HEADERS
    access/access_command_line.h
    access/access_commands.h
    cluster/cluster_command_line.h
    cluster/cluster_commands.h
    cluster/cluster_health.h
    cluster/cluster_status.h
    cluster/cluster_top.h
    common/answers.h
    common/api_client.h
    common/command_line.h
    common/credentials.h
    common/git_process.h
    common/terminal.h
    help/completion.h
    help/help_command_line.h
    help/manual.h
    import/address.h
    import/broken_tips.h
    import/destination.h
    import/git_folder.h
    import/history_scan.h
    import/import_command.h
    import/lfs_complaints.h
    import/lfs_download.h
    import/lfs_sender.h
    import/listing.h
    import/plan.h
    import/push_messages.h
    import/ref_sender.h
    import/report.h
    import/repository_import.h
    import/scratch_folder.h
    import/source.h
    import/tasks.h
    integrations/gitlab_check.h
    integrations/gitlab_command_line.h
    integrations/hook_command_line.h
    integrations/hook_commands.h
    integrations/mirror_command_line.h
    integrations/mirror_commands.h
    integrations/webhook_commands.h
    lfs/lfs_command_line.h
    lfs/lfs_commands.h
    repo/admin_commands.h
    repo/config_commands.h
    repo/consumer_commands.h
    repo/protect_commands.h
    repo/quota_command_line.h
    repo/quota_commands.h
    repo/rename_command.h
    repo/repo_command_line.h
    repo/storage_commands.h
  SOURCES
    access/access_command_line.cc
    access/access_commands.cc
    cluster/cluster_command_line.cc
    cluster/cluster_commands.cc
    cluster/cluster_health.cc
    cluster/cluster_status.cc
    cluster/cluster_top.cc
    common/answers.cc
    common/api_client.cc
    common/command_line.cc
    common/credentials.cc
    common/git_process.cc
    common/terminal.cc
    help/completion.cc
    help/help_command_line.cc
    help/manual.cc
    import/address.cc
    import/broken_tips.cc
    import/destination.cc
    import/git_folder.cc
    import/history_scan.cc
    import/import_command.cc
    import/lfs_complaints.cc
    import/lfs_download.cc
    import/lfs_sender.cc
    import/listing.cc
    import/plan.cc
    import/push_messages.cc
    import/ref_sender.cc
    import/report.cc
    import/repository_import.cc
    import/scratch_folder.cc
    import/source.cc
    import/tasks.cc
    integrations/gitlab_check.cc
    integrations/gitlab_command_line.cc
    integrations/hook_command_line.cc
    integrations/hook_commands.cc
    integrations/mirror_command_line.cc
    integrations/mirror_commands.cc
    integrations/webhook_commands.cc
    lfs/lfs_command_line.cc
    lfs/lfs_commands.cc
    repo/admin_commands.cc
    repo/config_commands.cc
    repo/consumer_commands.cc
    repo/protect_commands.cc
    repo/quota_command_line.cc
    repo/quota_commands.cc
    repo/rename_command.cc
    repo/repo_command_line.cc
    repo/storage_commands.cc
  TESTS
    cluster/cluster_commands_test.cc
    cluster/cluster_health_test.cc
    commands_test.cc
    import/lfs_complaints_test.cc
    import/plan_test.cc
    import/tasks_test.cc
  DEPS base http_client git access
  EXTERNAL CLI11::CLI11 fmt::fmt nlohmann_json::nlohmann_json)
# The commands wait for the server, so optimizing them would only cost build time.
target_compile_options(quorate_cli PRIVATE -Og)
