#include "server/command_line.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdio>
#include <functional>
#include <optional>
#include <utility>

#include "cli/access_command_line.h"
#include "cli/admin_commands.h"
#include "cli/api_client.h"
#include "cli/cluster_commands.h"
#include "cli/completion.h"
#include "cli/config_commands.h"
#include "cli/consumer_commands.h"
#include "cli/hook_commands.h"
#include "cli/protect_commands.h"
#include "cli/storage_commands.h"
#include "cli/webhook_commands.h"
#include "cluster/node.h"
#include "git/repository_config.h"
#include "server/cluster_certificates.h"
#include "server/inspect.h"
#include "server/manual.h"
#include "server/recover.h"
#include "server/restore_commands.h"
#include "server/serve_command_line.h"
#include "server/version.h"

namespace quorate::server {
namespace {

using namespace cli;

constexpr int kExitFailed = 1;
constexpr int kExitUsage = 2;
constexpr std::chrono::seconds kServerTimeout{60};
constexpr std::chrono::seconds kRecoverTimeout{300};  // All survivors answer first.

// The arguments of all commands, and the command to run. CLI::App writes into it while it parses.
struct CommandLine {
  CLI::App app{"Transactional, replicated Git storage.", "quorate"};
  // Set by the chosen command. `check` makes the checks that CLI11 cannot make, and has no side
  // effects. Its errors are usage errors.
  std::function<Status()> check = [] { return Ok(); };
  std::function<Status()> action;

