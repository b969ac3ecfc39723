#include "cli/repo/quota_command_line.h"

#include "base/byte_size.h"
#include "cli/repo/quota_commands.h"

namespace quorate::cli {
namespace {

void AddSizeOption(CLI::App& command, const std::string& name, std::optional<std::uint64_t>& bytes,
                   const std::string& help) {
  command
      .add_option_function<std::string>(
          name, [&bytes](const std::string& text) { bytes = ParseByteSize(text); }, help)
      ->type_name("SIZE")
      ->check([](const std::string& text) -> std::string {
        return ParseByteSize(text) ? "" : "expected a whole number with k, m, g or t, such as 20g";
      });
}

}  // namespace

void AddQuotaCommands(CommandLine& line) {
  auto& arguments = line.NewArguments<QuotaArguments>();
  CLI::App* quota = AddGroup(line.app(), "quota", "Limit the size and number of repositories.");
  CLI::App* set = line.AddClientCommand(
      *quota, "set", "Set the limits of a scope, replacing all that it had.", QuotaSet, arguments);
  CLI::App* list =
      line.AddClientCommand(*quota, "list", "List quotas and their usage.", QuotaList, arguments);
  CLI::App* remove = line.AddClientCommand(*quota, "remove", "Remove the limits of a scope.",
                                           QuotaRemove, arguments);
  for (CLI::App* command : {set, remove}) {
    command
        ->add_option("SCOPE", arguments.scope,
                     "A repository, 'group/' for all below it, or '*' for everything.")
        ->required();
  }
  AddSizeOption(*set, "--total", arguments.total_bytes,
                "The size of all its repositories together, such as 500g.");
  AddSizeOption(*set, "--each", arguments.each_bytes, "The size of each repository, such as 20g.");
  set->add_option("--repositories", arguments.repositories, "The number of repositories.");
  for (CLI::App* command : {set, list, remove}) {
    command->add_flag("--json", arguments.json, "Print JSON.");
  }
}

}  // namespace quorate::cli
