#include "cli/lfs/lfs_command_line.h"

#include "cli/lfs/lfs_commands.h"

namespace quorate::cli {

void AddLfsCommands(CommandLine& line) {
  auto& arguments = line.NewArguments<LfsArguments>();
  CLI::App* lfs = AddGroup(line.app(), "lfs", "Show the files and locks of Git LFS.");
  CLI::App* list = line.AddClientCommand(*lfs, "list", "List the LFS files of a repository.",
                                         LfsList, arguments);
  CLI::App* locks = line.AddClientCommand(*lfs, "locks", "List the locked paths of a repository.",
                                          LfsLocks, arguments);
  CLI::App* unlock = line.AddClientCommand(
      *lfs, "unlock", "Remove a lock. That of another user needs the level admin.", LfsUnlock,
      arguments);
  for (CLI::App* command : {list, locks, unlock}) {
    command->add_option("REPOSITORY", arguments.repository)->required();
    command->add_flag("--json", arguments.json, "Print JSON.");
  }
  list->add_flag("--missing", arguments.missing,
                 "List the files that the history points to and the repository lacks.");
  unlock->add_option("PATH", arguments.path, "From the top of the repository.")->required();
}

}  // namespace quorate::cli
