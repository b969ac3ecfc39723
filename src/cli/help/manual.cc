#include "cli/help/manual.h"

#include <fmt/format.h>

#include <string_view>

namespace quorate::cli {
namespace {

// Text as troff prints it: no line may begin with a control character, and a minus is no hyphen.
std::string Escaped(std::string_view text) {
  std::string escaped = text.starts_with('.') || text.starts_with('\'') ? "\\&" : "";
  for (const char c : text) {
    if (c == '\\') {
      escaped += "\\e";
    } else if (c == '-') {
      escaped += "\\-";
    } else {
      escaped += c;
    }
  }
  return escaped;
}

void AddOptions(const CLI::App& command, std::string& page) {
  for (const CLI::Option* option : command.get_options()) {
    if (option->get_single_name() != "help") {
      page += fmt::format(".TP\n.B {}\n{}\n", Escaped(option->get_name(true, true)),
                          Escaped(option->get_description()));
    }
  }
}

void AddCommand(const CLI::App& command, const std::string& path, std::string& page) {
  const std::string name = path + " " + command.get_name();
  const auto children = command.get_subcommands({});
  if (children.empty() || command.get_require_subcommand_min() == 0) {
    page += fmt::format(".SS \"{}\"\n{}\n", Escaped(name), Escaped(command.get_description()));
    AddOptions(command, page);
  }
  for (const CLI::App* child : children) {
    AddCommand(*child, name, page);
  }
}

}  // namespace

std::string RenderManual(const CLI::App& app, std::string_view version) {
  std::string page = fmt::format(
      ".TH QUORATE 1 \"\" \"quorate {}\" \"User Commands\"\n.SH NAME\nquorate \\- transactional, "
      "replicated Git server\n.SH SYNOPSIS\n.B quorate\n.I COMMAND\n[options]\n.SH "
      "DESCRIPTION\nOne program is the server (quorate serve) and its client commands.\n.SH "
      "COMMANDS\n",
      Escaped(version));
  for (const CLI::App* command : app.get_subcommands({})) {
    AddCommand(*command, "quorate", page);
  }
  page +=
      ".SH ENVIRONMENT\n.TP\n.B QUORATE_SERVER\nThe server that the commands call, as \\-\\-server "
      "names it.\n.TP\n.B QUORATE_TOKEN\nThe token that they authenticate with. Without it they "
      "ask Git's credential helpers (gitcredentials(7)).\n.SH EXIT STATUS\n0: done. 1: failed, "
      "with a line on standard error. 2: the command line is wrong.\n.SH SEE ALSO\ngit(1), and the "
      "pages in /usr/share/doc/quorate, which README.md lists.\n";
  return page;
}

}  // namespace quorate::cli
