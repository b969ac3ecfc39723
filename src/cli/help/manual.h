// Writes the manual page quorate(1) from the command line's own help.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <string_view>

namespace quorate::cli {

// For man(1), in its format (man(7)).
std::string RenderManual(const CLI::App& app, std::string_view version);

}  // namespace quorate::cli
