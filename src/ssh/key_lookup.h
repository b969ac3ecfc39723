// Asks the server whether it knows a client's key, and words the answer for sshd.
//
// sshd can only accept or refuse a key, and a client reports a refusal as "Permission denied". So a key
// that cannot be verified is accepted, with a forced command that only prints the reason. That command
// never connects to the server.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

namespace quorate::ssh {

struct KeyLookup {
  std::string socket;  // Of the server, for SSH.
  std::string type;
  std::string blob;  // The key in base64.
  // For the socket, and again for the answer. sshd looks a key up twice, so a restart may take twice as long.
  std::chrono::milliseconds timeout{15'000};
};

// Returns the line of an authorized_keys file, or nothing if the server does not know the key. Blocks.
std::string AuthorizedKeyLine(const KeyLookup& lookup);

// What the forced command `quorate-ssh unavailable REASON` prints.
std::string UnavailableMessage(std::string_view reason_in_hex);

}  // namespace quorate::ssh
