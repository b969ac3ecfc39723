#include "access/ssh_keys.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace quorate::access {
namespace {

constexpr std::string_view kBlob =
    "AAAAC3NzaC1lZDI1NTE5AAAAIKbZ7p1YyQh3Lk2rW0dO0Zl7h1kQp4yQm1s3t5u7v9xB";

TEST(SshKeysTest, AreReadAsTheyAreWritten) {
  const std::string key = "ssh-ed25519 " + std::string(kBlob);
  for (const std::string& line :
       {key, key + " ann@laptop\n", key + " my ssh-rsa key", key + "\r\n", "  " + key}) {
    const Result<PublicKey> parsed = ParsePublicKey(line);
    ASSERT_TRUE(parsed) << line;
    EXPECT_EQ(parsed->type, "ssh-ed25519");
    EXPECT_EQ(parsed->blob, kBlob);
  }
}

TEST(SshKeysTest, SomethingElseIsNamed) {
  const auto why = [](std::string_view text) { return ParsePublicKey(text).error().message(); };
  EXPECT_THAT(why("-----BEGIN OPENSSH PRIVATE KEY-----\nb3Bl"), testing::HasSubstr("private key"));
  for (const std::string& bad :
       {std::string(), std::string("ssh-ed25519"), "ssh-rsa " + std::string(kBlob),
        std::string("ssh-ed25519 AAAA"), std::string("---- BEGIN SSH2 PUBLIC KEY ----")}) {
    EXPECT_THAT(why(bad), testing::HasSubstr("not a public key")) << bad;
  }
}

const std::string kEcdsaBlob =
    "AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBDp46gnN8u88mBBhHPcyaz/"
    "SQ71kyLNAGFH2kDhfGTQy+cwCDIGYD/VsCXib4TLKX/CDm/oj1yS2BeJCUurb5R8=";
const std::string kKeyLine = "ecdsa-sha2-nistp256 " + kEcdsaBlob + " ann@laptop\n";

TEST(SshKeysTest, WholeKeysAreTakenInAnyForm) {
  const std::string wrapped = kEcdsaBlob.substr(0, 60) + "\r\n" + kEcdsaBlob.substr(60);
  for (const std::string& text :
       {kKeyLine, "\xef\xbb\xbf" + kKeyLine, "\r\n  " + kKeyLine,
        "ecdsa-sha2-nistp256 " + wrapped + " ann@laptop",
        "---- BEGIN SSH2 PUBLIC KEY ----\r\nComment: \"a long\\\r\none\"\r\n" + wrapped +
            "\r\n---- END SSH2 PUBLIC KEY ----\r\n"}) {
    const Result<PublicKey> key = ParsePublicKey(text);
    ASSERT_TRUE(key) << text;
    EXPECT_EQ(key->type, "ecdsa-sha2-nistp256");
    EXPECT_EQ(key->blob, kEcdsaBlob);
    EXPECT_EQ(key->Fingerprint(),
              "SHA256:pGSWzB5fy31CYPFdfsM3D+KDAAseafT29SKwjbeEVk8");  // By ssh-keygen.
  }
}

TEST(SshKeysTest, NoBeginningOfAKeyIsTaken) {
  for (std::size_t size = 0; size < kEcdsaBlob.find('='); ++size) {
    EXPECT_FALSE(ParsePublicKey("ecdsa-sha2-nistp256 " + kEcdsaBlob.substr(0, size))) << size;
  }
}

TEST(SshKeysTest, ARefusalNamesItsCause) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {kKeyLine.substr(0, 120), "cut off"},
      {kKeyLine + kKeyLine, "several keys"},
      {"no-pty " + kKeyLine, "options"},
      {"PuTTY-User-Key-File-3: ssh-rsa", "private key"},
      {std::string("s\0s\0h\0", 6), "UTF-16"},
      {"ssh-rsa " + kEcdsaBlob, "not a public key"},
      {"", "not a public key"}};
  for (const auto& [text, cause] : cases) {
    const Result<PublicKey> key = ParsePublicKey(text);
    ASSERT_FALSE(key) << text;
    EXPECT_THAT(key.error().message(), testing::HasSubstr(cause));
  }
}

}  // namespace
}  // namespace quorate::access
