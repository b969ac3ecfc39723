#include "cli/command_line.h"

#include <fmt/format.h>

#include <cstdio>
#include <exception>
#include <utility>

#include "cli/terminal.h"

namespace quorate::cli {
namespace {

constexpr int kExitFailed = 1;
constexpr int kExitUsage = 2;
constexpr std::chrono::seconds kServerTimeout{60};

int Complain(const Error& error, int exit_status) {
  fmt::print(stderr, "quorate: {}\n", EscapeControls(error.message()));
  return exit_status;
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
  try {
    app_.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app_.exit(error) == 0 ? 0 : kExitUsage;
  }
  if (const Status fit = check_ ? check_() : Ok(); !fit) {
    return Complain(fit.error(), kExitUsage);
  }
  const Status done = Act();
  return done ? 0 : Complain(done.error(), kExitFailed);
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
