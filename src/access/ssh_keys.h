// Public keys of SSH clients, as ssh-keygen writes them and as people paste them.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::access {

struct PublicKey {
  std::string type;  // "ssh-ed25519"
  std::string blob;  // In base64, as sshd writes it.

  // "SHA256:...", as `ssh-keygen -l` prints it.
  std::string Fingerprint() const;
};

// Takes "ssh-ed25519 AAAA... ann@laptop", also if it is wrapped or follows empty lines or a byte order mark, and the form of
// RFC 4716 that PuTTY saves. kInvalidArgument names what else the text is.
Result<PublicKey> ParsePublicKey(std::string_view text);

}  // namespace quorate::access
