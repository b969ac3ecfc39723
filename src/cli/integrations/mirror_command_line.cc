#include "cli/integrations/mirror_command_line.h"

#include "base/time_span.h"
#include "cli/integrations/mirror_commands.h"

namespace quorate::cli {
namespace {

void AddMirrorSettings(CLI::App& command, MirrorArguments& arguments) {
  command
      .add_option("--refs", arguments.refs,
                  "Such as 'refs/heads/main,refs/tags/v*'. A new mirror has all branches and tags.")
      ->type_name("PATTERNS")
      ->delimiter(',')
      ->allow_extra_args(false);
  command
      .add_option("--every", arguments.every,
                  "How often to compare both sides, such as 30s or 12h. A new mirror has 5m.")
      ->type_name("TIME")
      ->check(AcceptedBy(ParseShortTimeSpan));
  command
      .add_option("--credential-file", arguments.credential_file,
                  "For HTTP: a file with USER:PASSWORD or a token; - reads standard input.")
      ->type_name("FILE");
  command
      .add_option(
          "--host-key", arguments.host_key,
          "For SSH: the public key of the other server, or a file with it, such as known_hosts.")
      ->type_name("KEY");
  command
      .add_option("--private-key", arguments.private_key,
                  "For SSH: a file with an existing key; - reads standard input. Otherwise the "
                  "server makes one.")
      ->type_name("FILE");
  command.add_flag("--no-lfs", arguments.no_lfs,
                   "Leave LFS files out, and copy only their pointers.");
}

void AddOptionsOfNewMirror(CLI::App& add, MirrorArguments& arguments) {
  CLI::Option* from = add.add_option("--from", arguments.from,
                                     "Pull from this repository, over HTTP, HTTPS or SSH.")
                          ->type_name("URL");
  add.add_option("--to", arguments.to, "Push to this repository after each change.")
      ->type_name("URL")
      ->excludes(from);
  AddMirrorSettings(add, arguments);
  add.parse_complete_callback([&arguments] {
    if (arguments.from.empty() && arguments.to.empty()) {
      throw CLI::RequiredError("--from or --to");
    }
  });
}

void AddOptionsOfMirrorChange(CLI::App& set, MirrorArguments& arguments) {
  set.add_option("--url", arguments.url, "The new source or target.")->type_name("URL");
  AddMirrorSettings(set, arguments);
  set.add_flag("--no-credential", arguments.no_credential,
               "For HTTP: remove the stored credential.")
      ->excludes("--credential-file");
  set.add_flag("--lfs", arguments.lfs, "Copy LFS files again, also those that were left out.")
      ->excludes("--no-lfs");
  set.add_flag(
      "--adopt", arguments.adopt,
      "Take over and resume the push mirror of a deleted user. Any other change does that too.");
  set.parse_complete_callback([&arguments] {
    if (arguments.url.empty() && arguments.refs.empty() && arguments.every.empty() &&
        arguments.credential_file.empty() && arguments.host_key.empty() &&
        arguments.private_key.empty() && !arguments.no_credential && !arguments.lfs &&
        !arguments.no_lfs && !arguments.adopt) {
      throw CLI::RequiredError("A setting to change, such as --credential-file,");
    }
  });
}

}  // namespace

void AddMirrorCommands(CommandLine& line) {
  auto& arguments = line.NewArguments<MirrorArguments>();
  CLI::App* mirror =
      AddGroup(line.app(), "mirror", "Follow another server, or keep one up to date.");
  CLI::App* add = line.AddClientCommand(*mirror, "add", "Add a mirror that pulls or pushes.",
                                        MirrorAdd, arguments);
  CLI::App* set = line.AddClientCommand(
      *mirror, "set", "Change the credential or other settings of a mirror.", MirrorSet, arguments);
  CLI::App* list = line.AddClientCommand(*mirror, "list", "List mirrors and their last success.",
                                         MirrorList, arguments);
  CLI::App* sync = line.AddClientCommand(*mirror, "sync",
                                         "Run a mirror now and wait for it. Resumes a paused one.",
                                         MirrorSync, arguments);
  CLI::App* remove = line.AddClientCommand(
      *mirror, "remove", "Remove a mirror. All references stay.", MirrorRemove, arguments);
  for (CLI::App* command : {add, set, sync, remove}) {
    command->add_option("REPOSITORY", arguments.repository, "The repository on this server.")
        ->required();
    command->add_option("MIRROR", arguments.name, "The name of the mirror.")->required();
  }
  list->add_option(
      "SCOPE", arguments.scope,
      "A repository, 'group/' for all below it, or '*' for everything, which is the default.");
  AddOptionsOfNewMirror(*add, arguments);
  AddOptionsOfMirrorChange(*set, arguments);
  sync->add_flag(
      "--force", arguments.force,
      "Pull: overwrite or delete what was pushed here, and follow a source that has lost its "
      "references. Push: overwrite or delete what others have put at the target.");
  sync->add_flag("--strict", arguments.strict,
                 "Also fail if the sender lacks LFS files, or --no-lfs leaves some out.");
  for (CLI::App* command : {add, set, list, sync, remove}) {
    command->add_flag("--json", arguments.json, "Print JSON.");
  }
}

}  // namespace quorate::cli
