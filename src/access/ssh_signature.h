// Verifies the SSH signatures of Git's objects (OpenSSH's PROTOCOL.sshsig). Pure. OpenSSL does the cryptography.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quorate::access {

struct SshSignature {
  std::string key;   // The public key, in the encoding of RFC 4251. Anyone can name any key here.
  std::string hash;  // "sha256" or "sha512"
  std::string value;
};

// Returns nullopt unless `armour` is exactly one signature for the namespace "git".
std::optional<SshSignature> ParseSshSignature(std::string_view armour);

// Returns the bytes that a key signs for `text`. `hash` is "sha256" or "sha512".
std::string SshSignedData(std::string_view hash, std::string_view text);

// Whether the signature's key has signed `text`. Takes Ed25519 and ECDSA, also from security keys, and RSA with SHA-2.
// Like OpenSSH, it refuses RSA keys of less than 1024 bits, and does not demand that a security key was touched.
bool VerifySshSignature(const SshSignature& signature, std::string_view text);

}  // namespace quorate::access
