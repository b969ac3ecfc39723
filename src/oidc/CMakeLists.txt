find_package(absl REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
# Its file for pkg-config needs libjansson-dev, which Debian does not install with it.
find_library(CJOSE_LIBRARY cjose REQUIRED)

quorate_module(oidc COLD
  HEADERS fetch.h issuer.h issuers.h own_tokens.h person_claims.h provider.h provider_options.h refusal_log.h signed_token.h
  SOURCES fetch.cc issuer.cc issuers.cc own_tokens.cc person_claims.cc provider.cc refusal_log.cc signed_token.cc
  TESTS issuers_test.cc provider_test.cc signed_token_test.cc
  TEST_DEPS env_testing
  DEPS base env http_client access
  EXTERNAL OpenSSL::Crypto nlohmann_json::nlohmann_json
  PRIVATE_EXTERNAL absl::strings ${CJOSE_LIBRARY} fmt::fmt)

quorate_fuzzer(oidc signed_token_fuzz.cc CORPUS signed_token
  ONLY issuer.cc signed_token.cc LINK absl::strings ${CJOSE_LIBRARY} OpenSSL::Crypto nlohmann_json::nlohmann_json)
