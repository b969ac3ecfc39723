#include "server/command_line.h"

#include "cli/access/access_command_line.h"
#include "cli/cluster/cluster_command_line.h"
#include "cli/common/command_line.h"
#include "cli/help/help_command_line.h"
#include "cli/integrations/event_command_line.h"
#include "cli/integrations/gitlab_command_line.h"
#include "cli/integrations/hook_command_line.h"
#include "cli/integrations/mirror_command_line.h"
#include "cli/lfs/lfs_command_line.h"
#include "cli/repo/quota_command_line.h"
#include "cli/repo/repo_command_line.h"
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
  cli::AddEventCommand(line);
  cli::AddWebhookCommands(line);
  cli::AddHookCommands(line);
  cli::AddMirrorCommands(line);
  cli::AddQuotaCommands(line);
  AddRestore(line);
  AddExport(line);
  CLI::App& cluster = cli::AddClusterCommands(line);
  AddClusterBootstrap(line, cluster);
  AddClusterCertificates(line, cluster);
  cli::AddGitLabCommands(line);
  AddInspect(line);
  AddRepair(line);
  AddRecover(line);
  cli::AddHelpCommands(line, kVersion);
  return line.Run(argc, argv);
}

}  // namespace quorate::server
