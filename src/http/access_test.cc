// What clients hear that may do something, and those that may not.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "http/common/identity.h"
#include "http/testing/access_world.h"

namespace quorate::http {
namespace {

TEST(TokenInTest, IsFoundWhereClientsPutIt) {
  EXPECT_EQ(TokenIn("Bearer qrt_x"), "qrt_x");
  EXPECT_EQ(TokenIn("token qrt_x"), "qrt_x");
  EXPECT_EQ(TokenIn("basic " + Base64("ann:qrt_x")), "qrt_x");
  EXPECT_EQ(TokenIn("Basic " + Base64("qrt_x:")), "qrt_x");
  EXPECT_EQ(TokenIn("Basic " + Base64("qrt_x:x-oauth-basic")), "qrt_x");
  EXPECT_EQ(TokenIn("Basic " + Base64("a:b:c")), "b:c");
  for (const std::string bad : {"", "Basic", "Basic ", "Basic !!!", "Digest x", "Basic YQ=="}) {
    EXPECT_FALSE(TokenIn(bad)) << bad;
  }
}

// A node of 0.4.0 would pass on neither answer without the header.
TEST_F(AccessTest, OnlyAnswersToForwardedRequestsAreMarkedAsUnderstood) {
  for (const char* path : {"/api/v1/repositories/a.git/text?path=file", "/a/raw/main/file"}) {
    EXPECT_THAT(Request("GET", path, "Quorate-Forwarded: expired\r\n"),
                ::testing::HasSubstr("Quorate-Understood: 1"));
    EXPECT_EQ(Request("GET", path).find("Quorate-Understood"), std::string::npos);
  }
}

TEST_F(AccessTest, GitIsAskedForACredential) {
  for (const std::string repository : {"a", "secret", "none"}) {
    const std::string answer = InfoRefs(repository, "upload-pack");
    EXPECT_EQ(Status(answer), "401") << repository;
    EXPECT_NE(answer.find("WWW-Authenticate: Basic realm=\"Quorate\""), std::string::npos);
  }
  EXPECT_NE(Request("GET", "/api/v1/repositories/a").find("Basic realm"), std::string::npos);
  const std::string api = Request("GET", "/api/v1/repositories/a",
                                  "User-Agent: Mozilla/5.0\r\nAccept-Language: en\r\n");
  EXPECT_EQ(Status(api), "401");
  EXPECT_EQ(api.find("Basic"), std::string::npos) << "a browser would open a dialogue";
}

TEST_F(AccessTest, ARepositoryThatMayNotBeReadLooksLikeNone) {
  const std::string bob = Basic("bob", bob_);
  EXPECT_EQ(Status(InfoRefs("a", "upload-pack", bob)), "200");
  EXPECT_EQ(Status(InfoRefs("a", "receive-pack", bob)), "200");
  const std::string secret = InfoRefs("secret", "upload-pack", bob);
  std::string none = InfoRefs("hidden", "upload-pack", bob);
  EXPECT_EQ(Status(secret), "404");
  EXPECT_EQ(Body(secret), "there is no repository secret that user bob may read\n");
  EXPECT_EQ(Body(none), "there is no repository hidden that user bob may read\n");
  EXPECT_THAT(As(bob_, "GET", "/api/v1/repositories"),
              testing::ContainsRegex(R"(^200 ."repositories":..("name":"a"),[^{]*$)"));
}

TEST_F(AccessTest, WhoMayOnlyReadIsToldBeforeThePackIsSent) {
  Grant("bob", "read", "a");
  const std::string refused = InfoRefs("a", "receive-pack", Basic("bob", bob_));
  EXPECT_EQ(Status(refused), "403");
  EXPECT_EQ(Body(refused),
            "user bob may only read a; this needs write. An administrator can run `quorate grant "
            "set bob write a`\n");

  const std::string body =
      PushBody({kZero + " " + std::string(40, '1') + " refs/heads/x"}, "report-status", "");
  const std::string pushed = Request(
      "POST", "/a.git/git-receive-pack",
      Basic("bob", bob_) + "Content-Type: application/x-git-receive-pack-request\r\n", body);
  EXPECT_EQ(Status(pushed), "200");
  EXPECT_NE(Body(pushed).find("ng refs/heads/x"), std::string::npos) << pushed;
}

TEST_F(AccessTest, ARefusedPushKeepsFewCommands) {
  std::vector<std::string> commands;
  commands.reserve(5000);
  for (int i = 0; i < 5000; ++i) {
    commands.push_back(kZero + " " + std::string(40, '1') + " refs/heads/" + std::to_string(i));
  }
  const auto push = [&](const std::string& name, const std::string& credential) {
    return Request("POST", "/" + name + "/git-receive-pack",
                   credential + "Content-Type: application/x-git-receive-pack-request\r\n",
                   PushBody(commands, "report-status", ""));
  };
  EXPECT_EQ(Status(push("-invalid", "")), "401");
  for (const std::string name : {"-invalid", "secret"}) {
    const std::string report = Body(push(name, Basic("bob", bob_)));
    EXPECT_THAT(report, ::testing::HasSubstr("ng refs/heads/999 ")) << name;
    EXPECT_THAT(report, ::testing::Not(::testing::HasSubstr("refs/heads/1000 "))) << name;
  }
  EXPECT_THAT(push("secret", Basic("bob", bob_)),
              ::testing::HasSubstr("unpack there is no repository secret"));
}

TEST_F(AccessTest, ARevokedTokenIsRefusedEverywhere) {
  Grant("anonymous", "read", "a");
  EXPECT_EQ(Status(InfoRefs("a", "upload-pack")), "200");
  EXPECT_EQ(As(bob_, "DELETE", "/api/v1/users/bob/tokens/ci"),
            "200 {\"revoked\":\"ci\",\"nodes_not_told\":[]}\n");
  EXPECT_EQ(Status(InfoRefs("a", "upload-pack", Basic("bob", bob_))), "401")
      << "also for what everybody may read: Git then forgets the token";
}

TEST_F(AccessTest, AdministratorsAlone) {
  const std::string user = R"({"name":"eve","administrator":true,"token":"x"})";
  for (const std::string target : {"/api/v1/users", "/api/v1/groups", "/api/v1/cluster"}) {
    EXPECT_EQ(As(bob_, "GET", target).substr(0, 3), "403") << target;
    EXPECT_EQ(As(ann_, "GET", target).substr(0, 3), "200") << target;
  }
  EXPECT_EQ(As(bob_, "POST", "/api/v1/users", user).substr(0, 3), "403");
  EXPECT_EQ(Json("POST", "/api/v1/users", user).substr(0, 3), "401");
  EXPECT_EQ(As(bob_, "DELETE", "/api/v1/repositories/a").substr(0, 3), "403");
  EXPECT_EQ(As(bob_, "PUT", "/api/v1/grants", R"({"subject":"bob","level":"admin","scope":"a"})")
                .substr(0, 3),
            "403");
  EXPECT_EQ(Status(Request("GET", "/metrics")), "401");
  EXPECT_EQ(Status(Request("GET", "/readyz")), "200");
}

TEST_F(AccessTest, ATokenWithLimitsMakesNoOthers) {
  const std::string limited =
      TokenOf(As(bob_, "POST", "/api/v1/users/bob/tokens", R"({"name":"read","level":"read"})"));
  ASSERT_FALSE(limited.empty());
  EXPECT_EQ(As(limited, "POST", "/api/v1/users/bob/tokens", R"({"name":"all"})").substr(0, 3),
            "403");
  EXPECT_EQ(As(bob_, "POST", "/api/v1/users/ann/tokens", R"({"name":"all"})").substr(0, 3), "403");
  EXPECT_EQ(Status(InfoRefs("a", "receive-pack", Basic("x", limited))), "403");
}

TEST_F(AccessTest, AWebhookIsRedeliveredOnlyWithinItsScope) {
  Grant("bob", "admin", "a");
  As(ann_, "POST", "/api/v1/webhooks", R"({"name":"x","url":"https://ci.example/x","scope":"a"})");
  const std::string again = "/api/v1/webhooks/x/redeliver";
  EXPECT_EQ(As(bob_, "POST", again, R"({"repository":"a"})").substr(0, 3), "202");
  EXPECT_EQ(As(bob_, "POST", again, R"({"repository":"secret"})").substr(0, 3), "404");
}

TEST_F(AccessTest, ARuleMeansTheUsersWhomItNamed) {
  const std::string rule = "/api/v1/repositories/a/config/protect.refs%2Fheads%2Fmain.push";
  const std::string all = "/api/v1/repositories/a/config?prefix=protect.";
  EXPECT_EQ(As(ann_, "PUT", rule, R"({"values":["bop"]})"),
            "400 {\"error\":{\"code\":\"invalid_argument\",\"message\":\"there is no user or group "
            "bop; the "
            "nearest name is bob\"}}\n");
  EXPECT_EQ(As(ann_, "PUT", rule, R"({"values":["bob"]})").substr(0, 3), "200");
  EXPECT_EQ(As(ann_, "PUT", rule, R"({"values":["bob"],"expected":["ann"]})").substr(0, 3), "409");
  EXPECT_EQ(As(ann_, "PUT", rule, R"({"values":["bob","ann"],"expected":["bob"]})").substr(0, 3),
            "200");
  EXPECT_THAT(As(ann_, "GET", all), ::testing::HasSubstr(R"("values":["bob","ann"]})"));

  EXPECT_EQ(As(ann_, "DELETE", "/api/v1/users/bob").substr(0, 3), "200");
  EXPECT_THAT(As(ann_, "PUT", rule, R"({"values":["bob","ann"]})"),
              ::testing::HasSubstr("\"lsn\":0,"))
      << "a tool may send the same rule again";
  EXPECT_EQ(As(ann_, "POST", "/api/v1/users", R"({"name":"bob","token":"ci"})").substr(0, 3),
            "201");
  EXPECT_THAT(As(ann_, "GET", all),
              ::testing::HasSubstr(R"("values":["bob","ann"],"unknown":["bob"]})"));
}

TEST_F(JobTest, ChangesNothingThatOutlivesItsToken) {
  PublishKeys();
  const std::string job = Job();
  const std::string grant = R"({"subject":"bob","level":"admin","scope":"a"})";
  const std::string hook = R"({"name":"x","url":"https://ci.example/x","scope":"a"})";
  EXPECT_EQ(As(job, "GET", "/api/v1/grants").substr(0, 3), "200");
  EXPECT_EQ(As(job, "PUT", "/api/v1/grants", grant),
            "403 {\"error\":{\"code\":\"forbidden\",\"message\":\"build/tool is a job: it may not "
            "change what outlives its token, or administer the server. Use a stored token of user "
            "build\"}}\n");
  EXPECT_EQ(As(job, "POST", "/api/v1/webhooks", hook).substr(0, 3), "403");
  EXPECT_EQ(As(ann_, "POST", "/api/v1/webhooks", hook).substr(0, 3), "201");
  EXPECT_EQ(As(job, "DELETE", "/api/v1/webhooks/x").substr(0, 3), "403");
}

TEST_F(JobTest, IsRefusedOnceWithoutItsRobot) {
  PublishKeys();
  const std::string tokens = "quorate_identity_tokens_total";
  EXPECT_EQ(As(Job(), "GET", "/api/v1/whoami").substr(0, 3), "200");
  EXPECT_EQ(As(ann_, "DELETE", "/api/v1/users/build").substr(0, 3), "200");
  EXPECT_EQ(As(Job(), "GET", "/api/v1/whoami").substr(0, 3), "401");
  EXPECT_EQ(metrics_.Value(tokens, {{"outcome", "accepted"}}), 1);
  EXPECT_EQ(metrics_.Value(tokens, {{"outcome", "refused"}}), 1);
  EXPECT_EQ(logger_.Count("identity token refused issuer=https://ci.example subject=tool"), 1);
}

TEST_F(JobTest, IsAskedToTryAgainWhileThereAreNoKeys) {
  const std::string answer =
      Request("GET", "/api/v1/repositories", "Authorization: Bearer " + Job() + "\r\n");
  EXPECT_EQ(Status(answer), "503");
  EXPECT_THAT(answer, ::testing::HasSubstr("Retry-After: 1\r\n"));
}

TEST_F(AccessTest, WordsWithAMeaningAreNoNames) {
  for (const std::string name : {"anonymous", "authenticated", "writers", "nobody", "quorate"}) {
    EXPECT_THAT(As(ann_, "POST", "/api/v1/users", R"({"name":")" + name + R"("})"),
                ::testing::HasSubstr("the name " + name + " is reserved"));
  }
}

TEST_F(AccessTest, SaysWhoIsAsking) {
  EXPECT_EQ(
      As(bob_, "GET", "/api/v1/whoami"),
      "200 {\"user\":\"bob\",\"token\":\"ci\",\"administrator\":false,\"session\":false,"
      R"("grants":[{"scope":"a","level":"write","through":"bob"}],"may_create":[],"create_on_push":false})"
      "\n");
  EXPECT_EQ(Json("GET", "/api/v1/whoami").substr(0, 3), "401") << "so that `quorate` asks Git";
}

TEST_F(AccessTest, TheUrlOfAWiderWebhookStaysWithItsAdministrators) {
  Grant("bob", "admin", "a");
  As(ann_, "POST", "/api/v1/webhooks",
     R"({"name":"x","url":"https://ci:sesame@ci.example/","scope":"*"})");
  EXPECT_THAT(As(ann_, "GET", "/api/v1/webhooks?repository=a"),
              ::testing::HasSubstr("https://…@ci.example/"));
  EXPECT_THAT(As(bob_, "GET", "/api/v1/webhooks?repository=a"),
              ::testing::HasSubstr(R"("name":"x","url":"",)"));
}

TEST_F(AccessTest, AWebhookThatCannotBeCalledIsReportedAtOnce) {
  const auto add = [this](const std::string& url) {
    return As(ann_, "POST", "/api/v1/webhooks", R"({"name":"x","scope":"*","url":")" + url + "\"}");
  };
  EXPECT_EQ(add("http://ci.example:0/").substr(0, 3), "400");
  EXPECT_THAT(add("http://127.0.0.1:9/"), ::testing::StartsWith(R"(201 {"name":"x","warning":)"));
}

TEST_F(AccessTest, DeletingAUserNamesItsWebhooks) {
  service_options_.webhook_hosts = {"ci.example"};
  StartServer();
  Grant("bob", "admin", "a");
  As(bob_, "POST", "/api/v1/webhooks", R"({"name":"x","url":"https://ci.example/","scope":"a"})");
  EXPECT_THAT(As(ann_, "GET", "/api/v1/webhooks"), ::testing::HasSubstr(R"("owner":"bob")"));
  EXPECT_THAT(As(ann_, "DELETE", "/api/v1/users/Bob"),
              ::testing::HasSubstr(R"("webhooks":[{"name":"x","scope":"a"}])"));
  EXPECT_THAT(As(ann_, "GET", "/api/v1/webhooks"), ::testing::HasSubstr(R"("owner":null)"));
}

TEST_F(AccessTest, NoTokenOutlivesTheOneThatCreatedIt) {
  const std::string tokens = "/api/v1/users/ann/tokens";
  const std::string brief =
      TokenOf(As(ann_, "POST", tokens, R"({"name":"brief","expires_unix":9000000000})"));
  const auto expires = [](const std::string& at) {
    return ::testing::HasSubstr(R"("expires_unix":)" + at);
  };
  EXPECT_THAT(As(brief, "POST", tokens, R"({"name":"never"})"), expires("9000000000"));
  EXPECT_THAT(As(brief, "POST", tokens, R"({"name":"later","expires_unix":9000000001})"),
              expires("9000000000"));
  EXPECT_THAT(As(brief, "POST", tokens, R"({"name":"sooner","expires_unix":8000000000})"),
              expires("8000000000"));
  As(brief, "POST", "/api/v1/users", R"({"name":"eve","token":"first"})");
  EXPECT_THAT(As(ann_, "GET", "/api/v1/users/eve/tokens"), expires("9000000000"));
}

TEST_F(AccessTest, AnExpiryIsADate) {
  for (const std::string expiry : {"-1", "1900000000000000000"}) {
    EXPECT_EQ(As(bob_, "POST", "/api/v1/users/bob/tokens",
                 R"({"name":"x","expires_unix":)" + expiry + "}")
                  .substr(0, 3),
              "400");
  }
}

TEST_F(AccessTest, AGrantWithoutALevelRemovesNothing) {
  EXPECT_EQ(As(ann_, "PUT", "/api/v1/grants", R"({"subject":"bob","scope":"a"})").substr(0, 3),
            "400");
  EXPECT_EQ(As(bob_, "GET", "/api/v1/repositories/a").substr(0, 3), "200");
}

TEST_F(AccessTest, CapitalsInTheOwnNameDoNotMatter) {
  EXPECT_EQ(As(bob_, "GET", "/api/v1/users/Bob/tokens").substr(0, 3), "200");
}

TEST_F(AccessTest, ARuleIsSetAsAWholeOrNotAtAll) {
  const std::string config = "/api/v1/repositories/a/config";
  const auto rule = [](const std::string& forcer) {
    return R"({"config":[{"name":"protect.refs/heads/x.push","values":["bob"]},{"name":"protect.refs/heads/x.force","values":[")" +
           forcer + R"("]}]})";
  };
  EXPECT_EQ(As(ann_, "PATCH", config, rule("nn")).substr(0, 3), "400");
  EXPECT_THAT(As(ann_, "GET", config), ::testing::HasSubstr(R"("config":[])"));
  EXPECT_EQ(As(ann_, "PATCH", config, rule("ann")).substr(0, 3), "200");
  EXPECT_THAT(As(ann_, "GET", config), ::testing::ContainsRegex("x.force.*ann.*x.push.*bob"));
}

