// A private key of an issuer, which a test makes for itself.
#pragma once

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "oidc/signed_token.h"

namespace quorate::oidc {

class TestKey {
 public:
  static TestKey Rsa(std::string id, unsigned int bits = 2048) {
    return {std::move(id), "RS256", EVP_RSA_gen(bits)};
  }
  static TestKey Ec(std::string id) { return {std::move(id), "ES256", EVP_EC_gen("P-256")}; }

  // The public key.
  nlohmann::json Jwk() const {
    nlohmann::json jwk = {{"kid", id_}, {"alg", algorithm_}, {"use", "sig"}};
    if (algorithm_ == "RS256") {
      jwk["kty"] = "RSA";
      jwk["n"] = Base64Url(Number(OSSL_PKEY_PARAM_RSA_N));
      jwk["e"] = Base64Url(Number(OSSL_PKEY_PARAM_RSA_E));
    } else {
      jwk["kty"] = "EC";
      jwk["crv"] = "P-256";
      jwk["x"] = Base64Url(Number(OSSL_PKEY_PARAM_EC_PUB_X, 32));
      jwk["y"] = Base64Url(Number(OSSL_PKEY_PARAM_EC_PUB_Y, 32));
    }
    return jwk;
  }

  std::string Token(const nlohmann::json& claims) const {
    return Token(claims, {{"alg", algorithm_}, {"kid", id_}, {"typ", "JWT"}});
  }
  // With a header that may not fit the key.
  std::string Token(const nlohmann::json& claims, const nlohmann::json& header) const {
    const std::string text = Base64Url(header.dump()) + "." + Base64Url(claims.dump());
    return text + "." + Base64Url(Sign(text));
  }

 private:
  TestKey(std::string id, std::string algorithm, EVP_PKEY* key)
      : id_(std::move(id)), algorithm_(std::move(algorithm)), key_(key, EVP_PKEY_free) {
    QUORATE_CHECK(key != nullptr);
  }

  std::string Number(const char* name, int size_min = 0) const {
    BIGNUM* number = nullptr;
    QUORATE_CHECK(EVP_PKEY_get_bn_param(key_.get(), name, &number) == 1);
    std::string bytes = Bytes(number, size_min);
    BN_free(number);
    return bytes;
  }
  static std::string Bytes(const BIGNUM* number, int size_min) {
    std::string bytes(static_cast<std::size_t>(std::max(BN_num_bytes(number), size_min)), '\0');
    BN_bn2binpad(number, reinterpret_cast<unsigned char*>(bytes.data()),
                 static_cast<int>(bytes.size()));
    return bytes;
  }

  std::string Sign(std::string_view text) const {
    const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(),
                                                                     EVP_MD_CTX_free);
    const auto* const data = reinterpret_cast<const unsigned char*>(text.data());
    std::size_t size = 0;
    QUORATE_CHECK(EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get()) ==
                      1 &&
                  EVP_DigestSign(context.get(), nullptr, &size, data, text.size()) == 1);
    std::vector<unsigned char> signature(size);
    QUORATE_CHECK(EVP_DigestSign(context.get(), signature.data(), &size, data, text.size()) == 1);
    if (algorithm_ == "RS256") {
      return {signature.begin(), signature.begin() + static_cast<std::ptrdiff_t>(size)};
    }
    const unsigned char* at = signature.data();
    ECDSA_SIG* const numbers = d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(size));
    std::string raw = Bytes(ECDSA_SIG_get0_r(numbers), 32) + Bytes(ECDSA_SIG_get0_s(numbers), 32);
    ECDSA_SIG_free(numbers);
    return raw;
  }

  std::string id_;
  std::string algorithm_;
  std::shared_ptr<EVP_PKEY> key_;
};

inline std::string KeySetOf(const std::vector<TestKey>& keys) {
  nlohmann::json list = nlohmann::json::array();
  for (const TestKey& key : keys) {
    list.push_back(key.Jwk());
  }
  return nlohmann::json{{"keys", std::move(list)}}.dump();
}

}  // namespace quorate::oidc
