// Signatures of SSH. This file has OpenSSH's formats (PROTOCOL.key, PROTOCOL.sshsig), and OpenSSL does the cryptography.
#include <fmt/format.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "gitlab/signing/signing_key.h"

namespace quorate::gitlab {
namespace {

template <class T>
using OwnedBySsl = std::unique_ptr<T, void (*)(T*)>;

struct SshScheme {
  enum class Family : std::uint8_t { kEd25519, kRsa, kEcdsa };

  std::string_view key_type;
  std::string_view signature_type;
  Family family;
  const char* digest;
  const char* curve;
};

constexpr std::array<SshScheme, 5> kSshSchemes = {{
    {"ssh-ed25519", "ssh-ed25519", SshScheme::Family::kEd25519, nullptr, nullptr},
    {"ssh-rsa", "rsa-sha2-512", SshScheme::Family::kRsa, "SHA512", nullptr},
    {"ecdsa-sha2-nistp256", "ecdsa-sha2-nistp256", SshScheme::Family::kEcdsa, "SHA256", "P-256"},
    {"ecdsa-sha2-nistp384", "ecdsa-sha2-nistp384", SshScheme::Family::kEcdsa, "SHA384", "P-384"},
    {"ecdsa-sha2-nistp521", "ecdsa-sha2-nistp521", SshScheme::Family::kEcdsa, "SHA512", "P-521"},
}};

const unsigned char* BytesForSsl(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* SpaceForSsl(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

std::string SshString(std::string_view bytes) {
  std::string text;
  AppendBigEndian32(text, static_cast<std::uint32_t>(bytes.size()));
  return text.append(bytes);
}

// Empty if `rest` ends too early.
std::string_view TakeSshString(std::string_view& rest) {
  if (rest.size() < 4 || ReadBigEndian32(rest) > rest.size() - 4) {
    return rest = {};
  }
  const std::string_view text = rest.substr(4, ReadBigEndian32(rest));
  rest.remove_prefix(4 + text.size());
  return text;
}

void SkipSshBytes(std::string_view& rest, std::size_t count) {
  rest.remove_prefix(std::min(count, rest.size()));
}

OwnedBySsl<BIGNUM> TakeSshNumber(std::string_view& rest) {
  const std::string_view bytes = TakeSshString(rest);
  return {BN_bin2bn(BytesForSsl(bytes), static_cast<int>(bytes.size()), nullptr), BN_clear_free};
}

// The highest bit is the sign, so a zero byte may precede it.
std::string SshNumber(const BIGNUM* number) {
  std::string bytes(static_cast<std::size_t>(BN_num_bits(number) / 8 + 1), '\0');
  BN_bn2binpad(number, SpaceForSsl(bytes), static_cast<int>(bytes.size()));
  return SshString(bytes);
}

EVP_PKEY* KeyFromParameters(const char* algorithm, OSSL_PARAM_BLD* builder) {
  const OwnedBySsl<OSSL_PARAM> parameters(OSSL_PARAM_BLD_to_param(builder), OSSL_PARAM_free);
  const OwnedBySsl<EVP_PKEY_CTX> context(EVP_PKEY_CTX_new_from_name(nullptr, algorithm, nullptr),
                                         EVP_PKEY_CTX_free);
  EVP_PKEY* key = nullptr;
  if (parameters != nullptr && EVP_PKEY_fromdata_init(context.get()) == 1) {
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_KEYPAIR, parameters.get());
  }
  return key;
}

// `fields` follow the type in the private part of the file. Null: they are damaged.
EVP_PKEY* KeyFromSshFields(const SshScheme& scheme, std::string_view fields) {
  if (scheme.family == SshScheme::Family::kEd25519) {
    constexpr std::size_t kSeedBytes = 32;
    TakeSshString(fields);
    const std::string_view seed = TakeSshString(fields).substr(0, kSeedBytes);
    return EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, BytesForSsl(seed), seed.size());
  }
  const OwnedBySsl<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  if (scheme.family == SshScheme::Family::kRsa) {
    std::vector<OwnedBySsl<BIGNUM>> numbers;
    for (const char* name : {OSSL_PKEY_PARAM_RSA_N, OSSL_PKEY_PARAM_RSA_E, OSSL_PKEY_PARAM_RSA_D}) {
      OSSL_PARAM_BLD_push_BN(builder.get(), name,
                             numbers.emplace_back(TakeSshNumber(fields)).get());
    }
    return KeyFromParameters("RSA", builder.get());
  }
  TakeSshString(fields);  // The name of the curve.
  const std::string_view point = TakeSshString(fields);
  const OwnedBySsl<BIGNUM> secret = TakeSshNumber(fields);
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, scheme.curve, 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                   point.size());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_PRIV_KEY, secret.get());
  return KeyFromParameters("EC", builder.get());
}

