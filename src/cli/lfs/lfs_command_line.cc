#include "cli/lfs/lfs_command_line.h"

#include "cli/lfs/bucket_commands.h"
#include "cli/lfs/lfs_commands.h"

namespace quorate::cli {
namespace {

void AddLfsBucketCommands(CommandLine& line, CLI::App& lfs) {
  auto& arguments = line.NewArguments<LfsBucketArguments>();
  CLI::App* bucket =
      AddGroup(lfs, "bucket", "Show and direct the move of LFS files to lfs.target.");
  line.AddClientCommand(*bucket, "status",
                        "Count the files in the bucket and on the disks, and list faults.",
                        LfsBucketStatus, arguments)
      ->add_flag("--json", arguments.json, "Print JSON.");
  line.AddClientCommand(*bucket, "recall",
                        "Bring all files back to the disks, and keep new ones there.",
                        LfsBucketRecall, arguments)
      ->add_flag("--no-wait", arguments.no_wait, "Return when the recall has begun.");
  line.AddClientCommand(*bucket, "resume", "End a recall, so that files move to the bucket again.",
                        LfsBucketResume, arguments);
  line.AddClientCommand(
      *bucket, "adopt",
      "Use lfs.target although it is empty, because the former bucket is lost or no longer needed.",
      LfsBucketAdopt, arguments);
}

}  // namespace

void AddLfsCommands(CommandLine& line) {
  auto& arguments = line.NewArguments<LfsArguments>();
  CLI::App* lfs = AddGroup(line.app(), "lfs", "Show the files, locks and bucket of Git LFS.");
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
  AddLfsBucketCommands(line, *lfs);
}

}  // namespace quorate::cli
