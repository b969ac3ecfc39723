// Cipher encrypts the files of an archive with AES-256-GCM. It works in pieces, so memory is
// bounded. Decryption detects a file that was changed, truncated or swapped with another one. See
// docs/formats/archive.md.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::archive {

class Cipher {
 public:
  using Sink = std::function<Status(std::string_view bytes)>;

  // `text` is the contents of a key file: 64 hexadecimal digits, as `openssl rand -hex 32` prints
  // them.
  static Result<Cipher> FromText(std::string_view text);

  // Returns a value that identifies the key without revealing it.
  std::string Fingerprint(const std::string& archive_id) const;

  // Returns 64 hexadecimal digits that represent `text` in a file name without revealing it.
  std::string Disguise(std::string_view text) const;

  // Returns the size of a file of `plain_bytes` after its encryption.
  static std::uint64_t SealedSize(std::uint64_t plain_bytes);

  // Encrypts one file. `name` is its path within the archive, and decryption needs the same name.
  class Encryption {
   public:
    Encryption(const Cipher& cipher, std::string name, Sink sink);
    Status Write(std::string_view bytes);
    // Call it once, after the last Write().
    Status Finish();

   private:
    Status Seal(bool last);

    const std::string name_;
    const Sink sink_;
    const std::string salt_;
    const std::string key_;
    std::uint64_t pieces_ = 0;
    std::string plain_;
  };

  // Decrypts one file. Calls fail with kCorruption if the file was changed or has another key.
  class Decryption {
   public:
    // With kPassesOn, the sink also receives the pieces that fail authentication.
    enum class OnDamage : std::uint8_t { kFails, kPassesOn };
    Decryption(const Cipher& cipher, std::string name, Sink sink,
               OnDamage on_damage = OnDamage::kFails)
        : cipher_(cipher), name_(std::move(name)), sink_(std::move(sink)), on_damage_(on_damage) {}
    Status Write(std::string_view bytes);
    Status Finish();

   private:
    Status Open(bool last);

    const Cipher& cipher_;
    const std::string name_;
    const Sink sink_;
    const OnDamage on_damage_;
    // The key of this file. It is empty until the file's header has arrived.
    std::string key_;
    std::uint64_t pieces_ = 0;
    std::string sealed_;
  };

 private:
  explicit Cipher(std::string key) : key_(std::move(key)) {}
  std::string KeyOf(std::string_view name, std::string_view salt) const;

  std::string key_;
};

}  // namespace quorate::archive
