// A server with users, and one that also knows the jobs of another system.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "env/testing/manual_env.h"
#include "http/testing/server_world.h"
#include "oidc/issuers.h"
#include "oidc/testing/test_key.h"

namespace quorate::http {

// "user:password" -> "dXNlcjpwYXNzd29yZA=="
inline std::string Base64(std::string_view text) {
  constexpr std::string_view kDigits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string out;
  for (std::size_t i = 0; i < text.size(); i += 3) {
    std::uint32_t bits = 0;
    for (std::size_t j = 0; j < 3; ++j) {
      bits = bits << 8U | (i + j < text.size() ? static_cast<unsigned char>(text[i + j]) : 0U);
    }
    for (std::size_t j = 0; j < 4; ++j) {
      out += i + j > text.size() ? '=' : kDigits[bits >> (18 - 6 * j) & 63U];
    }
  }
  return out;
}

inline std::string Basic(const std::string& user, const std::string& password) {
  return "Authorization: Basic " + Base64(user + ":" + password) + "\r\n";
}

// Ann is an administrator. Bob may write to repository "a", which exists, and read nothing else.
class AccessTest : public ServerTest {
 protected:
  void SetUp() override {
    ASSERT_EQ(Json("POST", "/api/v1/repositories", R"({"name":"a"})").substr(0, 3), "201");
    ASSERT_EQ(Json("POST", "/api/v1/repositories", R"({"name":"secret"})").substr(0, 3), "201");
    ann_ = TokenOf(
        Json("POST", "/api/v1/users", R"({"name":"ann","administrator":true,"token":"laptop"})"));
    bob_ = TokenOf(As(ann_, "POST", "/api/v1/users", R"({"name":"bob","token":"ci"})"));
    Grant("bob", "write", "a");
  }

  static std::string TokenOf(const std::string& answer) {
    const std::size_t at = answer.find("qrt_");
    return at == std::string::npos ? "" : answer.substr(at, 42);
  }
  std::string As(const std::string& token, const std::string& method, const std::string& target,
                 const std::string& body = "") {
    const std::string response =
        Request(method, target,
                "Authorization: Bearer " + token + "\r\nContent-Type: application/json\r\n", body);
    return Status(response) + " " + Body(response);
  }
  void Grant(const std::string& subject, const std::string& level, const std::string& scope) {
    const std::string body =
        R"({"subject":")" + subject + R"(","level":")" + level + R"(","scope":")" + scope + R"("})";
    ASSERT_EQ(As(ann_, "PUT", "/api/v1/grants", body).substr(0, 3), "200");
  }
  std::string InfoRefs(const std::string& repository, const std::string& service,
                       const std::string& headers = "") {
    return Request("GET", "/" + repository + ".git/info/refs?service=git-" + service, headers);
  }

  std::string ann_;
  std::string bob_;
};

// The jobs of https://ci.example are the robot "build", an administrator of repository "a".
class JobTest : public AccessTest {
 protected:
  void SetUp() override {
    AccessTest::SetUp();
    As(ann_, "POST", "/api/v1/users", R"({"name":"build","robot":true})");
    Grant("build", "admin", "a");
    issuer_.emplace(
        std::vector{
            oidc::IssuerOptions{.issuer = "https://ci.example",
                                .audience = "git",
                                .keys_file = folder_.path() + "/keys.json",
                                .robots = {{.robot = "build", .claims = {{"sub", "tool"}}}}}},
        oidc::Issuers::Deps{.pool = strands_,
                            .reading = reading_,
                            .timers = no_timers_,
                            .clock = clock_,
                            .files = files_,
                            .logger = logger_,
                            .metrics = metrics_,
                            .find_robot =
                                [this](const std::string& robot, const std::string& job) {
                                  return world_.node->access().FindRobot(robot, job);
                                },
                            .fetch = {}});
    issuers_ = &*issuer_;
    StartServer();
  }
  void TearDown() override {
    StopServer();
    reading_.Stop();
    strands_.Stop();
  }

  std::string Job() const {
    const std::int64_t now = clock_.WallUnix() / std::chrono::seconds(1);
    return key_.Token(
        {{"iss", "https://ci.example"}, {"aud", "git"}, {"sub", "tool"}, {"exp", now + 3600}});
  }
  void PublishKeys() {
    ASSERT_TRUE(files_.WriteFile(folder_.path() + "/keys.json", oidc::KeySetOf({key_})));
  }

  const oidc::TestKey key_ = oidc::TestKey::Ec("first");
  env::ManualEnv no_timers_;  // Nobody advances it.
  env::ThreadPool strands_{{.name = "oidc", .threads = 1}};
  env::ThreadPool reading_{{.name = "keys", .threads = 1}};
  std::optional<oidc::Issuers> issuer_;
};

}  // namespace quorate::http
