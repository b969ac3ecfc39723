#include "cli/integrations/gitlab_command_line.h"

#include "cli/integrations/gitlab_check.h"

namespace quorate::cli {

void AddGitLabCommands(CommandLine& line) {
  auto& json = line.NewArguments<bool>();
  CLI::App* gitlab = AddGroup(line.app(), "gitlab", "Check the connection to GitLab.");
  line.AddClientCommand(*gitlab, "check",
                        "Have every node test GitLab's URL, the secret and its clock, and compare "
                        "the settings of all "
                        "nodes. Exit with 0 if all nodes answer and no problem is found.",
                        [&json](ApiClient& c) { return GitLabCheck(c, json); })
      ->add_flag("--json", json, "Print JSON.");
}

}  // namespace quorate::cli
