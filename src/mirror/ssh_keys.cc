#include "mirror/ssh_keys.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <cstdint>
#include <initializer_list>
#include <memory>

#include "access/ssh_keys.h"
#include "base/bytes.h"
#include "base/secret_text.h"
#include "query/common/repo.h"

namespace quorate::mirror {
namespace {

std::string SshStrings(std::initializer_list<std::string_view> strings) {
  std::string bytes;
  for (const std::string_view one : strings) {
    AppendBigEndian32(bytes, static_cast<std::uint32_t>(one.size()));
    bytes += one;
  }
  return bytes;
}

// The format "openssh-key-v1", without encryption.
std::string PrivateKeyFile(const std::string& public_blob, const std::string& secret) {
  constexpr std::size_t kBlockBytes = 8;
  // It begins with two equal numbers, which show that it was decrypted.
  std::string section = std::string(8, '\0') + public_blob + SshStrings({secret, ""});
  for (char padding = 1; section.size() % kBlockBytes != 0; ++padding) {
    section += padding;
  }
  std::string file = std::string("openssh-key-v1") + '\0' + SshStrings({"none", "none", ""});
  AppendBigEndian32(file, 1);
  file += SshStrings({public_blob, section});
  return fmt::format("-----BEGIN {0}-----\n{1}\n-----END {0}-----", "OPENSSH PRIVATE KEY",
                     Base64Encode(file));
}

}  // namespace

Result<KeyPair> MakeKeyPair() {
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), &EVP_PKEY_free);
  std::size_t size = 32;
  std::string seed(size, '\0');
  std::string point(size, '\0');
  if (key == nullptr ||
      EVP_PKEY_get_raw_private_key(key.get(), reinterpret_cast<unsigned char*>(seed.data()),
                                   &size) != 1 ||
      EVP_PKEY_get_raw_public_key(key.get(), reinterpret_cast<unsigned char*>(point.data()),
                                  &size) != 1) {
    return Error(Code::kInternal, "OpenSSL cannot make an Ed25519 key");
  }
  const std::string blob = SshStrings({"ssh-ed25519", point});
  return KeyPair{.private_file = PrivateKeyFile(blob, seed + point),
                 .public_line = "ssh-ed25519 " + Base64Encode(blob)};
}

Result<std::string> KnownHostsOf(std::string_view text) {
  std::string known;
  while (!text.empty()) {
    const std::string_view line = TrimSecret(query::TakeLine(text));
    if (line.empty() || line.starts_with('#')) {
      continue;
    }
    Result<access::PublicKey> key = access::ParsePublicKey(line);
    if (!key) {
      key = access::ParsePublicKey(line.substr(line.find(' ') + 1));
    }
    if (!key) {
      known.clear();
      break;
    }
    known += fmt::format("* {} {}\n", key->type, key->blob);
  }
  if (known.empty()) {
    return Error(Code::kInvalidArgument,
                 "SSH needs --host-key with the public key of the other server, such as "
                 "'ssh-ed25519 AAAA...', or with a file that `ssh-keyscan HOST` has written");
  }
  return known;
}

}  // namespace quorate::mirror
