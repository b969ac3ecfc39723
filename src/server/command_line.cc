#include "server/command_line.h"

#include "cli/access_command_line.h"
#include "cli/cluster_command_line.h"
#include "cli/command_line.h"
#include "cli/gitlab_command_line.h"
#include "cli/help_command_line.h"
#include "cli/hook_command_line.h"
#include "cli/lfs_command_line.h"
#include "cli/mirror_command_line.h"
#include "cli/quota_command_line.h"
#include "cli/repo_command_line.h"
#include "server/commands/data_command_line.h"
#include "server/process/version.h"
#include "server/serve/serve_command_line.h"

namespace quorate::server {

// `--help` lists the commands in this order.
int Main(int argc, const char* const* argv) {
  cli::CommandLine line(kVersion);
  AddServe(line);
  cli::AddRepoCommands(line);
  cli::AddLfsCommands(line);
  cli::AddAccessCommands(line);
  cli::AddWebhookCommands(line);
  cli::AddHookCommands(line);
  cli::AddMirrorCommands(line);
  cli::AddQuotaCommands(line);
  AddRestore(line);
  AddClusterCertificates(line, cli::AddClusterCommands(line));
  cli::AddGitLabCommands(line);
  AddInspect(line);
  AddRepair(line);
  AddRecover(line);
  cli::AddHelpCommands(line, kVersion);
  return line.Run(argc, argv);
}

}  // namespace quorate::server