// OpenSSL has the two numbers of ECDSA in DER.
std::string EcdsaForSsh(std::string_view der) {
  const unsigned char* next = BytesForSsl(der);
  const OwnedBySsl<ECDSA_SIG> pair(d2i_ECDSA_SIG(nullptr, &next, static_cast<long>(der.size())),
                                   ECDSA_SIG_free);
  return pair == nullptr
             ? ""
             : SshNumber(ECDSA_SIG_get0_r(pair.get())) + SshNumber(ECDSA_SIG_get0_s(pair.get()));
}

std::string EcdsaForSsl(std::string_view numbers) {
  const OwnedBySsl<ECDSA_SIG> pair(ECDSA_SIG_new(), ECDSA_SIG_free);
  BIGNUM* const first = TakeSshNumber(numbers).release();
  ECDSA_SIG_set0(pair.get(), first, TakeSshNumber(numbers).release());
  std::string der(static_cast<std::size_t>(std::max(i2d_ECDSA_SIG(pair.get(), nullptr), 0)), '\0');
  unsigned char* next = SpaceForSsl(der);
  i2d_ECDSA_SIG(pair.get(), &next);
  return der;
}

// The namespace, a reserved field, and the digest of the text.
std::string SshPurpose() {
  return SshString("git") + SshString("") + SshString("sha512");
}

std::string WhatSshSigns(std::string_view text) {
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned int size = 0;
  EVP_Digest(text.data(), text.size(), SpaceForSsl(digest), &size, EVP_sha512(), nullptr);
  return "SSHSIG" + SshPurpose() + SshString(digest.substr(0, size));
}

class SshKey final : public SigningKey {
 public:
  SshKey(const SshScheme& scheme, std::string_view public_part, OwnedBySsl<EVP_PKEY> key)
      : scheme_(scheme), public_part_(public_part), key_(std::move(key)) {}

  Result<std::string> Sign(std::string_view text) const override {
    constexpr std::size_t kLineBytes = 70;
    const std::string base64 =
        Base64Encode(Head() + SshString(SshString(scheme_.signature_type) +
                                        SshString(QUORATE_TRY(SignRaw(text)))));
    std::string armour = "-----BEGIN SSH SIGNATURE-----\n";
    for (std::size_t begin = 0; begin < base64.size(); begin += kLineBytes) {
      armour.append(base64, begin, kLineBytes).append("\n");
    }
    return armour + "-----END SSH SIGNATURE-----\n";
  }

  bool IsNamedIn(std::string_view signature) const override {
    return !AfterHead(signature).empty();
  }

  Result<bool> Verify(std::string_view signature, std::string_view text) const override {
    const std::string tail = AfterHead(signature);
    std::string_view rest = tail;
    std::string_view inner = TakeSshString(rest);
    if (TakeSshString(inner) != scheme_.signature_type) {
      return false;
    }
    const std::string_view value = TakeSshString(inner);
    const std::string raw = is_ecdsa() ? EcdsaForSsl(value) : std::string(value);
    const std::string data = WhatSshSigns(text);
    const OwnedBySsl<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    if (EVP_DigestVerifyInit_ex(context.get(), nullptr, scheme_.digest, nullptr, nullptr,
                                key_.get(), nullptr) != 1) {
      return Failure();
    }
    const bool holds = EVP_DigestVerify(context.get(), BytesForSsl(raw), raw.size(),
                                        BytesForSsl(data), data.size()) == 1;
    ERR_clear_error();
    return holds;
  }

