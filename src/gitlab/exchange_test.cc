#include <gmock/gmock.h>

#include <chrono>
#include <memory>
#include <string>

#include "git/protocol/pkt_line.h"
#include "gitlab/testing/project_world.h"

namespace quorate::gitlab {
namespace {

// A push over SSH that has got its advertisement.
class SilentPushTest : public ProjectTest {
 protected:
  std::shared_ptr<grpc::Call> BeginPush() {
    Commit("main", "first", {{"a", "1"}});
    Commit("topic", "second", {{"a", "2"}});
    Load();
    auto first = About<gitaly::SSHReceivePackRequest>();
    first.set_gl_id("user-1");
    std::shared_ptr<grpc::Call> push = client_->Start("SSHService/SSHReceivePack");
    TestClient::Send(*push, first.SerializeAsString());
    EXPECT_TRUE(client_->Receive(*push));
    return push;
  }
  static void SendInput(grpc::Call& push, const std::string& bytes) {
    gitaly::SSHReceivePackRequest input;
    input.set_stdin(bytes);
    TestClient::Send(push, input.SerializeAsString());
  }
  // Returns when the server has read all that was sent, because both calls share a connection.
  void RoundTrip() {
    Call("RepositoryService/RepositoryExists", About<gitaly::RepositoryExistsRequest>());
  }
};

TEST_F(SilentPushTest, ItOutlastsOtherSilentCalls) {
  const auto push = BeginPush();
  const auto other = client_->Start("RepositoryService/FetchBundle");
  RoundTrip();
  clock_.Skip(std::chrono::hours(11));
  EXPECT_EQ(client_->Finish(*other).status.code, grpc::StatusCode::kDeadlineExceeded);
  std::string commands;
  git::AppendPacket(
      commands, fmt::format("{} {:040} refs/heads/topic{}report-status", tips_["topic"], 0, '\0'));
  git::AppendFlush(commands);
  SendInput(*push, commands);
  EXPECT_THAT(client_->Finish(*push).data(), ::testing::HasSubstr("ok refs/heads/topic"));
}

TEST_F(SilentPushTest, ItEndsWithAdviceAfterTwelveHours) {
  const auto push = BeginPush();
  RoundTrip();
  clock_.Skip(std::chrono::hours(13));
  const TestAnswer answer = client_->Finish(*push);
  EXPECT_THAT(answer.verdict(), ::testing::MatchesRegex("DeadlineExceeded: .*git lfs push.*"));
  EXPECT_THAT(answer.messages,
              ::testing::Contains(::testing::HasSubstr("fatal: the push has sent")));
}

TEST_F(SilentPushTest, ItHasTheUsualLimitOnceItsCommandsHaveBegun) {
  const auto push = BeginPush();
  SendInput(*push, "00");
  RoundTrip();
  clock_.Skip(std::chrono::hours(13));
  EXPECT_THAT(client_->Finish(*push).verdict(), ::testing::HasSubstr("not sent or read anything"));
}

}  // namespace
}  // namespace quorate::gitlab
