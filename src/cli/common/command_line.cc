#include "cli/common/command_line.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <exception>
#include <span>
#include <utility>

#include "base/edit_distance.h"
#include "cli/common/empty_values.h"
#include "cli/common/flag_names.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

constexpr int kExitFailed = 1;
constexpr int kExitUsage = 2;
constexpr std::chrono::seconds kServerTimeout{60};

int Complain(const Error& error, int exit_status) {
  fmt::print(stderr, "quorate: {}\n", EscapeControls(error.message()));
  return exit_status;
}

// People say both.
void AddSynonyms(CLI::App& group) {
  const std::vector<CLI::App*> commands = group.get_subcommands({});
  const auto has = [&commands](const char* name) {
    return std::ranges::any_of(commands,
                               [name](const CLI::App* one) { return one->check_name(name); });
  };
  const bool has_both = has("delete") && has("remove");
  for (CLI::App* command : commands) {
    if (!has_both && (command->get_name() == "delete" || command->get_name() == "remove")) {
      command->alias(command->get_name() == "delete" ? "remove" : "delete");
    }
    AddSynonyms(*command);
  }
}

// CLI11 only reports that a subcommand is missing.
std::optional<Error> FindUnknownCommand(const CLI::App& app, std::span<const char* const> words) {
  const CLI::App* group = &app;
  std::string path = app.get_name();
  for (const std::string word : words) {
    const std::vector<const CLI::App*> commands = group->get_subcommands({});
    if (commands.empty() || word.starts_with('-')) {
      break;
    }
    const auto known = std::ranges::find_if(
        commands, [&word](const CLI::App* one) { return one->check_name(word); });
    if (known != commands.end()) {
      group = *known;
      path += " " + word;
      continue;
    }
    const auto distance = [&word](const CLI::App* one) {
      return one->get_name().starts_with(word) || word.starts_with(one->get_name())
                 ? 1
                 : EditDistance(CLI::detail::to_lower(word), one->get_name());
    };
    const CLI::App* const nearest = *std::ranges::min_element(commands, {}, distance);
    const bool is_flag = &app == group && (word == "version" || word == "help");
    const std::string hint = is_flag ? fmt::format("did you mean '--{}'?", word)
                             : distance(nearest) <= 2
                                 ? fmt::format("did you mean '{}'?", nearest->get_name())
                                 : fmt::format("`{} --help` lists the commands", path);
    return Error(Code::kInvalidArgument, fmt::format("unknown command '{}'; {}", word, hint));
  }
  return std::nullopt;
}

// CLI11 reports what is missing or invalid first, although a misspelled option is often the cause. Call it after parsing.
std::optional<Error> FindUnknownOption(const CLI::App& command, const std::string& path) {
  for (const std::string& word : command.remaining()) {
    if (word == "--") {
      break;
    }
    if (word.size() < 2 || word[0] != '-' ||
        std::isdigit(static_cast<unsigned char>(word[1])) != 0) {
      continue;
    }
    const std::string name = word.substr(0, word.find('='));  // The value may be a secret.
    const auto distance = [&name](const CLI::Option* option) {
      const std::string known = option->get_name();
      const bool is_listed = known.starts_with("--") && !option->get_group().empty();
      return !is_listed                                   ? std::string::npos
             : name.size() > 4 && known.starts_with(name) ? 1
                                                          : EditDistance(name, known);
    };
    const std::vector<const CLI::Option*> options = command.get_options();
    const auto nearest = std::ranges::min_element(options, {}, distance);
    const std::string hint = nearest != options.end() && distance(*nearest) <= 2
                                 ? fmt::format("did you mean '{}'?", (*nearest)->get_name())
                                 : fmt::format("`{} --help` lists the options", path);
    return Error(Code::kInvalidArgument, fmt::format("unknown option '{}'; {}", name, hint));
  }
  const std::vector<CLI::App*> chosen = command.get_subcommands();
  return chosen.empty()
             ? std::nullopt
             : FindUnknownOption(*chosen.front(), path + " " + chosen.front()->get_name());
}

}  // namespace

CommandLine::CommandLine(const std::string& version) {
  app_.set_version_flag("--version", "quorate " + version);
  app_.require_subcommand(1);
}

CLI::App* CommandLine::AddCommand(CLI::App& parent, const std::string& name,
                                  const std::string& help, const Action& action) {
  return parent.add_subcommand(name, help)->callback([this, action] { Choose(action); });
}

CLI::App* CommandLine::AddClientCommand(CLI::App& parent, const std::string& name,
                                        const std::string& help, const ClientAction& action) {
  CLI::App* command = parent.add_subcommand(name, help);
  command
      ->add_option(
          "--server", server_,
          "URL of any node: http://, https://, or unix:PATH of its socket. The environment "
          "variable QUORATE_SERVER or the file ~/.config/quorate/server changes the default.")
      ->capture_default_str();
  return command->callback([this, action] { ChooseClient(action, kServerTimeout); });
}

void CommandLine::Choose(Action action, Action check) {
  action_ = std::move(action);
  check_ = std::move(check);
}

void CommandLine::ChooseClient(const ClientAction& action, std::chrono::seconds timeout) {
  const auto make_client = [this, timeout]() -> Status {
    client_ = QUORATE_TRY(ApiClient::Make(server_, timeout));
    return Ok();
  };
  Choose([this, action] { return action(*client_); }, make_client);
}

int CommandLine::Run(int argc, const char* const* argv) {
  AddSynonyms(app_);
  RefuseEmptyValues(app_);
  const auto words = std::span(argv, static_cast<std::size_t>(argc)).subspan(1);
  if (const std::optional<Error> unknown = FindUnknownCommand(app_, words)) {
    return Complain(*unknown, kExitUsage);
  }
  try {
    const std::vector<std::string> separated = SeparateEmptyValues(words);
    app_.parse(
        std::vector(separated.rbegin(), separated.rend()));  // CLI11 wants the last word first.
  } catch (const CLI::ParseError& error) {
    const std::optional<Error> unknown = FindUnknownOption(app_, app_.get_name());
    if (unknown && error.get_exit_code() != 0) {
      return Complain(*unknown, kExitUsage);
    }
    return app_.exit(error) == 0 ? 0 : kExitUsage;
  }
  if (const Status fit = check_ ? check_() : Ok(); !fit) {
    return Complain(fit.error(), kExitUsage);
  }
  const Status done = Act();
  return done
             ? 0
             : Complain(Error(done.error().code(), NameFlags(done.error().message())), kExitFailed);
}

// Turns exceptions into errors: the JSON library throws for some input of a server or a terminal.
Status CommandLine::Act() const {
  try {
    return action_();
  } catch (const std::exception& error) {
    return Error(Code::kInternal, error.what());
  }
}

CLI::App* AddGroup(CLI::App& parent, const std::string& name, const std::string& help) {
  return parent.add_subcommand(name, help)->require_subcommand(1);
}

}  // namespace quorate::cli
