#include "access/ssh_private_key.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/objects.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/secret_text.h"

namespace quorate::access {
namespace {

constexpr std::array<SshScheme, 5> kSshSchemes = {{
    {"ssh-ed25519", "ssh-ed25519", SshScheme::Family::kEd25519, nullptr, nullptr},
    {"ssh-rsa", "rsa-sha2-512", SshScheme::Family::kRsa, "SHA512", nullptr},
    {"ecdsa-sha2-nistp256", "ecdsa-sha2-nistp256", SshScheme::Family::kEcdsa, "SHA256", "P-256"},
    {"ecdsa-sha2-nistp384", "ecdsa-sha2-nistp384", SshScheme::Family::kEcdsa, "SHA384", "P-384"},
    {"ecdsa-sha2-nistp521", "ecdsa-sha2-nistp521", SshScheme::Family::kEcdsa, "SHA512", "P-521"},
}};

Error UnsupportedKeyType() {
  return {Code::kInvalidArgument, "this type of key is not supported; use ed25519, ecdsa or rsa"};
}

void SkipSshBytes(std::string_view& rest, std::size_t count) {
  rest.remove_prefix(std::min(count, rest.size()));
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

// Empty if the key has no such parameter.
std::string NumberOfKey(const EVP_PKEY* key, const char* name) {
  BIGNUM* found = nullptr;
  EVP_PKEY_get_bn_param(key, name, &found);
  const OwnedBySsl<BIGNUM> number(found, BN_free);
  return number == nullptr ? "" : SshNumber(number.get());
}

std::string PointOfKey(const EVP_PKEY* key) {
  constexpr std::size_t kBytesMax = 133;  // Of P-521.
  std::string point(kBytesMax, '\0');
  std::size_t size = 0;
  EVP_PKEY_get_octet_string_param(key, OSSL_PKEY_PARAM_PUB_KEY, SpaceForSsl(point), point.size(),
                                  &size);
  return point.substr(0, size);
}

bool HasScheme(const EVP_PKEY* key, const SshScheme& scheme) {
  if (scheme.family != SshScheme::Family::kEcdsa) {
    return EVP_PKEY_is_a(key, scheme.family == SshScheme::Family::kRsa ? "RSA" : "ED25519") == 1;
  }
  std::array<char, 64> group{};
  return EVP_PKEY_get_group_name(key, group.data(), group.size(), nullptr) == 1 &&
         OBJ_sn2nid(group.data()) == EC_curve_nist2nid(scheme.curve);
}

std::string PublicBlobOf(EVP_PKEY* key, const SshScheme& scheme) {
  std::string blob = SshString(scheme.key_type);
  if (scheme.family == SshScheme::Family::kRsa) {
    return blob + NumberOfKey(key, OSSL_PKEY_PARAM_RSA_E) + NumberOfKey(key, OSSL_PKEY_PARAM_RSA_N);
  }
  if (scheme.family == SshScheme::Family::kEcdsa) {
    EVP_PKEY_set_utf8_string_param(key, OSSL_PKEY_PARAM_EC_POINT_CONVERSION_FORMAT, "uncompressed");
    blob += SshString(scheme.key_type.substr(scheme.key_type.rfind('-') + 1));
  }
  return blob + SshString(PointOfKey(key));
}

// An error that stays in the queue of this thread would be taken for that of a later TLS call.
Result<SshPrivateKey> WithPublicBlob(OwnedBySsl<EVP_PKEY> secret) {
  const auto* const scheme = std::ranges::find_if(
      kSshSchemes, [&secret](const SshScheme& one) { return HasScheme(secret.get(), one); });
  std::string blob = scheme == kSshSchemes.end() ? "" : PublicBlobOf(secret.get(), *scheme);
  ERR_clear_error();
  if (blob.empty()) {
    return UnsupportedKeyType();
  }
  return SshPrivateKey{scheme, std::move(blob), std::move(secret)};
}

}  // namespace

std::string SshString(std::string_view bytes) {
  std::string text;
  AppendBigEndian32(text, static_cast<std::uint32_t>(bytes.size()));
  return text.append(bytes);
}

std::string_view TakeSshString(std::string_view& rest) {
  if (rest.size() < 4 || ReadBigEndian32(rest) > rest.size() - 4) {
    return rest = {};
  }
  const std::string_view text = rest.substr(4, ReadBigEndian32(rest));
  rest.remove_prefix(4 + text.size());
  return text;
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

Result<SshPrivateKey> ReadOpenSshKey(std::string_view file) {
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
    return UnsupportedKeyType();
  }
  OwnedBySsl<EVP_PKEY> secret(KeyFromSshFields(*scheme, fields), EVP_PKEY_free);
  ERR_clear_error();
  QUORATE_TRY(secret == nullptr ? damaged : Ok());
  SshPrivateKey key = QUORATE_TRY(WithPublicBlob(std::move(secret)));
  QUORATE_TRY(key.public_blob == public_part ? Ok() : damaged);
  return key;
}

Result<SshPrivateKey> ReadDerKey(std::string_view der) {
  const unsigned char* next = BytesForSsl(der);
  OwnedBySsl<EVP_PKEY> secret(d2i_AutoPrivateKey(nullptr, &next, static_cast<long>(der.size())),
                              EVP_PKEY_free);
  ERR_clear_error();
  if (secret == nullptr) {
    return Error(Code::kInvalidArgument, "the key is damaged");
  }
  return WithPublicBlob(std::move(secret));
}

Result<SshPrivateKey> MakeEd25519Key() {
  OwnedBySsl<EVP_PKEY> secret(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free);
  if (secret == nullptr) {
    return Error(Code::kInternal, "OpenSSL cannot make an Ed25519 key");
  }
  return WithPublicBlob(std::move(secret));
}

}  // namespace quorate::access
