// quorate-ssh: the program that sshd runs. See docs/operating/ssh.md.
//
//   quorate-ssh keys USER TYPE KEY   AuthorizedKeysCommand: prints the line for a client's key
//   quorate-ssh session ID           serves the owner of a key
//   quorate-ssh unavailable REASON   tells a client why its key could not be verified, and fails
#include <fmt/format.h>

#include <csignal>
#include <cstdlib>
#include <string>
#include <vector>

#include "ssh/key_lookup.h"
#include "ssh/session.h"

namespace {

std::string Variable(const char* name, const char* otherwise = "") {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe)
  return value == nullptr ? otherwise : value;
}

}  // namespace

int main(int argc, char** argv) {
  using quorate::ssh::AuthorizedKeyLine;
  using quorate::ssh::RunSession;
  using quorate::ssh::UnavailableMessage;
  std::signal(SIGPIPE, SIG_IGN);
  const std::vector<std::string> words(argv + 1, argv + argc);
  const std::string socket = Variable("QUORATE_SSH_SOCKET", "/run/quorate/ssh.sock");
  quorate::Status done;
  if (words.size() == 4 && words[0] == "keys") {
    fmt::print("{}", AuthorizedKeyLine({.socket = socket, .type = words[2], .blob = words[3]}));
  } else if (words.size() == 2 && words[0] == "unavailable") {
    done = quorate::Error(quorate::Code::kUnavailable, UnavailableMessage(words[1]));
  } else if (words.size() == 2 && words[0] == "session") {
    done = RunSession({.socket = socket,
                       .key = words[1],
                       .command = Variable("SSH_ORIGINAL_COMMAND"),
                       .git_protocol = Variable("GIT_PROTOCOL")});
  } else {
    fmt::print(
        stderr,
        "usage: quorate-ssh keys USER TYPE KEY | session ID | unavailable REASON   (for sshd)\n");
    return 2;
  }
  if (!done) {
    fmt::print(stderr, "quorate: {}\n", done.error().message());
  }
  return done ? 0 : 1;
}
