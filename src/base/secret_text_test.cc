#include "base/secret_text.h"

#include <gtest/gtest.h>

#include "base/to_utf8.h"

namespace quorate {
namespace {

using SecretList = std::vector<std::string>;

TEST(SecretTextTest, EncodingsAndLineEndsDoNotMatter) {
  for (const char* encoding : {"UTF-8", "UTF-16LE", "UTF-16BE"}) {
    for (const char* text : {"old\n\nvoilà\n", "old\r\n\r\nvoilà\r\n", "old\r\rvoilà\r"}) {
      const std::string file =
          Transcode(std::string("\ufeff") + text, "UTF-8", encoding).value_or("");
      EXPECT_EQ(SecretLines(file), (SecretList{"old", "voilà"})) << encoding;
      EXPECT_EQ(KeyFileText(file), "old\n\nvoilà\n") << encoding;
    }
  }
}

TEST(SecretTextTest, OnlyTheBlanksAroundASecretAreRemoved) {
  EXPECT_EQ(SecretLines("\u200b x\u00a0y #z\u00a0\t\n\t\n new\xa0"),
            (SecretList{"x\u00a0y #z", "new\xa0"}));
  EXPECT_EQ(SecretLines(" \n"), SecretList());
  EXPECT_EQ(KeyFileText("type\u00a0key"), "type key");
}

TEST(SecretTextTest, AChosenSecretKeepsItsBytes) {
  for (const char* secret : {"word\u00a0", "\xff\xfexy", "x\ry", "gr\xfcn"}) {
    EXPECT_EQ(SecretLines(std::string(secret) + " \r\n", Blanks::kAscii), SecretList{secret});
  }
}

TEST(SecretTextTest, ABinaryKeyIsUnchanged) {
  const std::string packet("\x95\x00\x58\x04\r\n\xa0 ", 8);
  EXPECT_EQ(KeyFileText(packet), packet);
}

TEST(SecretTextTest, JoinedFilesLoseAllTheirMarks) {
  EXPECT_EQ(KeyFileText("\ufeff-one\n\ufeff-two\n"), "-one\n-two\n");
}

}  // namespace
}  // namespace quorate
