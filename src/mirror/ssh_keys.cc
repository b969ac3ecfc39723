#include "mirror/ssh_keys.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <optional>

#include "access/ssh_keys.h"
#include "access/ssh_private_key.h"
#include "base/bytes.h"
#include "base/secret_text.h"
#include "query/common/repo.h"

namespace quorate::mirror {
namespace {

using access::SshString;

constexpr std::string_view kOpenSshLabel = "OPENSSH PRIVATE KEY";

Error BadPrivateKey(std::string why) {
  return {Code::kInvalidArgument, std::move(why)};
}

std::string WithArmour(std::string_view label, std::string_view bytes) {
  constexpr std::size_t kLineBytes = 64;
  const std::string base64 = Base64Encode(bytes);
  std::string lines;
  for (std::size_t begin = 0; begin < base64.size(); begin += kLineBytes) {
    lines.append(base64, begin, kLineBytes).append("\n");
  }
  return fmt::format("-----BEGIN {0}-----\n{1}-----END {0}-----", label, lines);
}

// The format "openssh-key-v1", without encryption.
std::string Ed25519File(const access::SshPrivateKey& key) {
  constexpr std::size_t kBlockBytes = 8;
  std::size_t size = 32;
  std::string seed(size, '\0');
  EVP_PKEY_get_raw_private_key(key.secret.get(), access::SpaceForSsl(seed), &size);
  const std::string point = key.public_blob.substr(key.public_blob.size() - size);
  // It begins with two equal numbers, which show that it was decrypted.
  std::string section =
      std::string(8, '\0') + key.public_blob + SshString(seed + point) + SshString("");
  for (char padding = 1; section.size() % kBlockBytes != 0; ++padding) {
    section += padding;
  }
  std::string file =
      std::string("openssh-key-v1") + '\0' + SshString("none") + SshString("none") + SshString("");
  AppendBigEndian32(file, 1);
  return WithArmour(kOpenSshLabel, file + SshString(key.public_blob) + SshString(section));
}

// Before 9.6, `ssh` reads Ed25519 only in its own format.
Result<KeyPair> PairOf(const access::SshPrivateKey& key, std::string file = "") {
  constexpr int kRsaBitsMin = 1024;
  if (key.scheme->family == access::SshScheme::Family::kEd25519) {
    file = Ed25519File(key);
  } else if (key.scheme->family == access::SshScheme::Family::kRsa &&
             EVP_PKEY_get_bits(key.secret.get()) < kRsaBitsMin) {
    return BadPrivateKey("ssh refuses an RSA key of fewer than 1024 bits");
  }
  return KeyPair{
      .private_file = std::move(file),
      .public_line = fmt::format("{} {}", key.scheme->key_type, Base64Encode(key.public_blob))};
}

// A key from YAML is indented. One from a shell variable or from JSON has spaces or "\n" in place of its line ends.
std::optional<std::string> BytesOfPastedKey(std::string_view text, std::string_view label) {
  const std::string first = fmt::format("-----BEGIN {}-----", label);
  const std::size_t begin = text.find(first);
  const std::size_t end = text.find(fmt::format("-----END {}-----", label), begin);
  if (end == std::string_view::npos || end < begin + first.size()) {
    return std::nullopt;
  }
  std::string base64;
  for (std::size_t at = begin + first.size(); at < end; ++at) {
    if (text[at] == '\\') {
      ++at;
    } else if (std::isspace(static_cast<unsigned char>(text[at])) == 0) {
      base64 += text[at];
    }
  }
  return Base64Decode(base64);
}

Error WhyNoPrivateKey(std::string_view text) {
  const auto has = [text](std::string_view part) { return text.contains(part); };
  if (has("PuTTY-User-Key-File")) {
    return BadPrivateKey(
        "the key has PuTTY's format; convert it with `puttygen FILE -O private-openssh -o NEW`");
  }
  if (has("ENCRYPTED")) {
    return BadPrivateKey(
        "the key is encrypted; remove its passphrase with `ssh-keygen -p -N '' -f FILE`");
  }
  if (has("PUBLIC KEY") || access::ParsePublicKey(text)) {
    return BadPrivateKey("this is a public key; \"private_key\" needs the file without .pub");
  }
  if (has("DSA PRIVATE KEY")) {
    return BadPrivateKey("OpenSSH no longer takes DSA; use ed25519, ecdsa or rsa");
  }
  return BadPrivateKey(
      "this is not a private key for SSH, or it is damaged or cut off; give a whole file such as "
      "~/.ssh/id_ed25519");
}

Error NoHostKey(const std::string& cause) {
  return {Code::kInvalidArgument,
          fmt::format("SSH needs \"host_key\" with the public key of the other server, such as "
                      "'ssh-ed25519 AAAA...', or with what `ssh-keyscan HOST` has written{}{}",
                      cause.empty() ? "" : "; ", cause)};
}

std::string_view TakeField(std::string_view& line) {
  const std::string_view field = line.substr(0, line.find_first_of(" \t"));
  line = TrimSecret(line.substr(field.size()));
  return field;
}

// Takes "[MARKER] HOSTS TYPE KEY [COMMENT]" of sshd(8), or a key alone. Returns the line without its comment.
std::optional<std::string> KnownHostOf(std::string_view line) {
  const std::string_view marker = line.starts_with('@') ? TakeField(line) : "";
  const bool is_alone = marker.empty() && access::ParsePublicKey(line);
  const std::string_view hosts = is_alone ? "*" : TakeField(line);
  const Result<access::PublicKey> key = access::ParsePublicKey(line);
  if (!key || !(marker.empty() || marker == "@cert-authority" || marker == "@revoked")) {
    return std::nullopt;
  }
  return fmt::format("{}{}{} {} {}\n", marker, marker.empty() ? "" : " ", hosts, key->type,
                     key->blob);
}

}  // namespace

Result<KeyPair> MakeKeyPair() {
  return PairOf(QUORATE_TRY(access::MakeEd25519Key()));
}

Result<KeyPair> AdoptKeyPair(std::string_view pasted) {
  constexpr std::size_t kBytesMax = 16 << 10;
  constexpr auto kLabels = std::to_array<std::string_view>(
      {kOpenSshLabel, "RSA PRIVATE KEY", "EC PRIVATE KEY", "PRIVATE KEY"});
  const std::string text = KeyFileText(pasted);
  if (text.size() > kBytesMax) {
    return BadPrivateKey("this is too long for one private key");
  }
  for (const std::string_view label : kLabels) {
    if (const std::optional<std::string> bytes = BytesOfPastedKey(text, label)) {
      const std::string file = WithArmour(label, *bytes);
      return PairOf(QUORATE_TRY(label == kOpenSshLabel ? access::ReadOpenSshKey(file)
                                                       : access::ReadDerKey(*bytes)),
                    file);
    }
  }
  return WhyNoPrivateKey(text);
}

Result<std::string> KnownHostsOf(std::string_view text) {
  std::string known;
  bool trusts_any = false;
  for (int number = 1; !text.empty(); ++number) {
    const std::string_view line = TrimSecret(TakeLine(text));
    if (line.empty() || line.starts_with('#')) {
      continue;
    }
    const std::optional<std::string> entry = KnownHostOf(line);
    if (!entry) {
      return NoHostKey(fmt::format("line {} is no such key or line of known_hosts", number));
    }
    known += *entry;
    trusts_any = trusts_any || !entry->starts_with("@revoked ");
  }
  if (!trusts_any) {
    return NoHostKey(known.empty() ? "" : "all given keys are revoked");
  }
  return known;
}

}  // namespace quorate::mirror
