#include "oidc/issuers.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "env/posix/file_system.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/loggers.h"
#include "env/testing/manual_env.h"
#include "env/testing/temporary_folder.h"
#include "oidc/testing/test_key.h"

namespace quorate::oidc {
namespace {

using Json = nlohmann::json;

// Keeps its tasks, as if the issuer did not answer, while `held` is set.
class SlowPool final : public env::StrandPool {
 public:
  explicit SlowPool(env::ManualEnv& env) : env_(env) {}

  std::unique_ptr<env::Strand> NewStrand() override { return env_.NewStrand(); }
  void Post(env::Task task) override {
    if (held) {
      tasks_.push_back(std::move(task));
    } else {
      env_.Post(std::move(task));
    }
  }

  bool held = false;

 private:
  env::ManualEnv& env_;
  std::vector<env::Task> tasks_;
};

class IssuersTest : public ::testing::Test {
 protected:
  void SetUp() override { Publish({key_}); }

  void Publish(const std::vector<TestKey>& keys) {
    pages_["https://ci.example/.well-known/openid-configuration"] =
        Json{{"issuer", "https://ci.example"}, {"jwks_uri", "https://ci.example/keys"}}.dump();
    pages_["https://ci.example/keys"] = KeySetOf(keys);
  }
  void Start() {
    issuers_.emplace(
        std::vector{options_},
        Issuers::Deps{.pool = env_,
                      .reading = reading_,
                      .timers = env_,
                      .clock = env_,
                      .files = files_,
                      .logger = logger_,
                      .metrics = metrics_,
                      .find_robot = [](const std::string& robot,
                                       const std::string& job) -> Result<access::Caller> {
                        return access::Caller{.user = robot, .credential = job};
                      },
                      .fetch =
                          [this](const std::string& url, const std::string&) {
                            ++fetches_;
                            return pages_.contains(url) ? Result<std::string>(pages_[url])
                                                        : Error(Code::kUnavailable, "no answer");
                          }});
    issuers_->Start();
    env_.RunUntilIdle();
  }

  Json Claims() const {
    const std::int64_t now = env_.WallUnix() / std::chrono::seconds(1);
    return {{"iss", "https://ci.example"},
            {"aud", "https://git.example"},
            {"sub", "repo:acme/tool:ref:refs/heads/main"},
            {"repository", "acme/tool"},
            {"run_attempt", 1},
            {"iat", now},
            {"nbf", now},
            {"exp", now + 300}};
  }
  // "build as repo:...", or the error; nothing: there is no answer yet.
  std::optional<std::string> Ask(const std::string& token) {
    std::optional<std::string> answer;
    issuers_->Authenticate(token, [&answer](const Result<access::Caller>& job) {
      answer = job ? job->user + " as " + job->credential : job.error().message();
    });
    env_.RunUntilIdle();
    return answer;
  }
  std::string Ask(const std::string& claim, const Json& value) {
    Json claims = Claims();
    claims[claim] = value;
    return Ask(key_.Token(claims)).value_or("no answer");
  }

