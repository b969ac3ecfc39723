#include "archive/storage/cipher.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hmac.h"
#include "base/secret_text.h"

namespace quorate::archive {
namespace {

constexpr std::string_view kEncryptedLine = "quorate encrypted 1\n";
constexpr std::size_t kKeyBytes = 32;
constexpr std::size_t kSaltBytes = 16;
constexpr std::size_t kPieceBytes = 64 << 10;
constexpr std::size_t kTagBytes = 16;
constexpr std::size_t kNonceBytes = 12;

using Context = std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)>;

unsigned char* Raw(std::string& bytes) {
  return reinterpret_cast<unsigned char*>(bytes.data());
}
const unsigned char* Raw(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

// Each file has a key of its own, so the number of a piece is never used twice with one key.
std::string NonceOf(std::uint64_t piece, bool last) {
  std::string nonce(kNonceBytes - sizeof piece - 1, '\0');
  nonce.push_back(last ? '\1' : '\0');
  AppendBigEndian64(nonce, piece);
  return nonce;
}

std::string NewSalt() {
  std::string salt(kSaltBytes, '\0');
  QUORATE_CHECK(RAND_bytes(Raw(salt), static_cast<int>(salt.size())) == 1);
  return salt;
}

Error Tampered(const std::string& name) {
  return Error(Code::kCorruption,
               fmt::format("{}: the file was changed, or has another key", name));
}

}  // namespace

Result<Cipher> Cipher::FromText(std::string_view text) {
  std::optional<std::string> key = HexDecode(TrimSecret(KeyFileText(text)));
  if (!key || key->size() != kKeyBytes) {
    return Error(Code::kInvalidArgument,
                 "a key must have 64 hexadecimal digits; `openssl rand -hex 32` makes one");
  }
  return Cipher(*std::move(key));
}

std::string Cipher::Fingerprint(const std::string& archive_id) const {
  constexpr std::size_t kDigits = 16;
  return HexEncode(HmacSha256(key_, "quorate archive " + archive_id)).substr(0, kDigits);
}

std::string Cipher::Disguise(std::string_view text) const {
  return HexEncode(HmacSha256(key_, fmt::format("quorate name {}", text)));
}

std::uint64_t Cipher::SealedSize(std::uint64_t plain_bytes) {
  const std::uint64_t pieces =
      std::max<std::uint64_t>((plain_bytes + kPieceBytes - 1) / kPieceBytes, 1);
  return kEncryptedLine.size() + kSaltBytes + plain_bytes + pieces * kTagBytes;
}

std::string Cipher::KeyOf(std::string_view name, std::string_view salt) const {
  return HmacSha256(key_, fmt::format("quorate file {}{}", salt, name));
}

Cipher::Encryption::Encryption(const Cipher& cipher, std::string name, Sink sink)
    : name_(std::move(name)),
      sink_(std::move(sink)),
      salt_(NewSalt()),
      key_(cipher.KeyOf(name_, salt_)) {
}

Status Cipher::Encryption::Write(std::string_view bytes) {
  while (!bytes.empty()) {
    if (plain_.size() == kPieceBytes) {  // More follows, so it is not the last one.
      QUORATE_TRY(Seal(false));
    }
    const std::string_view some = bytes.substr(0, kPieceBytes - plain_.size());
    plain_ += some;
    bytes.remove_prefix(some.size());
  }
  return Ok();
}

Status Cipher::Encryption::Finish() {
  return Seal(true);
}

Status Cipher::Encryption::Seal(bool last) {
  if (pieces_ == 0) {
    QUORATE_TRY(sink_(std::string(kEncryptedLine) + salt_));
  }
  const Context context(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  const std::string nonce = NonceOf(pieces_++, last);
  std::string sealed(plain_.size() + kTagBytes, '\0');
  int size = 0;
  int rest = 0;
  QUORATE_CHECK(EVP_EncryptInit_ex(context.get(), EVP_aes_256_gcm(), nullptr,
                                   Raw(std::string_view(key_)),
                                   Raw(std::string_view(nonce))) == 1 &&
                EVP_EncryptUpdate(context.get(), Raw(sealed), &size, Raw(std::string_view(plain_)),
                                  static_cast<int>(plain_.size())) == 1 &&
                EVP_EncryptFinal_ex(context.get(), Raw(sealed) + size, &rest) == 1 &&
                EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes,
                                    Raw(sealed) + plain_.size()) == 1);
  plain_.clear();
  return sink_(sealed);
}

Status Cipher::Decryption::Write(std::string_view bytes) {
  constexpr std::size_t kSealedBytes = kPieceBytes + kTagBytes;
  constexpr std::size_t kHeadBytes = kEncryptedLine.size() + kSaltBytes;
  while (!bytes.empty()) {
    const std::size_t whole = key_.empty() ? kHeadBytes : kSealedBytes;
    if (sealed_.size() == whole) {
      QUORATE_TRY(Open(false));
    }
    const std::size_t space = (key_.empty() ? kHeadBytes : kSealedBytes) - sealed_.size();
    const std::string_view some = bytes.substr(0, space);
    sealed_ += some;
    bytes.remove_prefix(some.size());
    if (key_.empty() && sealed_.size() == kHeadBytes) {
      if (!sealed_.starts_with(kEncryptedLine) && on_damage_ == OnDamage::kFails) {
        return Tampered(name_);
      }
      key_ = cipher_.KeyOf(name_, std::string_view(sealed_).substr(kEncryptedLine.size()));
      sealed_.clear();
    }
  }
  return Ok();
}

Status Cipher::Decryption::Finish() {
  return Open(true);
}

Status Cipher::Decryption::Open(bool last) {
  if (key_.empty() || sealed_.size() < kTagBytes) {
    return Tampered(name_);
  }
  const Context context(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  const std::string nonce = NonceOf(pieces_++, last);
  const std::size_t plain_bytes = sealed_.size() - kTagBytes;
  std::string plain(plain_bytes, '\0');
  int size = 0;
  int rest = 0;
  const bool whole =
      EVP_DecryptInit_ex(context.get(), EVP_aes_256_gcm(), nullptr, Raw(std::string_view(key_)),
                         Raw(std::string_view(nonce))) == 1 &&
      EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG, kTagBytes,
                          Raw(sealed_) + plain_bytes) == 1 &&
      EVP_DecryptUpdate(context.get(), Raw(plain), &size, Raw(std::string_view(sealed_)),
                        static_cast<int>(plain_bytes)) == 1 &&
      EVP_DecryptFinal_ex(context.get(), Raw(plain) + size, &rest) == 1;
  sealed_.clear();
  return whole || on_damage_ == OnDamage::kPassesOn ? sink_(plain) : Status(Tampered(name_));
}

}  // namespace quorate::archive
