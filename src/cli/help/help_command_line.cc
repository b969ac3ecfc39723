#include "cli/help/help_command_line.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "cli/help/completion.h"
#include "cli/help/manual.h"

namespace quorate::cli {
namespace {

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

}  // namespace

void AddHelpCommands(CommandLine& line, const std::string& version) {
  CLI::App& app = line.app();
  auto& shell = line.NewArguments<std::string>();
  const auto complete = [&app, &shell]() -> Status {
    std::vector<CompletionEntry> entries;
    Collect(app, "", entries);
    fmt::print("{}", QUORATE_TRY(RenderCompletion(shell, entries)));
    return Ok();
  };
  line.AddCommand(app, "completion", "Print a completion script for a shell.", complete)
      ->add_option("SHELL", shell, "bash or zsh.")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh"}));
  line.AddCommand(app, "manual", "Print the manual page, for man(1).", [&app, version] {
    fmt::print("{}", RenderManual(app, version));
    return Ok();
  });
}

}  // namespace quorate::cli