  ServeArguments serve;
  std::string server{DefaultServer()};
  std::optional<ApiClient> client;  // Set by check().
  bool json = false;
  std::uint64_t partition = 0;
  std::uint64_t node = 0;
  std::uint64_t target = 0;  // Another node.
  bool undo = false;
  std::string name;
  RepoCreateArguments create;
  RepoLogArguments log;
  RepoTransactionArguments transaction;
  FollowArguments follow;
  RepoConfigArguments repo_config;
  CertificatesArguments certificates;
  InspectArguments inspect;
  RecoverArguments recover;
  bool recover_yes = false;  // Of `recover` without a subcommand.
  RestoreArguments restore;
  AccessArguments access;
  ProtectArguments protect;
  WebhookArguments webhook;
  HookArguments hook;
  std::string shell;
  std::string prune;                 // Of `repo gc`.
  std::vector<std::string> objects;  // Of `repo purge`.
  std::string fork;                  // Of `repo fork`.
};

// A CLI11 validator returns an empty text if the argument is valid.
CLI::Validator VariableName() {
  return {[](const std::string& name) {
            return git::CanonicalConfigName(name) ? std::string()
                                                  : fmt::format("'{}' is no variable's name", name);
          },
          ""};
}
CLI::Validator RepositoryName() {
  return {[](const std::string& name) {
            const Status fit = cluster::Node::CheckRepositoryName(name);
            return fit ? std::string() : fit.error().message();
          },
          ""};
}

// Adds a subcommand that calls a server. `action` gets the client for it.
CLI::App* AddCommand(CommandLine& line, CLI::App& parent, const std::string& name,
                     const std::string& help, const std::function<Status(ApiClient&)>& action) {
  CLI::App* command = parent.add_subcommand(name, help);
  command
      ->add_option(
          "--server", line.server,
          "URL of any node: http://, https://, or unix:PATH of its socket. The environment "
          "variable QUORATE_SERVER or the file ~/.config/quorate/server changes the default.")
      ->capture_default_str();
  command->callback([&line, action] {
    line.check = [&line]() -> Status {
      line.client = QUORATE_TRY(ApiClient::Make(line.server, kServerTimeout));
      return Ok();
    };
    line.action = [&line, action] { return action(*line.client); };
  });
  return command;
}

void AddRepoTransaction(CommandLine& line, CLI::App& repo) {
  CLI::App* txn =
      AddCommand(line, repo, "txn", "What became of a push, by its transaction's id.",
                 [&line](ApiClient& c) { return RepoTransaction(c, line.transaction); });
  txn->add_option("REPOSITORY", line.transaction.name)->required();
  txn->add_option("ID", line.transaction.id, "32 hexadecimal digits.")->required();
  txn->add_flag("--json", line.transaction.json, "Print JSON.");
}

void AddRepoConsumers(CommandLine& line, CLI::App& repo) {
  FollowArguments& arguments = line.follow;
  CLI::App* follow = AddCommand(line, repo, "follow",
                                "Print each change of a repository, as it is committed, once read.",
                                [&arguments](ApiClient& c) { return RepoFollow(c, arguments); });
  follow->add_option("NAME", arguments.name)->required();
  follow->add_option("--consumer", arguments.consumer, "Whose position; made before.")->required();
  follow->add_flag("--once", arguments.once, "End when there is nothing more to read.");

  CLI::App* consumer = repo.add_subcommand("consumer", "Named readers of a repository's changes.");
  consumer->require_subcommand(1);
  CLI::App* list =
      AddCommand(line, *consumer, "list", "Consumers, and how far they are.",
                 [&line](ApiClient& c) { return ConsumerList(c, line.follow.name, line.json); });
  list->add_option("NAME", arguments.name)->required();
  list->add_flag("--json", line.json, "Print JSON.");
  CLI::App* create = AddCommand(
      line, *consumer, "create", "Make a consumer that reads what is committed from now on.",
      [&arguments](ApiClient& c) { return ConsumerCreate(c, arguments.name, arguments.consumer); });
  CLI::App* remove = AddCommand(
      line, *consumer, "remove", "Forget a consumer.",
      [&arguments](ApiClient& c) { return ConsumerRemove(c, arguments.name, arguments.consumer); });
  for (CLI::App* command : {create, remove}) {
    command->add_option("NAME", arguments.name)->required();
    command->add_option("CONSUMER", arguments.consumer)->required();
  }
}

void AddRepoConfig(CommandLine& line, CLI::App& repo) {
  RepoConfigArguments& arguments = line.repo_config;
  CLI::App* config = repo.add_subcommand("config", "Read and change a repository's configuration.");
  config->require_subcommand(1);
  const auto add = [&](const char* name, const char* help,
                       Status (*action)(ApiClient&, const RepoConfigArguments&)) {
    CLI::App* command = AddCommand(line, *config, name, help, [&arguments, action](ApiClient& c) {
      return action(c, arguments);
    });
    command->add_option("NAME", arguments.name, "The repository.")->required();
    return command;
  };
  const auto add_change = [&](const char* name, const char* help,
                              Status (*action)(ApiClient&, const RepoConfigArguments&)) {
    CLI::App* command = add(name, help, action);
    command->add_option("VARIABLE", arguments.variable, "Such as uploadpack.allowAnySHA1InWant.")
        ->required()
        ->check(VariableName());
    CLI::Option* expected =
        command
            ->add_option("--expect", arguments.expected,
                         "Refuse unless it has this value; once for each if it has several.")
            ->each([&arguments](const std::string&) { arguments.expected_given = true; });
    command->add_flag("--expect-unset", arguments.expected_unset, "Refuse if it is set.")
        ->excludes(expected);
    return command;
  };
  add("list", "All variables, as variable=value.", RepoConfigList)
      ->add_flag("--json", arguments.json, "Print JSON.");
  add("get", "The values of one variable; fails if it is not set.", RepoConfigGet)
      ->add_option("VARIABLE", arguments.variable)
      ->required()
      ->check(VariableName());
  add_change("set", "Set a variable to a value, or to several.", RepoConfigSet)
      ->add_option("VALUE", arguments.values)
      ->required();
  add_change("unset", "Remove a variable.", RepoConfigUnset);
}

void AddRepoStorage(CommandLine& line, CLI::App& repo) {
  CLI::App* gc =
      AddCommand(line, repo, "gc",
                 "Remove old objects that nothing needs, and join all packs into one, now. Never "
                 "necessary.",
                 [&line](ApiClient& c) { return RepoGc(c, line.name, line.prune, line.json); });
  gc->add_option("--prune", line.prune,
                 "Keep only what a reference pointed at within this time, such as 12h, or `now`. "
                 "Default: that of the server, mostly 10d.");
  CLI::App* purge = AddCommand(
      line, repo, "purge", "Remove objects for good, from every node, such as a password.",
      [&line](ApiClient& c) { return RepoPurge(c, line.name, line.objects, line.json); });
  CLI::App* fork = AddCommand(line, repo, "fork", "Make a repository that begins as another one.",
                              [&line](ApiClient& c) { return RepoFork(c, line.name, line.fork); });
  fork->add_option("NAME", line.name)->required();
  fork->add_option("NEW", line.fork)->required()->check(RepositoryName());
  CLI::App* fsck = AddCommand(
      line, repo, "fsck",
      "Look for missing and damaged objects on all nodes. Whole nodes repair damaged ones.",
      [&line](ApiClient& c) { return RepoFsck(c, line.name, line.json); });
  for (CLI::App* command : {gc, fsck, purge}) {
    command->add_option("NAME", line.name)->required();
    command->add_flag("--json", line.json, "Print only the result, as JSON.");
  }
  purge->add_option("OBJECT", line.objects, "Whole ids of blobs, trees or commits.")->required();
}

void AddRepoSet(CommandLine& line, CLI::App& repo) {
  CLI::App* set = AddCommand(line, repo, "set", "Change a repository.", [&line](ApiClient& c) {
    return RepoSet(c, line.name, line.create.default_branch);
  });
  set->add_option("NAME", line.name)->required();
  set->add_option("--default-branch", line.create.default_branch,
                  "The branch that HEAD names and clones check out.")
      ->required();
}

void AddRepoProtect(CommandLine& line, CLI::App& repo) {
  ProtectArguments& arguments = line.protect;
  constexpr const char* kReferenceHelp = "A branch, or a full name; 'release/*' for several.";
  constexpr const char* kWhoHelp = "Users and groups, with commas, or writers, or nobody.";
  CLI::App* protect =
      AddCommand(line, repo, "protect", "Rules for branches. Without BRANCH: list them.",
                 [&arguments](ApiClient& c) { return RepoProtect(c, arguments); });
  protect->add_option("NAME", arguments.name)->required();
  protect->add_option("BRANCH", arguments.reference, kReferenceHelp);
  protect->add_option("--push", arguments.push, kWhoHelp)->delimiter(',')->capture_default_str();
  protect->add_option("--force", arguments.force, kWhoHelp)->delimiter(',')->capture_default_str();
  protect->add_option("--delete", arguments.remove, kWhoHelp)
      ->delimiter(',')
      ->capture_default_str();
  CLI::App* unprotect =
      AddCommand(line, repo, "unprotect", "Remove the rule for a branch.",
                 [&arguments](ApiClient& c) { return RepoUnprotect(c, arguments); });
  unprotect->add_option("NAME", arguments.name)->required();
  unprotect->add_option("BRANCH", arguments.reference, kReferenceHelp)->required();
}

void AddRepoRestore(CommandLine& line, CLI::App& repo) {
  RestoreArguments& arguments = line.restore;
  CLI::App* restore = AddCommand(line, repo, "restore",
                                 "Bring a repository back from the archive, under another name.",
                                 [&arguments](ApiClient& c) { return RepoRestore(c, arguments); });
  restore->add_option("NAME", arguments.repository, "As it was called.")->required();
  restore->add_option("--as", arguments.as, "The new repository.")->required();
  restore->add_option(
      "--until", arguments.until,
      "Leave out what came later: '2026-12-31 23:59' (in UTC), or 12h for so long ago.");
  restore->add_option("--lsn", arguments.lsn, "Leave out what `repo log` numbers higher.")
      ->check(CLI::PositiveNumber);
  restore->add_flag("--json", arguments.json, "Print JSON.");
}

void AddRepo(CommandLine& line) {
  CLI::App* repo = line.app.add_subcommand("repo", "Create, list, show and delete repositories.");
  repo->require_subcommand(1);

  CLI::App* create =
      AddCommand(line, *repo, "create", "Create an empty repository.",
                 [&line](ApiClient& client) { return RepoCreate(client, line.create); });
  create->add_option("NAME", line.create.name, "Such as group/project.")
      ->required()
      ->check(RepositoryName());
  create->add_option("--object-format", line.create.object_format, "sha1 (default) or sha256.")
      ->check(CLI::IsMember({"sha1", "sha256"}));
  create->add_option("--default-branch", line.create.default_branch,
                     "What HEAD names (default main).");
  create
      ->add_option(
          "--replicas", line.create.replicas,
          "3: fail unless the cluster has three nodes. It keeps three replicas whenever it can.")
      ->check(CLI::Range(0, 7));

  CLI::App* list = AddCommand(line, *repo, "list", "List repositories.",
                              [&line](ApiClient& c) { return RepoList(c, line.json); });
  list->add_flag("--json", line.json, "Print JSON.");

  CLI::App* info = AddCommand(line, *repo, "info", "Show one repository.",
                              [&line](ApiClient& c) { return RepoInfo(c, line.name, line.json); });
  info->add_option("NAME", line.name)->required();
  info->add_flag("--json", line.json, "Print JSON.");

  AddRepoSet(line, *repo);

  CLI::App* remove = AddCommand(line, *repo, "delete", "Delete a repository for good.",
                                [&line](ApiClient& c) { return RepoDelete(c, line.name); });
  remove->add_option("NAME", line.name)->required();

  CLI::App* log = AddCommand(line, *repo, "log", "Who moved which reference, newest first.",
                             [&line](ApiClient& c) { return RepoLog(c, line.log); });
  log->add_option("NAME", line.log.name)->required();
  log->add_option("--ref", line.log.ref, "Only this reference (full name).");
  log->add_option("--limit", line.log.limit, "At most this many lines.")
      ->check(CLI::Range(1, 10'000))
      ->capture_default_str();
  log->add_flag("--json", line.log.json, "Print JSON.");

  AddRepoStorage(line, *repo);
  AddRepoRestore(line, *repo);
  AddRepoProtect(line, *repo);
  AddRepoTransaction(line, *repo);
  AddRepoConsumers(line, *repo);
  AddRepoConfig(line, *repo);
}

void AddWebhook(CommandLine& line) {
  WebhookArguments& arguments = line.webhook;
  CLI::App* webhook = line.app.add_subcommand("webhook", "Other programs that hear of pushes.");
  webhook->require_subcommand(1);
  CLI::App* add = AddCommand(line, *webhook, "add", "Call a URL after each push.",
                             [&arguments](ApiClient& c) { return WebhookAdd(c, arguments); });
  add->add_option("NAME", arguments.name)->required();
  add->add_option("URL", arguments.url)->required();
  add->add_option("--scope", arguments.scope,
                  "A repository, 'group/' for all below it, or '*' for everything.")
      ->required();
  add->add_option("--secret", arguments.secret,
                  "Signs the requests, so that the program can trust them.");
  CLI::App* list = AddCommand(line, *webhook, "list", "All webhooks.",
                              [&arguments](ApiClient& c) { return WebhookList(c, arguments); });
  list->add_option("REPOSITORY", arguments.repository,
                   "Show how far they are with it. With 'group/' or '*': show what fails there.");
  list->add_flag("--json", arguments.json, "Print JSON.");
  CLI::App* redeliver =
      AddCommand(line, *webhook, "redeliver", "Deliver what waits now, or from an entry on again.",
                 [&arguments](ApiClient& c) { return WebhookRedeliver(c, arguments); });
  redeliver->add_option("NAME", arguments.name)->required();
  redeliver->add_option("REPOSITORY", arguments.repository)->required();
  redeliver->add_option("--from", arguments.from, "As `repo log` numbers them.");
  AddCommand(line, *webhook, "remove", "Call the URL no longer.",
             [&arguments](ApiClient& c) { return WebhookRemove(c, arguments); })
      ->add_option("NAME", arguments.name)
      ->required();
}

void AddHook(CommandLine& line) {
  HookArguments& arguments = line.hook;
  CLI::App* hook = line.app.add_subcommand("hook", "Scripts that the server runs with each push.");
  hook->require_subcommand(1);
  CLI::App* set = AddCommand(line, *hook, "set", "Run a script from now on, on all nodes.",
                             [&arguments](ApiClient& c) { return HookSet(c, arguments); });
  CLI::App* show = AddCommand(line, *hook, "show", "Print a script.",
                              [&arguments](ApiClient& c) { return HookShow(c, arguments); });
  CLI::App* remove = AddCommand(line, *hook, "remove", "Run a script no longer.",
                                [&arguments](ApiClient& c) { return HookRemove(c, arguments); });
  for (CLI::App* command : {set, show, remove}) {
    command->add_option("HOOK", arguments.event, "pre-receive, update or post-receive.")
        ->required();
    command
        ->add_option("--scope", arguments.scope,
                     "A repository, 'group/' for all below it, or '*' for everything.")
        ->capture_default_str();
  }
  set->add_option("FILE", arguments.file, "The script; - reads standard input.")->required();
  AddCommand(line, *hook, "list", "All hooks.", [&arguments](ApiClient& c) {
    return HookList(c, arguments);
  })->add_flag("--json", arguments.json, "Print JSON.");
}

void AddClusterCertificates(CommandLine& line, CLI::App& cluster) {
  CLI::App* certificates = cluster.add_subcommand(
      "certificates",
      "Make certificates for the connections between nodes: DIR/ca.crt, and DIR/HOST.crt and "
      "DIR/HOST.key for each node. An authority that is in DIR already signs those of further "
      "nodes. Overwrites nothing.");
  certificates->add_option("DIR", line.certificates.directory, "Made if it does not exist.")
      ->required();
  certificates
      ->add_option("--node", line.certificates.nodes,
                   "Host names or addresses of nodes, with commas between them.")
      ->required()
      ->delimiter(',');
  certificates->callback(
      [&line] { line.action = [&line] { return ClusterCertificates(line.certificates); }; });
}

void AddCluster(CommandLine& line) {
  CLI::App* cluster = line.app.add_subcommand("cluster", "Show and steer the cluster.");
  cluster->require_subcommand(1);
  CLI::App* status = AddCommand(line, *cluster, "status", "Nodes, partitions and their leaders.",
                                [&line](ApiClient& c) { return ClusterStatus(c, line.json); });
  status->add_flag("--json", line.json, "Print JSON.");
  AddClusterCertificates(line, *cluster);
  AddCommand(line, *cluster, "finalize",
             "End an upgrade: raise the cluster version. All nodes must run the new release, and "
             "cannot go back afterwards.",
             [](ApiClient& c) { return ClusterFinalize(c); });
  CLI::App* transfer = AddCommand(
      line, *cluster, "transfer-leader", "Have another node lead a partition.",
      [&line](ApiClient& c) { return ClusterTransferLeader(c, line.partition, line.node); });
  transfer->add_option("PARTITION", line.partition, "Its number, as `cluster status` shows it.")
      ->required();
  transfer->add_option("NODE", line.node, "Its number.")->required();
  CLI::App* remove =
      AddCommand(line, *cluster, "remove-node",
                 "Remove a node for good. One that runs gives its replicas to others first.",
                 [&line](ApiClient& c) { return ClusterRemoveNode(c, line.node); });
  remove->add_option("NODE", line.node, "Its number.")->required();
  CLI::App* drain = AddCommand(
      line, *cluster, "drain",
      "Move all leaderships and replicas away from a node that runs. It stays in the cluster.",
      [&line](ApiClient& c) {
        return line.undo ? ClusterEndDrain(c, line.node) : ClusterDrain(c, line.node);
      });
  drain->add_option("NODE", line.node, "Its number.")->required();
  drain->add_flag("--undo", line.undo, "Let the node have leaderships and replicas again.");
  CLI::App* replace = AddCommand(
      line, *cluster, "replace",
      "Give the replicas of a node that cannot be reached to other nodes now, not after ten "
      "minutes; or, with OLD and NEW, one replica to another node.",
      [&line](ApiClient& c) {
        return line.target == 0 ? ClusterReplace(c, line.partition)
                                : ClusterReplaceOne(c, line.partition, line.node, line.target);
      });
  replace
      ->add_option(
          "NUMBER", line.partition,
          "Of the node; or, with OLD and NEW, of a partition, as `cluster status` shows it.")
      ->required();
  CLI::Option* old = replace->add_option("OLD", line.node, "The node that has the replica.");
  old->needs(replace->add_option("NEW", line.target, "The node that gets it.")
                 ->check(CLI::PositiveNumber));
}

void AddInspect(CommandLine& line) {
  CLI::App* inspect =
      line.app.add_subcommand("inspect", "Show what a stopped node has on disk; changes nothing.");
  inspect->add_option("DATA", line.inspect.data, "Data directory.")->required();
  inspect->add_option("WHAT", line.inspect.what, "summary, log, state or packs.")
      ->check(CLI::IsMember({"summary", "log", "state", "packs"}))
      ->capture_default_str();
  inspect->add_option("--partition", line.inspect.partition, "Only this one.");
  inspect->add_option("--limit", line.inspect.limit, "At most this many lines per partition.")
      ->capture_default_str();
  inspect->callback([&line] { line.action = [&line] { return Inspect(line.inspect); }; });
}

void AddRecover(CommandLine& line) {
  RecoverArguments& arguments = line.recover;
  CLI::App* recover = line.app.add_subcommand(
      "recover", "Go on with the survivors of a cluster that lost most of its nodes for good.");
  recover->require_subcommand(0, 1);
  recover
      ->add_option(
          "--server", line.server,
          "URL of any survivor, while all survivors run: http://, https://, or unix:PATH of "
          "its socket.")
      ->capture_default_str();
  recover->add_flag("--yes", line.recover_yes, "Do not ask.");
  recover->callback([&line, recover] {
    if (!recover->get_subcommands().empty()) {  // Those are for nodes that are stopped.
      if (recover->count("--server") + recover->count("--yes") > 0) {
        throw CLI::ArgumentMismatch("options belong after the name of the subcommand");
      }
      return;
    }
    line.check = [&line]() -> Status {
      line.client = QUORATE_TRY(ApiClient::Make(line.server, kRecoverTimeout));
      return Ok();
    };
    line.action = [&line] { return RecoverCluster(*line.client, line.recover_yes); };
  });
  const auto add = [&](const char* name, const char* help,
                       Status (*action)(const RecoverArguments&)) {
    CLI::App* command = recover->add_subcommand(name, help);
    command->callback(
        [&line, action] { line.action = [&line, action] { return action(line.recover); }; });
    return command;
  };
  const auto add_summaries = [&arguments](CLI::App* command) {
    command
        ->add_option("SUMMARY", arguments.summaries,
                     "The files that `recover summary` made, of all survivors.")
        ->required();
  };
  add("summary", "Print what a stopped survivor has. Changes nothing.", RecoverSummary)
      ->add_option("DATA", arguments.data, "Data directory.")
      ->required();
  add_summaries(add("plan", "Show what would be kept and lost. Changes nothing.", RecoverPlan));
  CLI::App* apply =
      add("apply",
          "Make a stopped survivor part of the new cluster. Run it on each of them, with the "
          "same summaries.",
          RecoverApply);
  apply->add_option("DATA", arguments.data, "Data directory.")->required();
  add_summaries(apply);
  apply->add_flag("--yes", arguments.yes, "Do not ask.");
}

void AddRestore(CommandLine& line) {
  RestoreArguments& arguments = line.restore;
  constexpr const char* kUntil =
      "Leave out what came later: '2026-12-31 23:59' (in UTC), or 12h for so long ago.";
  const auto act = [&line](CLI::App* command, Status (*action)(const RestoreArguments&)) {
    command->callback(
        [&line, action] { line.action = [&line, action] { return action(line.restore); }; });
    archive::ArchivePlace& archive = line.restore.archive;
    command->add_option("ARCHIVE", archive.target, "A folder, or s3://BUCKET/PREFIX.")->required();
    command->add_option("--key-file", archive.key_file, "The key, if the archive is encrypted.");
    command->add_option("--s3-endpoint", archive.bucket.endpoint,
                        "URL of the service; default: AWS.");
    command->add_option("--s3-region", archive.bucket.region, "Region of the bucket.");
    command->add_option("--s3-credentials", archive.bucket.credentials,
                        "File with aws_access_key_id and aws_secret_access_key. Default: the "
                        "environment variables of these names.");
    command->add_option("--until", line.restore.until, kUntil);
  };
  CLI::App* restore =
      line.app.add_subcommand("restore", "Make a new data directory from an archive.");
  act(restore, Restore);
  restore->add_option("--data", arguments.data, "The new data directory.")->required();
  CLI::Option* one =
      restore->add_option("--repository", arguments.repository, "Only this one, as it was called.");
  restore->add_option("--lsn", arguments.lsn, "Leave out what its `repo log` numbers higher.")
      ->check(CLI::PositiveNumber)
      ->needs(one);
  CLI::App* backup = line.app.add_subcommand("backup", "Look into an archive.");
  backup->require_subcommand(1);
  CLI::App* verify = backup->add_subcommand(
      "verify", "Restore everything into a scratch directory, compare, and remove it.");
  act(verify, BackupVerify);
  verify->add_option("--scratch", arguments.data,
                     "Where; needs as much space as the repositories.");
  act(backup->add_subcommand("list", "The repositories in an archive."), BackupList);
}

void Collect(const CLI::App& app, const std::string& path, std::vector<CompletionEntry>& entries) {
  CompletionEntry entry{.path = path, .words = {}};
  for (const CLI::App* child : app.get_subcommands({})) {
    entry.words.push_back(child->get_name());
    Collect(*child, path.empty() ? child->get_name() : path + " " + child->get_name(), entries);
  }
  for (const CLI::Option* option : app.get_options()) {
    for (const std::string& name : option->get_lnames()) {
      entry.words.push_back("--" + name);
    }
  }
  entries.push_back(std::move(entry));
}

void AddCompletion(CommandLine& line) {
  CLI::App* completion =
      line.app.add_subcommand("completion", "Print a completion script for a shell.");
  completion->add_option("SHELL", line.shell, "bash or zsh.")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh"}));
  completion->callback([&line] {
    line.action = [&line]() -> Status {
      std::vector<CompletionEntry> entries;
      Collect(line.app, "", entries);
      fmt::print("{}", QUORATE_TRY(RenderCompletion(line.shell, entries)));
      return Ok();
    };
  });
}

void AddManual(CommandLine& line) {
  line.app.add_subcommand("manual", "Print the manual page, for man(1).")->callback([&line] {
    line.action = [&line]() -> Status {
      fmt::print("{}", RenderManual(line.app));
      return Ok();
    };
  });
}

int Complain(const Error& error, int exit_status) {
  fmt::print(stderr, "quorate: {}\n", error.message());
  return exit_status;
}

// Turns exceptions into errors: the JSON library throws for some input of a server or a terminal.
Status Act(const CommandLine& line) {
  try {
    return line.action();
  } catch (const std::exception& error) {
    return Error(Code::kInternal, error.what());
  }
}

}  // namespace

int Main(int argc, const char* const* argv) {
  CommandLine line;
  line.app.set_version_flag("--version", std::string("quorate ") + kVersion);
  line.app.require_subcommand(1);
  AddServe(line.app, line.serve,
           [&line](std::function<Status()> check, std::function<Status()> action) {
             line.check = std::move(check);
             line.action = std::move(action);
           });
  AddRepo(line);
  AddAccessCommands(line.app, line.access,
                    [&line](CLI::App& parent, const std::string& name, const std::string& help,
                            const std::function<Status(ApiClient&)>& action) {
                      return AddCommand(line, parent, name, help, action);
                    });
  AddWebhook(line);
  AddHook(line);
  AddRestore(line);
  AddCluster(line);
  AddInspect(line);
  AddRecover(line);
  AddCompletion(line);
  AddManual(line);
  try {
    line.app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return line.app.exit(error) == 0 ? 0 : kExitUsage;
  }
  if (const Status fit = line.check(); !fit) {
    return Complain(fit.error(), kExitUsage);
  }
  const Status done = Act(line);
  return done ? 0 : Complain(done.error(), kExitFailed);
}

}  // namespace quorate::server
