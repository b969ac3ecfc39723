// Shell completion scripts, generated from the command line's definition.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::cli {

// One command with its possible arguments.
struct CompletionEntry {
  std::string path;                // "repo create", or "" for the top.
  std::vector<std::string> words;  // Subcommands and options.
};

// `shell` is "bash" or "zsh"; kInvalidArgument otherwise.
Result<std::string> RenderCompletion(std::string_view shell,
                                     const std::vector<CompletionEntry>& entries);

}  // namespace quorate::cli
