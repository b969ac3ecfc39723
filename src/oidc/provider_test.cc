#include "oidc/provider.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "env/posix/file_system.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/loggers.h"
#include "env/testing/manual_env.h"
#include "oidc/person_claims.h"
#include "oidc/testing/test_key.h"

namespace quorate::oidc {
namespace {

using Json = nlohmann::json;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

ProviderOptions ExampleProvider() {
  return {.issuer = "https://id.example",
          .client_id = "git",
          .client_secret = "s+t",
          .server_url = "https://git.example",
          .user_claim = "preferred_username",
          .groups_claim = "groups",
          .groups = {{"Eng", "dev"}, {"Ops", "dev"}, {"Ops", "ops"}}};
}

class ProviderTest : public ::testing::Test {
 protected:
  void SetUp() override {
    provider_.Start();
    env_.RunUntilIdle();
  }

  http_client::Response Answer(const http_client::Request& request) {
    if (request.url == "/token") {
      form_ = request.body.value_or("");
      return {.status = 200, .body = Json{{"id_token", id_token_}, {"access_token", "a"}}.dump()};
    }
    if (request.url == "/info") {
      return info_;
    }
    return {.status = 200, .body = request.url == "/keys" ? KeySetOf({key_}) : description_.dump()};
  }

  // Returns the name and the groups, or the error. `changes` apply to the claims of a good token.
  std::string SignIn(const Json& changes, const TestKey* key = nullptr) {
    Provider::Attempt attempt;
    provider_.Begin([&attempt](const Result<Provider::Attempt>& begun) { attempt = *begun; });
    env_.RunUntilIdle();
    Json claims = {{"iss", "https://id.example"},
                   {"aud", "git"},
                   {"sub", "7"},
                   {"exp", env_.WallUnix() / std::chrono::seconds(1) + 60},
                   {"nonce", attempt.url.substr(attempt.url.find("nonce=") + 6, 43)},
                   {"preferred_username", "Ann"},
                   {"groups", Json::array({"Eng"})}};
    claims.merge_patch(changes);
    id_token_ = (key != nullptr ? *key : key_).Token(claims);
    std::string outcome;
    provider_.Finish(attempt.secret, "code", [&outcome](const Result<access::Person>& person) {
      outcome = person ? person->name + Json(person->groups).dump() : person.error().message();
    });
    env_.RunUntilIdle();
    return outcome;
  }

