#include "peer/certificates.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <chrono>
#include <fstream>
#include <memory>
#include <string>

#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"
#include "peer/make_certificates.h"

namespace quorate::peer {
namespace {

// The certificates of MakeNodeCertificate() have ECDSA keys.
std::string MakeEd25519Key() {
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free);
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new(BIO_s_mem()), BIO_free);
  PEM_write_bio_PrivateKey(text.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(text.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

// As `openssl x509 -req` makes it.
std::string WithoutKeyIdentifier(const std::string& certificate, const KeyPair& authority) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new(BIO_s_mem()), BIO_free);
  BIO_puts(text.get(), (certificate + authority.key).c_str());
  const std::unique_ptr<X509, decltype(&X509_free)> parsed(
      PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr), X509_free);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(text.get(), nullptr, nullptr, nullptr), EVP_PKEY_free);
  X509_EXTENSION_free(X509_delete_ext(
      parsed.get(), X509_get_ext_by_NID(parsed.get(), NID_authority_key_identifier, -1)));
  X509_sign(parsed.get(), key.get(), EVP_sha256());
  PEM_write_bio_X509(text.get(), parsed.get());
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(text.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

// The parameter is true for the connections between nodes, and false for HTTPS.
class CertificatesTest : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    std::ofstream(folder_.path() + "/ca.crt") << authority_.certificate;
    Install(MakePair());
  }
  KeyPair MakePair() const {
    return MakeNodeCertificate(authority_, "127.0.0.1", std::chrono::hours(1)).value();
  }
  void Install(const KeyPair& pair) const {
    std::ofstream(files_.cert) << pair.certificate;
    std::ofstream(files_.key) << pair.key;
  }

  const env::TemporaryFolder folder_;
  env::PosixFileSystem disk_;
  const KeyPair authority_ = MakeAuthority("test", std::chrono::hours(1)).value();
  CertificateTimes times_;
  std::string refusal_;
  const CertificateFiles files_{
      .ca = GetParam() ? folder_.path() + "/ca.crt" : "",
      .cert = folder_.path() + "/node.crt",
      .key = folder_.path() + "/node.key",
      .events = {.on_use = [this](const CertificateTimes& times) { times_ = times; },
                 .on_refusal = [this](const std::string& reason) { refusal_ = reason; }}};
  Certificates certificates_{files_, disk_};
};

TEST_P(CertificatesTest, KeepsTheFormerPairUntilTheKeyMatches) {
  ASSERT_TRUE(certificates_.Load().value());
  const std::string former = certificates_.fingerprint();
  const KeyPair renewed = MakePair();
  for (const std::string& other_key : {MakePair().key, MakeEd25519Key()}) {
    Install({.certificate = renewed.certificate, .key = other_key});
    const Result<bool> loaded = certificates_.Load();
    ASSERT_FALSE(loaded);
    EXPECT_THAT(loaded.error().message(), testing::HasSubstr(files_.key));
    EXPECT_EQ(certificates_.fingerprint(), former);
    EXPECT_EQ(refusal_, loaded.error().message());
  }
  Install(renewed);
  ASSERT_TRUE(certificates_.Load().value());
  EXPECT_NE(certificates_.fingerprint(), former);
  EXPECT_EQ(refusal_, "");
  EXPECT_EQ(std::chrono::round<std::chrono::hours>(times_.expiry - times_.begin).count(), 2);
}

TEST_P(CertificatesTest, TwoAuthoritiesMayHaveOneName) {
  ASSERT_TRUE(certificates_.Load().value());
  const KeyPair second = MakeAuthority("test", std::chrono::hours(1)).value();
  std::ofstream(folder_.path() + "/ca.crt") << authority_.certificate << second.certificate;
  for (const KeyPair& authority : {second, authority_}) {
    KeyPair pair = MakeNodeCertificate(authority, "127.0.0.1", std::chrono::hours(1)).value();
    pair.certificate = WithoutKeyIdentifier(pair.certificate, authority);
    Install(pair);
    EXPECT_TRUE(certificates_.Load()) << refusal_;
  }
}

TEST_P(CertificatesTest, ARefusalEndsWhenTheFormerFilesReturn) {
  const KeyPair pair = MakePair();
  Install(pair);
  ASSERT_TRUE(certificates_.Load().value());
  ASSERT_TRUE(disk_.RemoveAll(files_.key));
  EXPECT_FALSE(certificates_.Load());
  EXPECT_THAT(refusal_, testing::HasSubstr(files_.key));
  Install(pair);
  EXPECT_FALSE(certificates_.Load().value());
  EXPECT_EQ(refusal_, "");
}

TEST_P(CertificatesTest, ANodeKeepsAValidCertificateButNotAnInvalidOne) {
  const KeyPair expired = MakeNodeCertificate(authority_, "a", std::chrono::hours(-1)).value();
  const KeyPair foreign = MakeNodeCertificate(MakeAuthority("other", std::chrono::hours(1)).value(),
                                              "a", std::chrono::hours(1))
                              .value();
  for (const KeyPair& pair : {expired, foreign, MakePair()}) {
    Install(pair);
    EXPECT_TRUE(certificates_.Load().value());
  }
  for (const KeyPair& pair : {expired, foreign}) {
    Install(pair);
    EXPECT_EQ(certificates_.Load().has_value(), !GetParam());
    EXPECT_EQ(refusal_.empty(), !GetParam());
  }
}

TEST_P(CertificatesTest, RefusesAKeyOfAnotherTypeAtTheStart) {
  std::ofstream(files_.key) << MakeEd25519Key();
  const Result<bool> loaded = certificates_.Load();
  ASSERT_FALSE(loaded);
  EXPECT_THAT(loaded.error().message(), testing::HasSubstr("does not match the certificate"));
}

INSTANTIATE_TEST_SUITE_P(BetweenNodes, CertificatesTest, testing::Bool());

}  // namespace
}  // namespace quorate::peer
