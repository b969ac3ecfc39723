#include "archive/storage/cipher.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace quorate::archive {
namespace {

constexpr std::size_t kPiece = 64 << 10;

class CipherTest : public ::testing::Test {
 protected:
  // Passes `text` on in pieces of `step` bytes.
  std::string Seal(const std::string& text, std::size_t step) const {
    std::string sealed;
    Cipher::Encryption encryption(cipher_, "name", Into(sealed));
    for (std::size_t at = 0; at < text.size(); at += step) {
      EXPECT_TRUE(encryption.Write(text.substr(at, step)));
    }
    EXPECT_TRUE(encryption.Finish());
    return sealed;
  }
  Result<std::string> Open(const std::string& sealed, const std::string& name, std::size_t step) {
    std::string text;
    Cipher::Decryption decryption(cipher_, name, Into(text));
    for (std::size_t at = 0; at < sealed.size(); at += step) {
      QUORATE_TRY(decryption.Write(sealed.substr(at, step)));
    }
    QUORATE_TRY(decryption.Finish());
    return text;
  }
  static Cipher::Sink Into(std::string& text) {
    return [&text](std::string_view bytes) {
      text += bytes;
      return Ok();
    };
  }

  const Cipher cipher_ = Cipher::FromText(std::string(64, '7')).value();
};

TEST_F(CipherTest, AnyLengthInAnyPiecesComesBack) {
  for (const std::size_t size : {0UL, 1UL, kPiece - 1, kPiece, kPiece + 1, 2 * kPiece, 200'000UL}) {
    const std::string text(size, 'x');
    for (const std::size_t step : {7'777UL, kPiece, 1'000'000UL}) {
      const std::string sealed = Seal(text, step);
      EXPECT_EQ(Open(sealed, "name", 8'888).value(), text) << size << " in pieces of " << step;
    }
  }
}

TEST_F(CipherTest, WhatWasChangedCutOrMovedIsNotRead) {
  const std::string sealed = Seal(std::string(kPiece * 2, 'x'), kPiece);
  const auto is_damaged = [this](const std::string& bytes, const std::string& name = "name") {
    const auto opened = Open(bytes, name, kPiece);
    return !opened && opened.error().code() == Code::kCorruption;
  };
  EXPECT_TRUE(is_damaged(""));
  EXPECT_TRUE(is_damaged(sealed, "another"));
  EXPECT_TRUE(is_damaged(sealed + "x"));
  // The first piece alone, which is whole.
  EXPECT_TRUE(is_damaged(sealed.substr(0, sealed.size() - kPiece - 16)));
  for (std::size_t at = 0; at < sealed.size(); at += 9'999) {
    std::string changed = sealed;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    EXPECT_TRUE(is_damaged(changed)) << "byte " << at;
  }
}

TEST_F(CipherTest, TheSameTextNeverLooksTheSame) {
  EXPECT_NE(Seal("text", 4), Seal("text", 4));
}

}  // namespace
}  // namespace quorate::archive
