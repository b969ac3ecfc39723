// The options of the commands in access_commands.h.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>

#include "base/result.h"
#include "cli/access_commands.h"
#include "cli/api_client.h"

namespace quorate::cli {

// Adds a subcommand that calls a server.
using AddClientCommand =
    std::function<CLI::App*(CLI::App& parent, const std::string& name, const std::string& help,
                            const std::function<Status(ApiClient&)>& action)>;

// `arguments` outlives `app`.
void AddAccessCommands(CLI::App& app, AccessArguments& arguments, const AddClientCommand& add);

}  // namespace quorate::cli