TEST_F(AccessTest, ChangesAreLoggedWithTheirAuthorAndWithoutSecrets) {
  const std::string token =
      TokenOf(As(bob_, "POST", "/api/v1/users/bob/tokens", R"({"name":"second"})"));
  As(bob_, "DELETE", "/api/v1/users/ann");
  As(ann_, "PUT", "/api/v1/repositories/a/config/protect.refs%2Fheads%2Fmain.push",
     R"({"values":["bob"]})");
  As(ann_, "PUT", "/api/v1/repositories/a/config/tool.password", R"({"values":["sesame"]})");

  EXPECT_EQ(logger_.Count("access changed by=ann/laptop change=grant bob write on a"), 1);
  EXPECT_EQ(logger_.Count("access changed by=bob/ci change=create token second of bob"), 1);
  EXPECT_EQ(
      logger_.Count("by=ann/laptop repository=a variable=protect.refs/heads/main.push values=bob"),
      1);
  EXPECT_EQ(logger_.Count("delete user"), 0);
  EXPECT_EQ(logger_.Count("sesame") + logger_.Count(token), 0);
}

TEST_F(AccessTest, WhatNeedsNoMajorityDoesNotWaitForOtherCommands) {
  held_commands_.Hold();
  for (const std::string path : {"whoami", "users", "grants", "webhooks", "cluster", "server"}) {
    EXPECT_EQ(As(ann_, "GET", "/api/v1/" + path).substr(0, 3), "200") << path;
  }
  held_commands_.Release();
}

}  // namespace
}  // namespace quorate::http