  env::ManualEnv env_;
  env::PosixFileSystem files_;
  env::RecordingLogger logger_;
  env::FakeMetrics metrics_;
  const TestKey key_ = TestKey::Ec("k");
  Json description_ = {{"issuer", "https://id.example"},
                       {"jwks_uri", "/keys"},
                       {"authorization_endpoint", "/auth"},
                       {"token_endpoint", "/token"},
                       {"userinfo_endpoint", "/info"}};
  http_client::Response info_{.status = 500};
  std::string id_token_;
  std::string form_;
  Provider provider_{
      ExampleProvider(),
      {.keys = {env_, env_, env_, env_, files_, logger_, metrics_, {}, {}},
       .calls = env_,
       .random = env_,
       .send = [this](const http_client::Request& request) { return Answer(request); }}};
};

TEST_F(ProviderTest, AnIdTokenCountsOnlyForThisClientAndThisAttempt) {
  EXPECT_EQ(SignIn({{"large", std::string(2 * kTokenBytesMax, 'x')}}), R"(ann["dev"])");
  EXPECT_THAT(SignIn({{"iss", "https://other.example"}}), HasSubstr("does not know the issuer"));
  EXPECT_THAT(SignIn({{"aud", "wiki"}}), HasSubstr("audience"));
  EXPECT_THAT(SignIn({{"azp", "wiki"}}), HasSubstr("another client"));
  EXPECT_THAT(SignIn({{"nonce", "old"}}), HasSubstr("nonce"));
  EXPECT_THAT(SignIn({{"nonce", nullptr}}), HasSubstr("nonce"));
  EXPECT_THAT(SignIn({{"exp", -100}}), HasSubstr("expired"));
  EXPECT_THAT(SignIn({{"sub", nullptr}}), HasSubstr("no subject"));
  const TestKey other = TestKey::Ec("k");
  EXPECT_THAT(SignIn(Json::object(), &other), HasSubstr("not signed by"));
}

TEST_F(ProviderTest, UserInfoAddsOnlyMissingClaimsOfTheSamePerson) {
  EXPECT_THAT(SignIn({{"groups", nullptr}}), HasSubstr("HTTP 500"));
  info_ = {.status = 200, .body = R"({"sub":"8","groups":["Ops"]})"};
  EXPECT_THAT(SignIn({{"groups", nullptr}}), HasSubstr("does not describe this person"));
  info_.body = R"({"sub":"7","preferred_username":"bob","groups":["Ops"]})";
  EXPECT_EQ(SignIn({{"groups", nullptr}}), R"(ann["dev","ops"])");
}

TEST_F(ProviderTest, TheSecretGoesIntoTheFormIfBasicIsNotOffered) {
  description_["token_endpoint_auth_methods_supported"] = Json::array({"client_secret_post"});
  SignIn(Json::object());
  EXPECT_THAT(form_, HasSubstr("&client_id=git&client_secret=s%2Bt"));
}

TEST_F(ProviderTest, WaitingCallsAreBounded) {
  int refused = 0;
  for (int i = 0; i <= Provider::kCallsMax; ++i) {
    provider_.Begin(
        [&refused](const Result<Provider::Attempt>& begun) { refused += begun ? 0 : 1; });
  }
  env_.RunUntilIdle();
  EXPECT_EQ(refused, 1);
  EXPECT_EQ(SignIn(Json::object()), R"(ann["dev"])");
}

TEST(PersonClaimsTest, EveryPersonGetsAValidName) {
  const auto name = [](Json claims) {
    claims["sub"] = "7";
    return PersonOf(ExampleProvider(), claims)->name;
  };
  EXPECT_EQ(name({{"preferred_username", "Ann.Lee@Acme.org"}}), "ann.lee@acme.org");
  EXPECT_EQ(name({{"preferred_username", "ACME\\Ann  O'Lee!"}}), "acme-ann-o-lee-790269");
  EXPECT_EQ(name({{"preferred_username", "\xE6\x9D\x8E"}}), "user-790269");
  EXPECT_EQ(name({{"preferred_username", std::string(99, 'a')}}).size(), 63U);
  EXPECT_EQ(name({{"email", "a@b.org"}, {"email_verified", true}}), "a@b.org");
  EXPECT_EQ(name({{"email", "a@b.org"}, {"email_verified", false}}), "user-790269");
}

TEST(PersonClaimsTest, OnlyTheChosenClaimAdoptsAUser) {
  ProviderOptions options = ExampleProvider();
  options.adopt_users = {"*", "ann"};
  const auto adoption = [&options](const char* claim, const char* name) {
    return PersonOf(options, {{"sub", "7"}, {claim, name}})->adoption;
  };
  EXPECT_EQ(adoption("preferred_username", "Ann"), access::Adoption::kAny);
  EXPECT_EQ(adoption("preferred_username", "bob"), access::Adoption::kUnlessAdministrator);
  EXPECT_EQ(adoption("preferred_username", "ann "), access::Adoption::kNone);
  EXPECT_EQ(adoption("email", "ann"), access::Adoption::kNone);
}

TEST(PersonClaimsTest, GroupsMayBeNestedOrASingleTextButNoLink) {
  ProviderOptions options = ExampleProvider();
  EXPECT_FALSE(PersonOf(options, Json::parse(R"({"sub":"7","_claim_names":{"groups":"src1"}})")));
  options.groups_claim = "realm.roles";
  for (const char* text :
       {R"({"sub":"7","realm":{"roles":["Eng",1,"ops"]}})", R"({"sub":"7","realm.roles":"Eng"})"}) {
    EXPECT_THAT(PersonOf(options, Json::parse(text))->groups, ElementsAre("dev"));
  }
}

}  // namespace
}  // namespace quorate::oidc
