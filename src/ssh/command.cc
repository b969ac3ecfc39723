#include "ssh/command.h"

#include <algorithm>
#include <cstddef>

namespace quorate::ssh {
namespace {

std::string_view WithoutSpacesAround(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

// No name has a backslash, so a shell's rules apply to a text with one.
std::string UnquotedIfWhole(std::string_view text) {
  const bool is_quoted = (text.starts_with('\'') && text.ends_with('\'')) ||
                         (text.starts_with('"') && text.ends_with('"')) || text.contains('\\');
  const Result<std::vector<std::string>> words = SplitCommand(text);
  return is_quoted && words && words->size() == 1 ? words->front() : std::string(text);
}

}  // namespace

Result<std::vector<std::string>> SplitCommand(std::string_view line) {
  std::vector<std::string> words;
  char quote = '\0';
  bool in_word = false;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (quote == '\0' && c == ' ') {
      in_word = false;
      continue;
    }
    if (!in_word) {
      words.emplace_back();
      in_word = true;
    }
    if (c == quote) {
      quote = '\0';
    } else if (quote == '\0' && (c == '\'' || c == '"')) {
      quote = c;
    } else if (quote != '\'' && c == '\\' && i + 1 < line.size()) {
      words.back() += line[++i];
    } else {
      words.back() += c;
    }
  }
  if (quote != '\0') {
    return Error(Code::kInvalidArgument, "the command has a quote that is not closed");
  }
  return words;
}

Result<LfsCommand> ParseLfsArguments(std::string_view text) {
  text = WithoutSpacesAround(text);
  const std::size_t space = std::min(text.rfind(' '), text.size());
  LfsCommand command{.path = UnquotedIfWhole(WithoutSpacesAround(text.substr(0, space))),
                     .operation = UnquotedIfWhole(WithoutSpacesAround(text.substr(space)))};
  if (command.operation != "download" && command.operation != "upload") {
    return Error(Code::kInvalidArgument, "usage: git-lfs-authenticate REPOSITORY download|upload");
  }
  return command;
}

std::string RepositoryIn(std::string_view path) {
  if (path.starts_with('/')) {  // ssh:// URLs send one.
    path.remove_prefix(1);
  }
  if (path.ends_with('/')) {
    path.remove_suffix(1);
  }
  if (path.ends_with(".git")) {
    path.remove_suffix(4);
  }
  return std::string(path);
}

}  // namespace quorate::ssh
