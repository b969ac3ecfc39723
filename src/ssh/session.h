// One SSH session: what sshd runs for a client after it has checked the client's key.
//
// The session speaks Git's protocol with the client on its standard input and output, and HTTP with the
// server. So the server needs no second way to fetch and push.
#pragma once

#include <unistd.h>

#include <cstddef>
#include <string>

#include "base/result.h"

namespace quorate::ssh {

struct SessionOptions {
  std::string socket;        // Of the server, for SSH.
  std::string key;           // The SHA-256 of the client's key, in hexadecimal.
  std::string command;       // SSH_ORIGINAL_COMMAND
  std::string git_protocol;  // GIT_PROTOCOL, which the client may set.
  int input = STDIN_FILENO;  // From the client.
  int output = STDOUT_FILENO;
  std::size_t request_bytes_max = 256
                                  << 20;  // Of one fetch request; the server has the same limit.
};

// Returns when the client has its answer.
Status RunSession(const SessionOptions& options);

}  // namespace quorate::ssh
