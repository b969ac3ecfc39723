// Private keys of SSH in OpenSSH's format (PROTOCOL.key) and in PEM, and the encodings of RFC 4251. Pure.
// OpenSSL does the cryptography. No error quotes a key. libssh 0.10 cannot replace this parser: it has no function that
// signs, and it fails to export the secret of an RSA key in OpenSSH's format, or either half of an Ed25519 key in PKCS #8.
#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::access {

template <class T>
using OwnedBySsl = std::unique_ptr<T, void (*)(T*)>;

inline const unsigned char* BytesForSsl(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
inline unsigned char* SpaceForSsl(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

std::string SshString(std::string_view bytes);
std::string SshNumber(const BIGNUM* number);
// Empty if `rest` ends too early.
std::string_view TakeSshString(std::string_view& rest);
OwnedBySsl<BIGNUM> TakeSshNumber(std::string_view& rest);

// Returns a public or private key that the caller owns, or null if the parameters are damaged.
EVP_PKEY* KeyFromParameters(const char* algorithm, OSSL_PARAM_BLD* builder);

struct SshScheme {
  enum class Family : std::uint8_t { kEd25519, kRsa, kEcdsa };

  std::string_view key_type;
  std::string_view signature_type;
  Family family;
  const char* digest;
  const char* curve;
};

struct SshPrivateKey {
  const SshScheme* scheme;
  std::string public_blob;
  OwnedBySsl<EVP_PKEY> secret;
};

// kInvalidArgument: the key is damaged or encrypted, or is not one of Ed25519, ECDSA and RSA.
Result<SshPrivateKey> ReadOpenSshKey(std::string_view file);
// Takes PKCS #1, PKCS #8 and SEC 1 in DER. Fails likewise.
Result<SshPrivateKey> ReadDerKey(std::string_view der);
Result<SshPrivateKey> MakeEd25519Key();

}  // namespace quorate::access
