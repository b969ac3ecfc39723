#include "cli/integrations/hook_command_line.h"

#include "cli/integrations/hook_commands.h"
#include "cli/integrations/webhook_commands.h"

namespace quorate::cli {
namespace {

void AddOnRefusal(CLI::App& command, std::string& choice, const std::string& refusal) {
  command
      .add_option("--on-refusal", choice,
                  "After " + refusal + ": retry the event while later ones wait, or skip it.")
      ->check(CLI::IsMember({"retry", "skip"}))
      ->capture_default_str();
}

}  // namespace

void AddWebhookCommands(CommandLine& line) {
  auto& arguments = line.NewArguments<WebhookArguments>();
  CLI::App* webhook = AddGroup(line.app(), "webhook", "Manage webhooks.");
  CLI::App* add =
      line.AddClientCommand(*webhook, "add", "Call a URL after each push.",
                            [&arguments](ApiClient& c) { return WebhookAdd(c, arguments); });
  add->add_option("NAME", arguments.name)->required();
  add->add_option("URL", arguments.url)->required();
  add->add_option("--scope", arguments.scope,
                  "A repository, 'group/' for all below it, or '*' for everything.")
      ->required();
  add->add_option("--secret", arguments.secret, "The key that signs the requests.");
  AddOnRefusal(*add, arguments.on_refusal, "a 4xx other than 408 and 429");
  CLI::App* list =
      line.AddClientCommand(*webhook, "list", "List webhooks.",
                            [&arguments](ApiClient& c) { return WebhookList(c, arguments); });
  list->add_option("REPOSITORY", arguments.repository,
                   "Show their delivery state for this repository. With 'group/' or '*', show the "
                   "failures there.");
  list->add_flag("--json", arguments.json, "Print JSON.");
  CLI::App* redeliver = line.AddClientCommand(
      *webhook, "redeliver", "Retry pending events now, or send earlier ones again.",
      [&arguments](ApiClient& c) { return WebhookRedeliver(c, arguments); });
  redeliver->add_option("NAME", arguments.name)->required();
  redeliver->add_option("REPOSITORY", arguments.repository)->required();
  redeliver->add_option("--from", arguments.from, "Send again from this log entry on.");
  CLI::App* skip = line.AddClientCommand(
      *webhook, "skip", "Give up the event that fails, so that later ones are sent.",
      [&arguments](ApiClient& c) { return WebhookSkip(c, arguments); });
  skip->add_option("NAME", arguments.name, "As `webhook list REPOSITORY` shows it.")->required();
  skip->add_option("REPOSITORY", arguments.repository)->required();
  line.AddClientCommand(*webhook, "remove", "Remove a webhook.",
                        [&arguments](ApiClient& c) { return WebhookRemove(c, arguments); })
      ->add_option("NAME", arguments.name)
      ->required();
}

void AddHookCommands(CommandLine& line) {
  auto& arguments = line.NewArguments<HookArguments>();
  CLI::App* hook = AddGroup(line.app(), "hook", "Manage server-side hook scripts.");
  CLI::App* set =
      line.AddClientCommand(*hook, "set", "Install a script on all nodes.",
                            [&arguments](ApiClient& c) { return HookSet(c, arguments); });
  CLI::App* show =
      line.AddClientCommand(*hook, "show", "Print a script.",
                            [&arguments](ApiClient& c) { return HookShow(c, arguments); });
  CLI::App* remove =
      line.AddClientCommand(*hook, "remove", "Remove a script.",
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
  AddOnRefusal(*set, arguments.on_refusal, "post-receive exits with another status than 0");
  line.AddClientCommand(*hook, "list", "List scripts.",
                        [&arguments](ApiClient& c) { return HookList(c, arguments); })
      ->add_flag("--json", arguments.json, "Print JSON.");
}

}  // namespace quorate::cli
