#include "server/commands/data_command_line.h"

#include <chrono>

#include "cli/repo/repo_command_line.h"
#include "cluster/recovery/recovery.h"
#include "server/commands/backup_commands.h"
#include "server/commands/cluster_bootstrap.h"
#include "server/commands/cluster_certificates.h"
#include "server/commands/export_command.h"
#include "server/commands/inspect.h"
#include "server/commands/recover.h"
#include "server/commands/repair.h"
#include "server/commands/restore_commands.h"

namespace quorate::server {
namespace {

constexpr std::chrono::seconds kRecoverTimeout{300};  // All survivors answer first.
constexpr const char* kSkipFailingHelp =
    "Leave a repository incomplete even if its error may pass, such as a timeout, "
    "and finish the others.";

void AddHistoryOption(CLI::App& command, RecoverArguments& arguments) {
  command
      .add_option("--history", arguments.histories,
                  "If the survivors have different histories, continue those of this node, or its "
                  "history of one repository. The others are set aside. May be repeated.")
      ->type_name("[REPOSITORY=]NODE")
      ->allow_extra_args(false)
      ->check(cli::AcceptedBy(cluster::HistoryChoice::Parse));
}

// The subcommands of `recover`, for nodes that are stopped.
void AddRecoverStopped(cli::CommandLine& line, CLI::App& recover) {
  auto& arguments = line.NewArguments<RecoverArguments>();
  const auto add = [&](const char* name, const char* help,
                       Status (*action)(const RecoverArguments&)) {
    return line.AddCommand(recover, name, help, [&arguments, action] { return action(arguments); });
  };
  const auto add_summaries = [&arguments](CLI::App* command) {
    command
        ->add_option("SUMMARY", arguments.summaries,
                     "The files that `recover summary` made, of all survivors.")
        ->required();
    AddHistoryOption(*command, arguments);
  };
  add("summary", "Print a summary of a stopped survivor's replicas. Changes nothing.",
      RecoverSummary)
      ->add_option("DATA", arguments.data, "Data directory.")
      ->required();
  add_summaries(add("plan", "Show what would be kept and lost. Changes nothing.", RecoverPlan));
  CLI::App* apply = add("apply",
                        "Make a stopped survivor part of the new cluster. Run it on each of them, "
                        "with the same summaries and the same --history.",
                        RecoverApply);
  apply->add_option("DATA", arguments.data, "Data directory.")->required();
  add_summaries(apply);
  apply->add_flag("--yes", arguments.yes, "Do not ask for confirmation.");
}

void AddPlaceOptions(CLI::App* command, archive::ArchivePlace& archive) {
  command->add_option("--key-file", archive.key_file, "The key, if the archive is encrypted.");
  command->add_option("--s3-endpoint", archive.bucket.endpoint,
                      "URL of the service; default: AWS.");
  command->add_option("--s3-region", archive.bucket.region, "Region of the bucket.");
  command->add_option("--s3-credentials", archive.bucket.credentials,
                      "File with aws_access_key_id and aws_secret_access_key. Default: the "
                      "environment variables of these names.");
  command
      ->add_option("--s3-addressing", archive.bucket.addressing,
                   "Default: virtual for AWS, path for other services.")
      ->check(CLI::IsMember({"path", "virtual"}));
  command->add_option("--s3-ca-file", archive.bucket.ca_file,
                      "Certificate authorities for the service.");
}

CLI::Option* AddUntilOptions(CLI::App* command, ArchiveArguments& arguments) {
  CLI::Option* until = command->add_option("--until", arguments.until, cli::kUntilHelp);
  command->add_flag("--approximate", arguments.approximate, cli::kApproximateHelp)->needs(until);
  return until;
}

}  // namespace

void AddRestore(cli::CommandLine& line) {
  auto& arguments = line.NewArguments<ArchiveArguments>();
  const auto act = [&line, &arguments](CLI::App* command,
                                       Status (*action)(const ArchiveArguments&)) {
    command->callback([&line, &arguments, action] {
      line.Choose([&arguments, action] { return action(arguments); });
    });
    command->add_option("ARCHIVE", arguments.archive.target, "A folder, or s3://BUCKET/PREFIX.")
        ->required();
    AddPlaceOptions(command, arguments.archive);
    return action == BackupExpire ? nullptr : AddUntilOptions(command, arguments);
  };
  CLI::App* restore = line.app().add_subcommand(
      "restore", "Create a data directory from an archive. Repeat the command to continue it.");
  act(restore, Restore);
  restore->add_option("--data", arguments.data, "A new or unused data directory.")->required();
  restore
      ->add_option("--config", arguments.config_file,
                   "Write the LFS files to lfs.target of this configuration file instead of the "
                   "data directory. That place must be empty.")
      ->type_name("FILE");
  CLI::Option* one =
      restore->add_option("--repository", arguments.repository, "Restore only this repository.");
  restore->add_option("--lsn", arguments.lsn, "Restore up to and including this log entry.")
      ->check(CLI::PositiveNumber)
      ->needs(one);
  restore->add_flag("--skip-failing", arguments.skip_failing, kSkipFailingHelp);
  restore->add_flag("--revive-access", arguments.revive_access,
                    "Also restore the tokens, keys, users, rights, webhooks and push mirrors that "
                    "were revoked after the moment. Keep its hidden and protected references, and "
                    "the name of a repository that has "
                    "since left a prefix with grants.");
  restore->add_flag("--revive-purged", arguments.revive_purged,
                    "Keep an object that was purged later if a reference reaches it at the moment. "
                    "Otherwise that reference gets an earlier value.");
  CLI::App* backup = cli::AddGroup(line.app(), "backup", "Inspect, verify and expire an archive.");
  CLI::App* verify = backup->add_subcommand(
      "verify", "Restore everything into a scratch directory, compare, and remove it.");
  act(verify, BackupVerify);
  verify->add_option(
      "--scratch", arguments.data,
      "The parent of the scratch directory. It needs as much space as the repositories.");
  CLI::App* list =
      backup->add_subcommand("list", "List the repositories and timelines of an archive.");
  CLI::Option* until = act(list, BackupList);
  list->add_flag("--long", arguments.in_full, "Include deleted repositories, and show times.")
      ->excludes(until);
  CLI::App* expire =
      backup->add_subcommand("expire",
                             "Delete the files that the retention period does not need. A server "
                             "with [backup] keep does that by itself.");
  act(expire, BackupExpire);
  expire->add_option("--keep", arguments.keep,
                     "The retention period, such as 30d of running time up to the newest manifest. "
                     "Default: [backup] keep of the server that "
                     "wrote the archive.");
  expire->add_option("--scratch", arguments.data,
                     "Where a base is restored before the files that it replaces are deleted. It "
                     "needs as much space as the largest repository.");
  expire->add_flag("--dry-run", arguments.dry_run, "List the files, and delete none.");
}

void AddExport(cli::CommandLine& line) {
  auto& arguments = line.NewArguments<ExportArguments>();
  ArchiveArguments& source = arguments.source;
  CLI::App* command = line.AddCommand(
      line.app(), "export",
      "Write bare Git repositories from an archive or a stopped node, which does not change. "
      "Repeat the command to continue it.",
      [&arguments] { return Export(arguments); });
  command
      ->add_option(
          "SOURCE", source.archive.target,
          "The data directory of a stopped node, or an archive: a folder or s3://BUCKET/PREFIX.")
      ->required();
  command
      ->add_option("--to", arguments.to, "Gets NAME.git for each repository, with its LFS files.")
      ->type_name("DIR")
      ->required();
  CLI::Option* one =
      command->add_option("--repository", source.repository, "Export only this repository.");
  command
      ->add_option("--config", source.config_file,
                   "Read the LFS files that a data directory lacks from lfs.target of this "
                   "configuration file.")
      ->type_name("FILE");
  command->add_flag("--set-aside", arguments.set_aside,
                    "Export the former replicas that the node has set aside instead, with their "
                    "LFS files. They may hold purged objects.");
  command->add_flag("--json", arguments.json, "Print JSON.");
  AddPlaceOptions(command, source.archive);
  AddUntilOptions(command, source);
  command->add_option("--lsn", source.lsn, "Read the archive up to and including this log entry.")
      ->check(CLI::PositiveNumber)
      ->needs(one);
  command->add_flag("--skip-failing", source.skip_failing, kSkipFailingHelp);
}

void AddInspect(cli::CommandLine& line) {
  auto& arguments = line.NewArguments<InspectArguments>();
  CLI::App* inspect =
      line.AddCommand(line.app(), "inspect", "Show the data of a stopped node. Changes nothing.",
                      [&arguments] { return Inspect(arguments); });
  inspect->add_option("DATA", arguments.data, "Data directory.")->required();
  inspect->add_option("WHAT", arguments.what, "summary, log, state or packs.")
      ->check(CLI::IsMember({"summary", "log", "state", "packs"}))
      ->capture_default_str();
  inspect->add_option("--partition", arguments.partition, "Show only this partition.");
  inspect->add_option("--limit", arguments.limit, "At most this many lines per partition.")
      ->capture_default_str();
}

void AddRepair(cli::CommandLine& line) {
  auto& arguments = line.NewArguments<RepairArguments>();
  CLI::App* repair = line.AddCommand(
      line.app(), "repair", "Let a stopped node start again after a disk was replaced or damaged.",
      [&arguments] { return Repair(arguments); });
  repair->add_option("DATA", arguments.data, "Data directory.")->required();
  CLI::Option* join = repair
                          ->add_option("--join", arguments.join,
                                       "Peer addresses of other nodes, with commas between them. "
                                       "Default: those that the node knew.")
                          ->delimiter(',')
                          ->allow_extra_args(false);
  repair
      ->add_flag("--accept-loss", arguments.accept_loss,
                 "Go on with older or missing data. The last resort without other nodes and "
                 "without an archive.")
      ->excludes(join);
}

void AddRecover(cli::CommandLine& line) {
  auto& arguments = line.NewArguments<RecoverArguments>();
  CLI::App* recover = line.app().add_subcommand(
      "recover", "Form a new cluster from the survivors after a permanent loss of the majority.");
  recover->require_subcommand(0, 1);
  recover
      ->add_option("--server", line.server(),
                   "URL of any survivor, while all survivors run: http://, https://, or unix:PATH "
                   "of its socket.")
      ->capture_default_str();
  recover->add_flag("--yes", arguments.yes, "Do not ask for confirmation.");
  AddHistoryOption(*recover, arguments);
  recover->callback([&line, &arguments, recover] {
    if (!recover->get_subcommands().empty()) {  // Those are for nodes that are stopped.
      if (recover->count("--server") + recover->count("--yes") + recover->count("--history") > 0) {
        throw CLI::ArgumentMismatch("options belong after the name of the subcommand");
      }
      return;
    }
    line.ChooseClient([&arguments](cli::ApiClient& c) { return RecoverCluster(c, arguments); },
                      kRecoverTimeout);
  });
  AddRecoverStopped(line, *recover);
}

void AddClusterBootstrap(cli::CommandLine& line, CLI::App& cluster) {
  auto& arguments = line.NewArguments<BootstrapArguments>();
  CLI::App* bootstrap = line.AddCommand(
      cluster, "bootstrap",
      "Bootstrap a new cluster from another machine, such as a Job. Run it only at the first "
      "installation. It refuses if the nodes' archive has a cluster.",
      [&arguments] { return ClusterBootstrap(arguments); });
  bootstrap->add_option("--join", arguments.join, "The nodes' peer addresses, separated by commas.")
      ->required();
  bootstrap->add_option("--nodes", arguments.nodes, "So many nodes must answer, and all be empty.")
      ->required()
      ->check(CLI::Range(1, 1000));
  bootstrap->add_option("--wait", arguments.wait_seconds, "Keep trying for so long. Default: 300.")
      ->type_name("SECONDS");
  CLI::Option* ca = bootstrap->add_option("--peer-ca", arguments.certificate.ca,
                                          "PEM file: the authority of the nodes, as for `serve`.");
  CLI::Option* cert = bootstrap->add_option("--peer-cert", arguments.certificate.cert,
                                            "PEM file: a certificate that the nodes accept.");
  CLI::Option* key = bootstrap->add_option("--peer-key", arguments.certificate.key,
                                           "PEM file: its key, not encrypted.");
  ca->needs(cert);
  cert->needs(key);
  key->needs(ca);
}

void AddClusterCertificates(cli::CommandLine& line, CLI::App& cluster) {
  auto& arguments = line.NewArguments<CertificatesArguments>();
  CLI::App* certificates =
      line.AddCommand(cluster, "certificates",
                      "Create TLS certificates: DIR/ca.crt, and for each node DIR/HOST.key, "
                      "DIR/HOST.crt for other nodes (10 years) "
                      "and DIR/HOST.https.pem for HTTPS (820 days). An authority that is in DIR "
                      "already signs those of further nodes. "
                      "Overwrites nothing without --renew.",
                      [&arguments] { return ClusterCertificates(arguments); });
  certificates->add_option("DIR", arguments.directory, "Created if it does not exist.")->required();
  certificates
      ->add_option("--node", arguments.nodes,
                   "Host names or addresses of nodes, with commas between them.")
      ->required()
      ->delimiter(',');
  CLI::Option* alias =
      certificates
          ->add_option("--alias", arguments.aliases,
                       "Further names for each certificate, such as that of a load balancer.")
          ->delimiter(',');
  certificates
      ->add_flag("--renew", arguments.renew,
                 "Replace both certificates of these nodes with new ones. The authority, the keys "
                 "and the names stay.")
      ->excludes(alias);
}

}  // namespace quorate::server
