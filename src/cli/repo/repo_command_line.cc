#include "cli/repo/repo_command_line.h"

#include <fmt/format.h>

#include <string>

#include "cli/import/import_command.h"
#include "cli/repo/admin_commands.h"
#include "cli/repo/config_commands.h"
#include "cli/repo/consumer_commands.h"
#include "cli/repo/protect_commands.h"
#include "cli/repo/purge_commands.h"
#include "cli/repo/rename_command.h"
#include "cli/repo/storage_commands.h"
#include "git/config/repository_config.h"
#include "git/repository_name.h"

namespace quorate::cli {
namespace {

constexpr const char* kReuseNameHelp =
    "Take the name although another repository had it. Clones of that one then reach this one, "
    "and the grants, webhooks and other settings that remain on the name apply to it.";

// Of the commands that have few.
struct RepoArguments {
  std::string name;
  std::string default_branch;
  std::string description;
  std::string prune;
  std::string fork;
  std::string revision;
  bool drops_history = false;
  bool force = false;
  bool without_archive = false;
  bool unshare = false;
  bool lfs_without_pointers = false;
  bool json = false;
  bool reuses_name = false;
};

// A CLI11 validator returns an empty text if the argument is valid.
CLI::Validator VariableName() {
  return {[](const std::string& name) {
            return git::CanonicalConfigName(name)
                       ? std::string()
                       : fmt::format("'{}' is not a valid variable name", name);
          },
          ""};
}

void AddRepoCreate(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<RepoCreateArguments>();
  CLI::App* create =
      line.AddClientCommand(repo, "create", "Create an empty repository.", RepoCreate, arguments);
  create->add_option("NAME", arguments.name, "Such as group/project.")
      ->required()
      ->check(AcceptedBy(git::CheckRepositoryName));
  create
      ->add_option("--object-format", arguments.object_format,
                   "sha1 or sha256. Default: sha1, unless the first push has sha256.")
      ->check(CLI::IsMember({"sha1", "sha256"}));
  create->add_option("--default-branch", arguments.default_branch,
                     "The branch that HEAD points to. Default: the first push decides.");
  create
      ->add_option("--replicas", arguments.replicas,
                   "Fail unless the cluster keeps at least so many. `quorate cluster replicas` "
                   "sets the number.")
      ->check(CLI::Range(0, 7));
  create->add_flag("--reuse-name", arguments.reuses_name, kReuseNameHelp);
}

void AddRepoRename(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<RepoRenameArguments>();
  CLI::App* rename = line.AddClientCommand(
      repo, "rename", "Rename a repository. Clones can continue to use the former name.",
      RepoRename, arguments);
  rename->add_option("NAME", arguments.name)->required();
  rename->add_option("NEW", arguments.to, "Such as group/project.")->required();
  rename->add_flag("--reuse-name", arguments.reuses_name, kReuseNameHelp);
  rename->add_flag("--json", arguments.json, "Print JSON.");
}

void AddRepoImport(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<RepoImportArguments>();
  CLI::App* command = line.AddClientCommand(
      repo, "import", "Copy repositories from folders or other servers, with their LFS files.",
      RepoImport, arguments);
  CLI::Option* source = command->add_option(
      "SOURCE", arguments.source, "A URL, a repository, or a folder with repositories below it.");
  command
      ->add_option("--list", arguments.list,
                   "A file with lines SOURCE<tab>NAME; - is standard input.")
      ->excludes(source);
  command->add_option("--as", arguments.as,
                      "The new name, such as team/tool, or a prefix, such as team/.");
  command->add_option("--jobs", arguments.jobs, "So many repositories at once.")
      ->check(CLI::Range(1, 64))
      ->capture_default_str();
  command->add_flag("--dry-run", arguments.options.dry_run,
                    "Show what would happen, and change nothing.");
  command->add_flag("--update", arguments.options.update,
                    "Make imported repositories follow their sources, except for references that "
                    "were changed here.");
  command
      ->add_option("--lfs-folder", arguments.options.lfs_folder,
                   "A store with the LFS files of all sources.")
      ->check(CLI::ExistingDirectory);
  command->add_flag(std::string(kAllowMissingLfs), arguments.options.allows_missing_lfs,
                    "Succeed although LFS files are missing. The report still lists them, and a "
                    "later run adds those that it finds.");
  command
      ->add_option("--fsck", arguments.options.fsck,
                   "ID=warn: admit this flaw of an old history. May be repeated.")
      ->allow_extra_args(false)
      ->delimiter(',')
      ->check(CLI::Validator(FaultOfFsckOption, ""));
  command->add_flag("--json", arguments.json, "Print only the result, as JSON.");
  command->parse_complete_callback([&arguments] {
    if (arguments.source.empty() && arguments.list.empty()) {
      throw CLI::RequiredError("SOURCE or --list");
    }
  });
}

void AddRepoListAndInfo(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<RepoArguments>();
  CLI::App* list = line.AddClientCommand(
      repo, "list", "List repositories.",
      [&arguments](ApiClient& c) { return RepoList(c, arguments.name, arguments.json); });
  list->add_option("PREFIX", arguments.name,
                   "List only the names that begin with this, such as 'team/'.");
  list->add_flag("--json", arguments.json, "Print JSON.");

  CLI::App* info = line.AddClientCommand(
      repo, "info", "Show one repository.",
      [&arguments](ApiClient& c) { return RepoInfo(c, arguments.name, arguments.json); });
  info->add_option("NAME", arguments.name)->required();
  info->add_flag("--json", arguments.json, "Print JSON.");
}

void AddRepoSet(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<RepoArguments>();
  CLI::App* set = line.AddClientCommand(
      repo, "set", "Set the default branch or the description of a repository.",
      [&arguments](ApiClient& c) {
        return RepoSet(c, arguments.name, arguments.default_branch, arguments.description);
      });
  set->add_option("NAME", arguments.name)->required();
  set->add_option("--default-branch", arguments.default_branch,
                  "The branch that HEAD points to and clones check out.");
  set->add_option("--description", arguments.description,
                  "The text that the web UI shows. It is the variable gitweb.description.");
  set->parse_complete_callback([&arguments] {
    if (arguments.default_branch.empty() && arguments.description.empty()) {
      throw CLI::RequiredError("--default-branch or --description");
    }
  });
}

void AddRepoDelete(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<RepoArguments>();
  CLI::App* remove = line.AddClientCommand(
      repo, "delete", "Delete a repository permanently.", [&arguments](ApiClient& c) {
        return RepoDelete(c, arguments.name, arguments.force, arguments.without_archive);
      });
  remove->add_option("NAME", arguments.name)->required();
  remove->add_flag("--force", arguments.force,
                   "Delete it even if most replicas are unreachable. Replicas that are only "
                   "partitioned continue "
                   "accepting pushes, which are lost. Implies --without-archive.");
  remove->add_flag("--without-archive", arguments.without_archive,
                   "Do not wait until the archive has its last pushes.");
}

void AddRepoLog(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<RepoLogArguments>();
  CLI::App* log = line.AddClientCommand(
      repo, "log", "Show the history of references, newest first, and mark force pushes.", RepoLog,
      arguments);
  log->add_option("NAME", arguments.name)->required();
  log->add_option("--ref", arguments.ref, "Only this reference (full name).");
  log->add_option("--limit", arguments.limit, "At most this many lines.")
      ->check(CLI::Range(1, 10'000))
      ->capture_default_str();
  log->add_flag("--json", arguments.json, "Print JSON.");
}

void AddRepoStorage(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<RepoArguments>();
  CLI::App* gc = line.AddClientCommand(
      repo, "gc", "Prune unreachable objects and repack now. The server also does this by itself.",
      [&arguments](ApiClient& c) {
        return RepoGc(c, arguments.name, arguments.prune, arguments.without_archive,
                      arguments.unshare, arguments.lfs_without_pointers, arguments.json);
      });
  gc->add_option(
      "--prune", arguments.prune,
      "Keep only what a reference pointed at within this time, such as 12h, or `now`. "
      "Ages are known to about a day, so more may stay. Default: git.prune_days of the server.");
  gc->add_flag("--without-archive", arguments.without_archive,
               "Also remove what the archive does not have yet.");
  gc->add_flag("--unshare", arguments.unshare,
               "Also repack what it shares with its forks or its origin, on each node. That takes "
               "disk space.");
  gc->add_flag("--lfs-without-pointers", arguments.lfs_without_pointers,
               "Also remove the LFS files that have no pointer here, if they are older than "
               "--prune. Other repositories that use this one as their LFS store lose them.");
  CLI::App* renew = line.AddClientCommand(
      repo, "archive", "Write a full copy of a repository to the archive.",
      [&arguments](ApiClient& c) { return RepoArchive(c, arguments.name, arguments.json); });
  const auto make_fork = [&arguments](ApiClient& c) {
    return RepoFork(c, arguments.name, arguments.fork, arguments.reuses_name, arguments.revision,
                    arguments.drops_history);
  };
  CLI::App* fork = line.AddClientCommand(repo, "fork", "Create a fork of a repository.", make_fork);
  // A fork takes dozens of syncs and round trips, and the server is silent meanwhile.
  fork->callback([&line, make_fork] { line.ChooseClient(make_fork, std::chrono::minutes(10)); });
  fork->add_option("NAME", arguments.name)->required();
  fork->add_option("NEW", arguments.fork)->required()->check(AcceptedBy(git::CheckRepositoryName));
  fork->add_option("--rev", arguments.revision,
                   "Give the fork only its default branch, at this commit, branch or tag.")
      ->type_name("REVISION");
  fork->add_flag("--no-history", arguments.drops_history,
                 "Begin with one new commit that has the files of --rev, or of HEAD.");
  fork->add_flag("--reuse-name", arguments.reuses_name, kReuseNameHelp);
  CLI::App* fsck = line.AddClientCommand(
      repo, "fsck",
      "Check the objects on all nodes, and repair damaged replicas from intact ones. Fails unless "
      "every replica was checked and is whole.",
      [&arguments](ApiClient& c) { return RepoFsck(c, arguments.name, arguments.json); });
  for (CLI::App* command : {gc, fsck, renew}) {
    command->add_option("NAME", arguments.name)->required();
    command->add_flag("--json", arguments.json, "Print only the result, as JSON.");
  }
}

void AddRepoPurge(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<PurgeArguments>();
  CLI::App* purge = line.AddClientCommand(
      repo, "purge",
      "Erase objects from every node, for example a leaked password, and refuse them from now on.",
      RepoPurge, arguments);
  purge->add_flag(
      "--family", arguments.family,
      "Also purge its forks, origins and restored copies. Needs admin on each, moves no "
      "reference, and fails while one keeps an object.");
  CLI::App* purged = AddGroup(repo, "purged", "Manage the purged ids that a repository refuses.");
  CLI::App* list = line.AddClientCommand(
      *purged, "list", "List the ids of the objects and LFS files that no write may bring back.",
      RepoPurgedList, arguments);
  CLI::App* lift = line.AddClientCommand(
      *purged, "lift", "Accept purged objects or LFS files again.", RepoPurgedLift, arguments);
  for (CLI::App* command : {purge, list, lift}) {
    command->add_option("NAME", arguments.name)->required();
  }
  for (CLI::App* command : {purge, lift}) {
    command
        ->add_option("OBJECT", arguments.objects, "Full ids of blobs, trees, commits or LFS files.")
        ->required();
  }
  purge->add_flag("--json", arguments.json, "Print only the result, as JSON.");
  list->add_flag("--json", arguments.json, "Print JSON.");
}

void AddRepoRestore(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<RepoRestoreArguments>();
  CLI::App* restore = line.AddClientCommand(
      repo, "restore", "Restore a repository from the archive under a new name.", RepoRestore,
      arguments);
  restore->add_option("NAME", arguments.repository, "Its name in the archive.")->required();
  restore->add_option("--as", arguments.as, "The new repository.")->required();
  CLI::Option* until = restore->add_option("--until", arguments.until, kUntilHelp);
  restore->add_flag("--approximate", arguments.approximate, kApproximateHelp)->needs(until);
  restore->add_option("--lsn", arguments.lsn, "Restore up to and including this log entry.")
      ->check(CLI::PositiveNumber);
  CLI::Option* former = restore->add_option(
      "--archive", arguments.archive,
      "A former archive: a folder on the server, or a bucket at the same service.");
  restore
      ->add_option("--key-file", arguments.key_file,
                   "The file on the server with the key of that archive.")
      ->needs(former);
  restore->add_flag("--json", arguments.json, "Print JSON.");
}

void AddRepoProtect(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<ProtectArguments>();
  constexpr const char* kReferenceHelp = "A branch, or a full name; 'release/*' for several.";
  constexpr const char* kScopeHelp = "A repository, 'team/' for all below that prefix, or '*'.";
  const std::string who = " Users and groups with commas, 'writers' or 'nobody'.";
  CLI::App* protect = line.AddClientCommand(
      repo, "protect", "Protect a branch. Without BRANCH, list the rules.", RepoProtect, arguments);
  protect->add_option("NAME", arguments.name, kScopeHelp)->required();
  protect->add_option("BRANCH", arguments.reference, kReferenceHelp);
  protect->add_option("--push", arguments.push, "Who may push to the branch." + who)
      ->delimiter(',')
      ->capture_default_str();
  protect->add_option("--force", arguments.force, "Who may force-push to the branch." + who)
      ->delimiter(',')
      ->capture_default_str();
  protect->add_option("--delete", arguments.remove, "Who may delete the branch." + who)
      ->delimiter(',')
      ->capture_default_str();
  CLI::App* unprotect = line.AddClientCommand(repo, "unprotect", "Remove the rule for a branch.",
                                              RepoUnprotect, arguments);
  unprotect->add_option("NAME", arguments.name, kScopeHelp)->required();
  unprotect->add_option("BRANCH", arguments.reference, kReferenceHelp)->required();
}

void AddRepoTransaction(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<RepoTransactionArguments>();
  CLI::App* txn = line.AddClientCommand(
      repo, "txn", "Show the outcome of a push by its transaction id.", RepoTransaction, arguments);
  txn->add_option("REPOSITORY", arguments.name)->required();
  txn->add_option("ID", arguments.id, "32 hexadecimal digits.")->required();
  txn->add_flag("--json", arguments.json, "Print JSON.");
}

void AddRepoConsumers(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<FollowArguments>();
  auto& json = line.NewArguments<bool>();
  CLI::App* follow = line.AddClientCommand(
      repo, "follow", "Print and acknowledge the changes of a repository as they are committed.",
      RepoFollow, arguments);
  follow->add_option("NAME", arguments.name)->required();
  follow->add_option("--consumer", arguments.consumer, "Name of an existing consumer.")->required();
  follow->add_flag("--once", arguments.once, "Exit after the last committed change.");

  CLI::App* consumer =
      AddGroup(repo, "consumer", "Manage consumers, the named readers of a repository's changes.");
  CLI::App* list = line.AddClientCommand(
      *consumer, "list", "List consumers and their positions.",
      [&arguments, &json](ApiClient& c) { return ConsumerList(c, arguments.name, json); });
  list->add_option("NAME", arguments.name)->required();
  list->add_flag("--json", json, "Print JSON.");
  CLI::App* create = line.AddClientCommand(
      *consumer, "create", "Create a consumer that starts at the next change.",
      [&arguments](ApiClient& c) { return ConsumerCreate(c, arguments.name, arguments.consumer); });
  CLI::App* remove = line.AddClientCommand(
      *consumer, "remove", "Remove a consumer.",
      [&arguments](ApiClient& c) { return ConsumerRemove(c, arguments.name, arguments.consumer); });
  for (CLI::App* command : {create, remove}) {
    command->add_option("NAME", arguments.name)->required();
    command->add_option("CONSUMER", arguments.consumer)->required();
  }
}

void AddRepoConfig(CommandLine& line, CLI::App& repo) {
  auto& arguments = line.NewArguments<RepoConfigArguments>();
  CLI::App* config = AddGroup(repo, "config", "Read and change a repository's configuration.");
  const auto add = [&](const char* name, const char* help,
                       Status (*action)(ApiClient&, const RepoConfigArguments&)) {
    CLI::App* command = line.AddClientCommand(*config, name, help, action, arguments);
    command
        ->add_option("NAME", arguments.name,
                     "The repository. For pushRule.* also a prefix, such as 'team/' or '*'.")
        ->required();
    return command;
  };
  const auto add_change = [&](const char* name, const char* help) {
    CLI::App* command = add(name, help, RepoConfigSet);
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
  add("list", "List all variables as variable=value.", RepoConfigList)
      ->add_flag("--json", arguments.json, "Print JSON.");
  add("get", "Print the values of a variable. Fails if it is not set.", RepoConfigGet)
      ->add_option("VARIABLE", arguments.variable)
      ->required()
      ->check(VariableName());
  add_change("set", "Set a variable to a value, or to several.")
      ->add_option("VALUE", arguments.values)
      ->required();
  add_change("unset", "Remove a variable.");
}

}  // namespace

void AddRepoCommands(CommandLine& line) {
  CLI::App* repo = AddGroup(line.app(), "repo", "Manage repositories.");
  AddRepoCreate(line, *repo);
  AddRepoImport(line, *repo);
  AddRepoListAndInfo(line, *repo);
  AddRepoSet(line, *repo);
  AddRepoRename(line, *repo);
  AddRepoDelete(line, *repo);
  AddRepoLog(line, *repo);
  AddRepoStorage(line, *repo);
  AddRepoPurge(line, *repo);
  AddRepoRestore(line, *repo);
  AddRepoProtect(line, *repo);
  AddRepoTransaction(line, *repo);
  AddRepoConsumers(line, *repo);
  AddRepoConfig(line, *repo);
}

}  // namespace quorate::cli
