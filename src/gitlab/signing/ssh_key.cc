// Signatures of SSH. This file has OpenSSH's format (PROTOCOL.sshsig), and OpenSSL does the cryptography.
#include <fmt/format.h>
#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "access/ssh_private_key.h"
#include "access/ssh_signature.h"
#include "base/bytes.h"
#include "base/secret_text.h"
#include "gitlab/signing/signing_key.h"

namespace quorate::gitlab {
namespace {

using access::BytesForSsl;
using access::OwnedBySsl;
using access::SpaceForSsl;
using access::SshNumber;
using access::SshScheme;
using access::SshString;

// OpenSSL has the two numbers of ECDSA in DER.
std::string EcdsaForSsh(std::string_view der) {
  const unsigned char* next = BytesForSsl(der);
  const OwnedBySsl<ECDSA_SIG> pair(d2i_ECDSA_SIG(nullptr, &next, static_cast<long>(der.size())),
                                   ECDSA_SIG_free);
  return pair == nullptr
             ? ""
             : SshNumber(ECDSA_SIG_get0_r(pair.get())) + SshNumber(ECDSA_SIG_get0_s(pair.get()));
}

// The namespace, a reserved field, and the digest of the text.
std::string SshPurpose() {
  return SshString("git") + SshString("") + SshString("sha512");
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
    const std::optional<access::SshSignature> parsed = access::ParseSshSignature(signature);
    return parsed && parsed->key == public_part_ && access::VerifySshSignature(*parsed, text);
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
    const std::string data = access::SshSignedData("sha512", text);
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
  access::SshPrivateKey read = QUORATE_TRY(access::ReadOpenSshKey(file));
  std::shared_ptr<const SigningKey> key =
      std::make_shared<SshKey>(*read.scheme, read.public_blob, std::move(read.secret));
  if (!QUORATE_TRY(key->Verify(QUORATE_TRY(key->Sign("test")), "test"))) {
    return Error(Code::kInvalidArgument, "the key of OpenSSH is damaged");
  }
  return key;
}

}  // namespace quorate::gitlab
