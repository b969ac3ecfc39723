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

void AddWebhookSettings(CLI::App& command, WebhookArguments& arguments) {
  command.add_option("--secret", arguments.secret, "The key that signs the requests.");
  command
      .add_option("--authorization-file", arguments.authorization_file,
                  "A file with the value of the Authorization header, such as 'Bearer TOKEN'; - "
                  "reads standard input.")
      ->type_name("FILE");
  command.add_flag("--feed", arguments.feed,
                   "Also send what `quorate events` lists for its scope.");
  AddOnRefusal(command, arguments.on_refusal, "a 4xx other than 408 and 429");
}

void AddWebhookSet(CommandLine& line, CLI::App& webhook) {
  auto& arguments = line.NewArguments<WebhookArguments>();
  arguments.on_refusal.clear();
  CLI::App* set = line.AddClientCommand(
      webhook, "set", "Change the URL or the secrets of a webhook. Its waiting events stay.",
      WebhookSet, arguments);
  set->add_option("NAME", arguments.name)->required();
  set->add_option("--url", arguments.url, "The new receiver.")->type_name("URL");
  AddWebhookSettings(*set, arguments);
  set->add_flag("--no-secret", arguments.no_secret, "Stop signing the requests.")
      ->excludes("--secret");
  set->add_flag("--no-feed", arguments.no_feed, "Send only pushes.")->excludes("--feed");
  set->add_flag("--no-authorization", arguments.no_authorization,
                "Stop sending an Authorization header.")
      ->excludes("--authorization-file");
  set->add_flag(
      "--adopt", arguments.adopt,
      "Take over and resume the webhook of a deleted user. Any other change does that too.");
  set->parse_complete_callback([&arguments] {
    if (!arguments.adopt && arguments.url.empty() && arguments.secret.empty() &&
        arguments.authorization_file.empty() && arguments.on_refusal.empty() && !arguments.feed &&
        !arguments.no_feed && !arguments.no_secret && !arguments.no_authorization) {
      throw CLI::RequiredError("A setting to change, such as --url,");
    }
  });
}

}  // namespace

void AddWebhookCommands(CommandLine& line) {
  auto& arguments = line.NewArguments<WebhookArguments>();
  CLI::App* webhook = AddGroup(line.app(), "webhook", "Manage webhooks.");
  CLI::App* add =
      line.AddClientCommand(*webhook, "add", "Call a URL after each push.", WebhookAdd, arguments);
  add->add_option("NAME", arguments.name)->required();
  add->add_option("URL", arguments.url)->required();
  add->add_option("--scope", arguments.scope,
                  "A repository, 'group/' for all below it, or '*' for everything.")
      ->required();
  AddWebhookSettings(*add, arguments);
  AddWebhookSet(line, *webhook);
  CLI::App* list =
      line.AddClientCommand(*webhook, "list", "List webhooks.", WebhookList, arguments);
  list->add_option("REPOSITORY", arguments.repository,
                   "Show their delivery state for this repository. With 'group/' or '*', show the "
                   "failures there.");
  list->add_flag("--json", arguments.json, "Print JSON.");
  CLI::App* redeliver = line.AddClientCommand(
      *webhook, "redeliver", "Retry pending events now, or send earlier ones again.",
      WebhookRedeliver, arguments);
  redeliver->add_option("NAME", arguments.name)->required();
  redeliver->add_option("REPOSITORY", arguments.repository)->required();
  redeliver->add_option("--from", arguments.from, "Send again from this log entry on.");
  CLI::App* skip = line.AddClientCommand(
      *webhook, "skip", "Give up the event that fails, so that later ones are sent.", WebhookSkip,
      arguments);
  skip->add_option("NAME", arguments.name, "As `webhook list REPOSITORY` shows it.")->required();
  skip->add_option("REPOSITORY", arguments.repository)->required();
  line.AddClientCommand(*webhook, "remove", "Remove a webhook.", WebhookRemove, arguments)
      ->add_option("NAME", arguments.name)
      ->required();
}

void AddHookCommands(CommandLine& line) {
  auto& arguments = line.NewArguments<HookArguments>();
  CLI::App* hook = AddGroup(line.app(), "hook", "Manage server-side hook scripts.");
  CLI::App* set =
      line.AddClientCommand(*hook, "set", "Install a script on all nodes.", HookSet, arguments);
  CLI::App* show = line.AddClientCommand(*hook, "show", "Print a script.", HookShow, arguments);
  CLI::App* remove =
      line.AddClientCommand(*hook, "remove", "Remove a script.", HookRemove, arguments);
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
  line.AddClientCommand(*hook, "list", "List scripts.", HookList, arguments)
      ->add_flag("--json", arguments.json, "Print JSON.");
}

}  // namespace quorate::cli