  const TestKey key_ = TestKey::Ec("first");
  IssuerOptions options_{
      .issuer = "https://ci.example",
      .audience = "https://git.example",
      .robots = {
          {.robot = "build", .claims = {{"sub", "repo:acme/tool:*"}, {"run_attempt", "1"}}}}};
  const std::string welcome_ = "build as repo:acme/tool:ref:refs/heads/main";
  const std::string try_again_ =
      "the keys of https://ci.example could not be read just now; try again";
  env::ManualEnv env_;
  SlowPool reading_{env_};
  env::PosixFileSystem files_;
  env::RecordingLogger logger_;
  env::FakeMetrics metrics_;
  std::map<std::string, std::string> pages_;
  int fetches_ = 0;
  std::optional<Issuers> issuers_;
};

TEST_F(IssuersTest, AJobIsTheRobotThatItsClaimsName) {
  Start();
  EXPECT_EQ(Ask(key_.Token(Claims())), welcome_);
  EXPECT_EQ(Ask("aud", {"other", "https://git.example"}), welcome_);
  EXPECT_EQ(Ask("sub", "repo:acme/tool:x y\n"), "build as repo:acme/tool:x_y_");
  EXPECT_EQ(Ask("sub", "repo:acme/tools:x"),
            "no robot of this server has the claims of the identity token of repo:acme/tools:x");
  EXPECT_NE(Ask("run_attempt", 2), welcome_);
  EXPECT_NE(Ask("run_attempt", Json::array({1})), welcome_);
}

TEST_F(IssuersTest, ATokenCountsForItsTimeAndAudienceOnly) {
  Start();
  const std::int64_t now = env_.WallUnix() / std::chrono::seconds(1);
  EXPECT_EQ(Ask("exp", now - kLeewaySeconds + 1), welcome_);
  EXPECT_EQ(Ask("exp", now - kLeewaySeconds), "the identity token has expired");
  EXPECT_EQ(Ask("exp", "never"), "the identity token has expired");
  EXPECT_EQ(Ask("nbf", now + kLeewaySeconds), welcome_);
  EXPECT_NE(Ask("nbf", now + kLeewaySeconds + 1), welcome_);
  EXPECT_NE(Ask("iat", now + kLeewaySeconds + 1), welcome_);
  EXPECT_NE(Ask("iat", "today"), welcome_);
  EXPECT_NE(Ask("aud", "https://git.example/"), welcome_);
  EXPECT_NE(Ask("aud", Json()), welcome_);
  EXPECT_EQ(Ask("iss", "https://evil.example"),
            "this server does not know the issuer 'https://evil.example' of the identity token");
  EXPECT_EQ(Ask(TestKey::Ec("first").Token(Claims())),
            "the identity token is not signed by https://ci.example");
}

TEST_F(IssuersTest, EveryCauseOfARefusalIsLoggedWithoutTheToken) {
  Start();
  Json misspelled = Claims();
  misspelled["iss"] = "https://ci.example/";
  Json expired = Claims();
  expired["exp"] = 1;
  for (const std::string& token :
       {std::string("eyJhbGciOiJub25lIn0.e30.c2VjcmV0"), key_.Token(misspelled),
        TestKey::Ec("first").Token(Claims()), key_.Token(expired)}) {
    EXPECT_EQ(logger_.Count(Ask(token).value_or("no answer")), 1) << token;
    EXPECT_EQ(logger_.Count(token.substr(token.rfind('.') + 1)), 0);
  }
  EXPECT_EQ(logger_.Count("identity token refused"), 4);
}

TEST_F(IssuersTest, AFloodOfBadTokensNeitherFillsTheLogNorHidesOtherCauses) {
  Start();
  for (int i = 0; i < RefusalLog::kLinesPerMinute + 7; ++i) {
    Ask("a.b.c");
  }
  Ask("exp", 1);
  EXPECT_EQ(logger_.Count("identity token refused"), RefusalLog::kLinesPerMinute + 1);
  env_.Advance(std::chrono::minutes(1));
  Ask("a.b.c");
  EXPECT_EQ(logger_.Count("suppressed=7"), 1);
}

TEST_F(IssuersTest, ANewKeyCountsRightAfterARegularRead) {
  Start();
  const TestKey next = TestKey::Rsa("next");
  Publish({key_, next});
  EXPECT_EQ(Ask(next.Token(Claims())), welcome_);
}

TEST_F(IssuersTest, UnknownKeysCauseOneReadInTenSeconds) {
  Start();
  const int before = fetches_;
  EXPECT_NE(Ask(TestKey::Ec("made up").Token(Claims())), welcome_);
  const TestKey next = TestKey::Ec("next");
  Publish({key_, next});
  env_.Advance(std::chrono::seconds(9));
  EXPECT_EQ(Ask(next.Token(Claims())), try_again_);
  EXPECT_EQ(fetches_, before + 2) << "one read fetches two documents";
  env_.Advance(std::chrono::seconds(1));
  EXPECT_EQ(Ask(next.Token(Claims())), welcome_);
}

// Git forgets the token then.
TEST_F(IssuersTest, AnUnknownKeyIsRefusedForGoodAfterAReadAlone) {
  Start();
  const std::string made_up = TestKey::Ec("made up").Token(Claims());
  env_.Advance(std::chrono::minutes(2));
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(Ask(made_up), "the identity token is not signed by https://ci.example");
  }
  env_.Advance(std::chrono::minutes(2));
  pages_.clear();
  EXPECT_EQ(Ask(made_up), try_again_);
}

TEST_F(IssuersTest, AnUnknownKeyIsNotRefusedWhileTheIssuerIsSlow) {
  Start();
  reading_.held = true;
  env_.Advance(std::chrono::minutes(2));
  std::optional<Code> answer;
  issuers_->Authenticate(
      TestKey::Ec("next").Token(Claims()),
      [&answer](const Result<access::Caller>& job) { answer = job.error().code(); });
  env_.Advance(std::chrono::seconds(31));
  EXPECT_EQ(answer, Code::kUnavailable);
}

TEST_F(IssuersTest, TheFormerKeysStayIfTheIssuerIsAway) {
  Start();
  pages_.clear();
  env_.Advance(std::chrono::hours(3));
  EXPECT_GT(metrics_.Value("quorate_identity_key_failures_total").value_or(0), 100);
  EXPECT_EQ(Ask(key_.Token(Claims())), welcome_);
}

TEST_F(IssuersTest, WithoutKeysNobodyIsRefusedForGood) {
  pages_["https://ci.example/.well-known/openid-configuration"] =
      R"({"issuer":"https://other.example","jwks_uri":"https://ci.example/keys"})";
  Start();
  EXPECT_EQ(Ask(key_.Token(Claims())), try_again_);
  Publish({key_});
  env_.Advance(std::chrono::minutes(2));
  EXPECT_EQ(Ask(key_.Token(Claims())), welcome_);
}

TEST_F(IssuersTest, ARequestWaitsThirtySecondsForKeys) {
  reading_.held = true;
  Start();
  std::optional<Code> answer;
  issuers_->Authenticate(key_.Token(Claims()), [&answer](const Result<access::Caller>& job) {
    answer = job.error().code();
  });
  env_.Advance(std::chrono::milliseconds(29'900));
  EXPECT_FALSE(answer);
  env_.Advance(std::chrono::milliseconds(200));
  EXPECT_EQ(answer, Code::kUnavailable);
}

TEST_F(IssuersTest, KeysCanBeInAFile) {
  const env::TemporaryFolder folder;
  options_.keys_file = folder.path() + "/keys.json";
  ASSERT_TRUE(files_.WriteFile(options_.keys_file, KeySetOf({key_})));
  Start();
  EXPECT_EQ(Ask(key_.Token(Claims())), welcome_);
  EXPECT_EQ(fetches_, 0);
}

TEST_F(IssuersTest, ARuleThatLetsInEverybodyIsRefused) {
  EXPECT_TRUE(CheckIssuer(options_));
  const auto accepts = [this](std::map<std::string, std::string> claims) {
    IssuerOptions options = options_;
    options.robots = {{.robot = "build", .claims = std::move(claims)}};
    return CheckIssuer(options).has_value();
  };
  EXPECT_FALSE(accepts({}));
  for (const std::string bad : {"", "*", "repo:*:ref", "a**"}) {
    EXPECT_FALSE(accepts({{"sub", bad}})) << bad;
  }
  options_.issuer = "http://ci.example";
  EXPECT_FALSE(CheckIssuer(options_));
  options_.keys_file = "keys.json";
  EXPECT_TRUE(CheckIssuer(options_));
}

}  // namespace
}  // namespace quorate::oidc
