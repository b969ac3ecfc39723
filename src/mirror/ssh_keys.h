// The key of a mirror, and those of the host that it calls, as files for `ssh`.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::mirror {

struct KeyPair {
  std::string private_file;
  std::string public_line;  // "ssh-ed25519 AAAA..."
};
Result<KeyPair> MakeKeyPair();
// Takes Ed25519, ECDSA and RSA without a passphrase, in OpenSSH's format or in PEM. kInvalidArgument never quotes the text.
Result<KeyPair> AdoptKeyPair(std::string_view pasted);

// `text` has lines of known_hosts, which keep their hosts for `ssh` to match. A key alone counts for any host.
// kInvalidArgument names the line, and does not quote it.
Result<std::string> KnownHostsOf(std::string_view text);

}  // namespace quorate::mirror
