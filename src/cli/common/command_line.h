// CommandLine: the tree of commands of the program `quorate`. The files *_command_line.cc add their
// commands to it, and Run() parses the arguments and runs the chosen command.
#pragma once

#include <CLI/CLI.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

class CommandLine {
 public:
  using Action = std::function<Status()>;
  using ClientAction = std::function<Status(ApiClient&)>;

  explicit CommandLine(const std::string& version);

  CommandLine(const CommandLine&) = delete;
  CommandLine& operator=(const CommandLine&) = delete;

  CLI::App& app() { return app_; }
  // The value of `--server`.
  std::string& server() { return server_; }

  // Returns an object for the values of options. It lives as long as the command line.
  template <class Arguments>
  Arguments& NewArguments() {
    const auto arguments = std::make_shared<Arguments>();
    arguments_.push_back(arguments);
    return *arguments;
  }

  // Adds a command that calls no server.
  CLI::App* AddCommand(CLI::App& parent, const std::string& name, const std::string& help,
                       const Action& action);
  // Adds a command with the option `--server`.
  CLI::App* AddClientCommand(CLI::App& parent, const std::string& name, const std::string& help,
                             const ClientAction& action);
  // Adds such a command for a function that takes the values of its options, from NewArguments().
  template <class Arguments>
  CLI::App* AddClientCommand(CLI::App& parent, const std::string& name, const std::string& help,
                             Status (*action)(ApiClient&, const Arguments&), Arguments& arguments) {
    return AddClientCommand(parent, name, help, [action, &arguments](ApiClient& client) {
      return action(client, arguments);
    });
  }

  // For a command with a callback of its own: sets what Run() does. `check` makes the checks that
  // CLI11 cannot make, and has no side effects. Its errors are usage errors.
  void Choose(Action action, Action check = nullptr);
  void ChooseClient(const ClientAction& action, std::chrono::seconds timeout);

  // Returns the exit status: 0 done, 1 failed, 2 wrong usage. Prints errors to standard error.
  int Run(int argc, const char* const* argv);

 private:
  Status Act() const;

  std::vector<std::shared_ptr<void>> arguments_;
  std::string server_ = DefaultServer();
  CLI::App app_{"A transactional Git server, replicated with Raft.", "quorate"};
  Action check_;
  Action action_;
  std::optional<ApiClient> client_;  // Set by check_.
};

// Returns a check of an option that refuses a value with the error of `parse`.
template <class Parse>
CLI::Validator AcceptedBy(Parse parse) {
  const auto check = [parse](const std::string& text) {
    const auto parsed = parse(text);
    return parsed ? std::string() : parsed.error().message();
  };
  return {check, ""};
}

// Adds a command that only has subcommands.
CLI::App* AddGroup(CLI::App& parent, const std::string& name, const std::string& help);

}  // namespace quorate::cli
