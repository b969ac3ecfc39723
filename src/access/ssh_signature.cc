#include "access/ssh_signature.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <array>
#include <cstddef>

#include "access/ssh_private_key.h"
#include "base/bytes.h"
#include "base/digest.h"

namespace quorate::access {
namespace {

using enum SshScheme::Family;

constexpr std::string_view kSignatureMagic = "SSHSIG";
constexpr std::string_view kSignatureVersion("\0\0\0\1", 4);
constexpr int kRsaBitsMin = 1024;

constexpr auto kVerifiedSchemes = std::to_array<SshScheme>({
    {"ssh-ed25519", "ssh-ed25519", kEd25519, nullptr, nullptr},
    {"ssh-rsa", "rsa-sha2-256", kRsa, "SHA256", nullptr},
    {"ssh-rsa", "rsa-sha2-512", kRsa, "SHA512", nullptr},
    {"ecdsa-sha2-nistp256", "ecdsa-sha2-nistp256", kEcdsa, "SHA256", "P-256"},
    {"ecdsa-sha2-nistp384", "ecdsa-sha2-nistp384", kEcdsa, "SHA384", "P-384"},
    {"ecdsa-sha2-nistp521", "ecdsa-sha2-nistp521", kEcdsa, "SHA512", "P-521"},
    {"sk-ssh-ed25519@openssh.com", "sk-ssh-ed25519@openssh.com", kEd25519, nullptr, nullptr},
    {"sk-ecdsa-sha2-nistp256@openssh.com", "sk-ecdsa-sha2-nistp256@openssh.com", kEcdsa, "SHA256",
     "P-256"},
});

// The namespace, a reserved field, and the name of the hash.
std::string PurposeOfSignature(std::string_view hash) {
  return SshString("git") + SshString("") + SshString(hash);
}

// Unlike RemoveArmour(), this refuses all other text, which the signature would not cover.
std::string DecodeSignature(std::string_view armour) {
  constexpr std::string_view kBegin = "-----BEGIN SSH SIGNATURE-----\n";
  constexpr std::string_view kEnd = "-----END SSH SIGNATURE-----";
  armour.remove_suffix(armour.ends_with('\n') ? 1 : 0);
  if (!armour.starts_with(kBegin) || !armour.ends_with(kEnd)) {
    return "";
  }
  std::string base64(armour.substr(kBegin.size(), armour.size() - kBegin.size() - kEnd.size()));
  std::erase(base64, '\n');
  return Base64Decode(base64).value_or("");
}

// Takes the fields that follow the type of a key. Returns null if they are damaged.
EVP_PKEY* TakePublicKey(const SshScheme& scheme, std::string_view& fields) {
  if (scheme.family == kEd25519) {
    const std::string_view point = TakeSshString(fields);
    return EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, BytesForSsl(point), point.size());
  }
  const OwnedBySsl<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  if (scheme.family == kRsa) {
    const OwnedBySsl<BIGNUM> exponent = TakeSshNumber(fields);
    const OwnedBySsl<BIGNUM> modulus = TakeSshNumber(fields);
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
    return BN_num_bits(modulus.get()) < kRsaBitsMin ? nullptr
                                                    : KeyFromParameters("RSA", builder.get());
  }
  TakeSshString(fields);  // The name of the curve.
  const std::string_view point = TakeSshString(fields);
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, scheme.curve, 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                   point.size());
  return point.empty() ? nullptr : KeyFromParameters("EC", builder.get());
}

// OpenSSL takes the two numbers of ECDSA in DER. Returns "" if other bytes follow them.
std::string EcdsaForSsl(std::string_view numbers) {
  const OwnedBySsl<ECDSA_SIG> pair(ECDSA_SIG_new(), ECDSA_SIG_free);
  BIGNUM* const first = TakeSshNumber(numbers).release();
  ECDSA_SIG_set0(pair.get(), first, TakeSshNumber(numbers).release());
  std::string der(static_cast<std::size_t>(std::max(i2d_ECDSA_SIG(pair.get(), nullptr), 0)), '\0');
  unsigned char* next = SpaceForSsl(der);
  i2d_ECDSA_SIG(pair.get(), &next);
  return numbers.empty() ? der : "";
}

bool VerifyWithKey(const SshScheme& scheme, EVP_PKEY* key, std::string_view value,
                   std::string_view data) {
  std::string raw = scheme.family == kEcdsa ? EcdsaForSsl(value) : std::string(value);
  if (scheme.family == kRsa) {  // Some agents omit leading zeros.
    const auto size = static_cast<std::size_t>(EVP_PKEY_get_size(key));
    raw.insert(0, size - std::min(size, raw.size()), '\0');
  }
  const OwnedBySsl<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  return EVP_DigestVerifyInit_ex(context.get(), nullptr, scheme.digest, nullptr, nullptr, key,
                                 nullptr) == 1 &&
         EVP_DigestVerify(context.get(), BytesForSsl(raw), raw.size(), BytesForSsl(data),
                          data.size()) == 1;
}

}  // namespace

std::optional<SshSignature> ParseSshSignature(std::string_view armour) {
  const std::string bytes = DecodeSignature(armour);
  const std::string head = std::string(kSignatureMagic).append(kSignatureVersion);
  std::string_view rest = std::string_view(bytes).substr(std::min(head.size(), bytes.size()));
  SshSignature signature;
  signature.key = TakeSshString(rest);
  TakeSshString(rest);
  TakeSshString(rest);
  signature.hash = TakeSshString(rest);
  signature.value = TakeSshString(rest);
  // Encoding the fields again checks the head, the namespace and the end.
  if ((signature.hash != "sha256" && signature.hash != "sha512") ||
      bytes != head + SshString(signature.key) + PurposeOfSignature(signature.hash) +
                   SshString(signature.value)) {
    return std::nullopt;
  }
  return signature;
}

std::string SshSignedData(std::string_view hash, std::string_view text) {
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned int size = 0;
  EVP_Digest(text.data(), text.size(), SpaceForSsl(digest), &size,
             hash == "sha256" ? EVP_sha256() : EVP_sha512(), nullptr);
  digest.resize(size);
  return std::string(kSignatureMagic) + PurposeOfSignature(hash) + SshString(digest);
}

bool VerifySshSignature(const SshSignature& signature, std::string_view text) {
  constexpr std::size_t kFlagsAndCounterBytes = 5;
  std::string_view fields = signature.key;
  std::string_view rest = signature.value;
  const std::string_view key_type = TakeSshString(fields);
  const std::string_view signature_type = TakeSshString(rest);
  const std::string_view value = TakeSshString(rest);
  const auto* const scheme = std::ranges::find_if(kVerifiedSchemes, [&](const SshScheme& one) {
    return one.key_type == key_type && one.signature_type == signature_type;
  });
  const bool is_security_key = key_type.starts_with("sk-");
  if (scheme == kVerifiedSchemes.end() || value.empty() ||
      rest.size() != (is_security_key ? kFlagsAndCounterBytes : 0)) {
    return false;
  }
  const OwnedBySsl<EVP_PKEY> key(TakePublicKey(*scheme, fields), EVP_PKEY_free);
  std::string data = SshSignedData(signature.hash, text);
  if (is_security_key) {  // It also signs the name of its application, its flags and its counter (PROTOCOL.u2f).
    data =
        std::string(Sha256(TakeSshString(fields)).view()).append(rest).append(Sha256(data).view());
  }
  const bool holds = key != nullptr && VerifyWithKey(*scheme, key.get(), value, data);
  ERR_clear_error();  // A later TLS call of this thread would take the error for its own.
  return holds;
}

}  // namespace quorate::access
