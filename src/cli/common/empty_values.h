// Refuses empty arguments. A script passes one for a variable that is not set, and a command would take it for a
// missing option: no limit, all repositories, the newest state.
#pragma once

#include <CLI/CLI.hpp>
#include <span>
#include <string>
#include <vector>

namespace quorate::cli {

// Makes an empty value a usage error for every option and positional argument of `command` and its subcommands. The
// exceptions are listed in the source file.
void RefuseEmptyValues(CLI::App& command);

// Turns "--option=" into "--option" and an empty word. CLI11 would take the next word as the value.
std::vector<std::string> SeparateEmptyValues(std::span<const char* const> words);

}  // namespace quorate::cli
