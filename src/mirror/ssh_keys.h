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

// Each line of `text` has a public key, perhaps after the name of a host. kInvalidArgument.
Result<std::string> KnownHostsOf(std::string_view text);

}  // namespace quorate::mirror