  std::string public_key() const override {
    return fmt::format("{} {}\n", scheme_.key_type, Base64Encode(public_part_));
  }
  std::string identity() const override { return public_part_; }

 private:
  // An error that stays in the queue of this thread would be taken for that of a later TLS call.
  static Error Failure() {
    ERR_clear_error();
    return Error(Code::kInternal, "OpenSSL cannot use the key");
  }

  bool is_ecdsa() const { return scheme_.family == SshScheme::Family::kEcdsa; }

  // All signatures of this key begin so.
  std::string Head() const {
    std::string head = "SSHSIG";
    AppendBigEndian32(head, 1);
    return head + SshString(public_part_) + SshPurpose();
  }

  // Empty if the signature begins otherwise.
  std::string AfterHead(std::string_view signature) const {
    const std::string bytes = RemoveArmour(signature, "SSH SIGNATURE").value_or("");
    const std::string head = Head();
    return bytes.starts_with(head) ? bytes.substr(head.size()) : "";
  }

  Result<std::string> SignRaw(std::string_view text) const {
    const std::string data = WhatSshSigns(text);
    auto size = static_cast<std::size_t>(std::max(EVP_PKEY_get_size(key_.get()), 0));
    std::string raw(size, '\0');
    const OwnedBySsl<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    if (EVP_DigestSignInit_ex(context.get(), nullptr, scheme_.digest, nullptr, nullptr, key_.get(),
                              nullptr) != 1 ||
        EVP_DigestSign(context.get(), SpaceForSsl(raw), &size, BytesForSsl(data), data.size()) !=
            1) {
      return Failure();
    }
    raw.resize(size);
    return is_ecdsa() ? EcdsaForSsh(raw) : raw;
  }

  const SshScheme& scheme_;
  const std::string public_part_;
  const OwnedBySsl<EVP_PKEY> key_;
};

}  // namespace

Result<std::shared_ptr<const SigningKey>> LoadSshKey(std::string_view file) {
  constexpr std::string_view kMagic("openssh-key-v1\0", 15);
  const Error damaged(Code::kInvalidArgument, "the key of OpenSSH is damaged");
  const std::string bytes = RemoveArmour(file, "OPENSSH PRIVATE KEY").value_or("");
  QUORATE_TRY(bytes.starts_with(kMagic) ? Ok() : damaged);
  std::string_view rest = std::string_view(bytes).substr(kMagic.size());
  const std::string_view cipher = TakeSshString(rest);
  TakeSshString(rest);  // The function that derives a key from the passphrase, and its options.
  TakeSshString(rest);
  SkipSshBytes(rest, 4);  // The number of keys, which is 1.
  const std::string_view public_part = TakeSshString(rest);
  std::string_view fields = TakeSshString(rest);
  QUORATE_TRY(fields.empty() ? damaged : Ok());
  if (cipher != "none") {
    return Error(Code::kInvalidArgument,
                 "the key is encrypted; remove its passphrase with `ssh-keygen -p -N '' -f FILE`");
  }
  SkipSshBytes(fields, 8);  // They only show that the passphrase was right.
  const std::string_view type = TakeSshString(fields);
  const auto* const scheme = std::ranges::find(kSshSchemes, type, &SshScheme::key_type);
  if (scheme == kSshSchemes.end()) {
    return Error(Code::kInvalidArgument,
                 "this type of key is not supported; use ed25519, ecdsa or rsa");
  }
  OwnedBySsl<EVP_PKEY> secret(KeyFromSshFields(*scheme, fields), EVP_PKEY_free);
  QUORATE_TRY(secret == nullptr ? damaged : Ok());
  std::shared_ptr<const SigningKey> key =
      std::make_shared<SshKey>(*scheme, public_part, std::move(secret));
  QUORATE_TRY(QUORATE_TRY(key->Verify(QUORATE_TRY(key->Sign("test")), "test")) ? Ok() : damaged);
  return key;
}

}  // namespace quorate::gitlab
