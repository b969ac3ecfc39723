find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)

# CLI11 takes long to compile, so the files that include it compile together.
set_source_files_properties(access_command_line.cc cluster_command_line.cc command_line.cc gitlab_command_line.cc
  help_command_line.cc hook_command_line.cc lfs_command_line.cc manual.cc mirror_command_line.cc
  quota_command_line.cc repo_command_line.cc PROPERTIES UNITY_GROUP options)

quorate_module(cli
  HEADERS
    access_command_line.h
    access_commands.h
    admin_commands.h
    answers.h
    api_client.h
    cluster_command_line.h
    cluster_commands.h
    cluster_health.h
    cluster_status.h
    cluster_top.h
    command_line.h
    completion.h
    config_commands.h
    consumer_commands.h
    credentials.h
    git_process.h
    gitlab_check.h
    gitlab_command_line.h
    help_command_line.h
    hook_command_line.h
    hook_commands.h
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
    lfs_command_line.h
    lfs_commands.h
    manual.h
    mirror_command_line.h
    mirror_commands.h
    protect_commands.h
    quota_command_line.h
    quota_commands.h
    rename_command.h
    repo_command_line.h
    storage_commands.h
    terminal.h
    webhook_commands.h
  SOURCES
    access_command_line.cc
    access_commands.cc
    admin_commands.cc
    answers.cc
    api_client.cc
    cluster_command_line.cc
    cluster_commands.cc
    cluster_health.cc
    cluster_status.cc
    cluster_top.cc
    command_line.cc
    completion.cc
    config_commands.cc
    consumer_commands.cc
    credentials.cc
    git_process.cc
    gitlab_check.cc
    gitlab_command_line.cc
    help_command_line.cc
    hook_command_line.cc
    hook_commands.cc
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
    lfs_command_line.cc
    lfs_commands.cc
    manual.cc
    mirror_command_line.cc
    mirror_commands.cc
    protect_commands.cc
    quota_command_line.cc
    quota_commands.cc
    rename_command.cc
    repo_command_line.cc
    storage_commands.cc
    terminal.cc
    webhook_commands.cc
  TESTS
    cluster_commands_test.cc
    cluster_health_test.cc
    commands_test.cc
    import/lfs_complaints_test.cc
    import/plan_test.cc
    import/tasks_test.cc
  DEPS base http_client git access
  EXTERNAL CLI11::CLI11 fmt::fmt nlohmann_json::nlohmann_json)
# The commands wait for the server, so optimizing them would only cost build time.
target_compile_options(quorate_cli PRIVATE -Og)
