// Pushes that create a repository, and pushes that change where its HEAD points.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "git/testing/pack_builder.h"
#include "http/testing/server_world.h"

namespace quorate::http {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class FirstPushTest : public ServerTest {
 protected:
  FirstPushTest() {
    StopServer();
    world_.Close();
    world_.options.sync_interval = std::chrono::milliseconds(10);
    QUORATE_CHECK(world_.Open().has_value());
    service_options_.create_on_push = true;
    StartServer();
  }

  std::string Creation(const std::string& ref) const {
    return kZero + " " + one_.commit.ToHex() + " " + ref;
  }
  std::string Deletion(const std::string& ref) const {
    return one_.commit.ToHex() + " " + kZero + " " + ref;
  }
  // Returns where HEAD points, or the status if there is no repository.
  std::string Head() {
    const std::string told = Json("GET", "/api/v1/repositories/a");
    const std::string before = R"("head":"ref: )";
    const std::size_t at = told.find(before);
    return at == std::string::npos
               ? told.substr(0, 3)
               : told.substr(at + before.size(),
                             told.find('"', at + before.size()) - at - before.size());
  }
  bool IsListed() { return Json("GET", "/api/v1/repositories").find("\"a\"") != std::string::npos; }
  // A push of main without its last byte.
  std::string SendUnfinished(RawClient& client, const std::string& pack) const {
    const std::string body = PushBody({Creation("refs/heads/main")}, "report-status", pack);
    client.Send(
        "POST /a/git-receive-pack HTTP/1.1\r\nHost: h\r\nConnection: close\r\n"
        "Content-Type: application/x-git-receive-pack-request\r\nContent-Length: " +
        std::to_string(body.size()) + "\r\n\r\n" + body.substr(0, body.size() - 1));
    return body.substr(body.size() - 1);
  }

  const git::SmallPush one_ = git::MakeSmallPush(git::ObjectFormat::kSha1, "one");
};

TEST_F(FirstPushTest, HeadLeadsToAPushedBranch) {
  Push({Creation("refs/heads/a"), Creation("refs/heads/master")}, one_.pack);

  EXPECT_EQ(Head(), "refs/heads/master");
}

TEST_F(FirstPushTest, ARefusedBranchIsNotTheDefaultOne) {
  Push({kZero + " " + one_.blob.ToHex() + " refs/heads/main", Creation("refs/heads/topic")},
       one_.pack);

  EXPECT_EQ(Head(), "refs/heads/topic");
}

TEST_F(FirstPushTest, TagsLeaveTheChoiceToTheFirstBranch) {
  Push({Creation("refs/tags/v1")}, one_.pack);
  EXPECT_EQ(Head(), "refs/heads/main");

  Push({Creation("refs/heads/topic")}, one_.pack);
  EXPECT_EQ(Head(), "refs/heads/topic");

  Push({Creation("refs/heads/main")}, one_.pack);
  EXPECT_EQ(Head(), "refs/heads/main");  // The first branch was only a guess.
}

TEST_F(FirstPushTest, AChosenDefaultBranchStays) {
  Json("POST", "/api/v1/repositories", R"({"name":"a","default_branch":"trunk"})");

  Push({Creation("refs/heads/main")}, one_.pack);

  EXPECT_EQ(Head(), "refs/heads/trunk");
}

TEST_F(FirstPushTest, ARefusedOneLeavesNoRepositoryBehind) {
  const std::string id = one_.commit.ToHex();
  struct Row {
    std::string command;
    std::string pack;
  };
  const std::vector<Row> rows = {
      {Creation("refs/heads/main"), "this is not a pack"},
      {Creation("refs/heads/main"), ""},
      {Creation("refs/heads/a..b"), one_.pack},
      {Creation("refs/stash"), one_.pack},
      {kZero + " " + one_.blob.ToHex() + " refs/heads/main", one_.pack},
      {kZero + " " + std::string(40, '7') + " refs/heads/main", one_.pack},
      {id + " " + id + " refs/heads/main",
       one_.pack},  // The old value is wrong: there is no branch.
      {Deletion("refs/heads/main"), ""},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(row.command);
    EXPECT_THAT(Push({row.command}, row.pack), HasSubstr("\nng refs/"));
    // A task that still holds the repository delays its removal beyond the answer.
    ServeUntil([this] { return !IsListed(); });
  }

  Push({Creation("refs/heads/main")}, one_.pack);
  EXPECT_EQ(Head(), "refs/heads/main");
}

TEST_F(FirstPushTest, AClientThatLeavesInTheMiddleLeavesNoRepositoryBehind) {
  {
    RawClient client(server_->port());
    SendUnfinished(client, one_.pack);
    ServeUntil([this] { return IsListed(); });
  }

  ServeUntil([this] { return !IsListed(); });
}

TEST_F(FirstPushTest, ARefusedOneSparesTheRepositoryThatAnotherUses) {
  RawClient other(server_->port());
  const std::string last_byte = SendUnfinished(other, one_.pack);
  ServeUntil([this] { return IsListed(); });

  EXPECT_THAT(Push({Creation("refs/heads/main")}, "this is not a pack"),
              HasSubstr("ng refs/heads/main"));
  other.Send(last_byte);

  EXPECT_THAT(other.ReadToEnd(), HasSubstr("ok refs/heads/main"));
  EXPECT_EQ(Head(), "refs/heads/main");
}

TEST_F(FirstPushTest, AReaderDoesNotKeepWhatARefusedOneCreated) {
  RawClient client(server_->port());
  const std::string last_byte = SendUnfinished(client, std::string(one_.pack.size(), 'x'));
  ServeUntil([this] { return IsListed(); });
  auto reader = world_.Find("a").value();
  client.Send(last_byte);
  EXPECT_THAT(client.ReadToEnd(), HasSubstr("ng refs/heads/main"));
  EXPECT_TRUE(IsListed());

  reader.reset();

  ServeUntil([this] { return !IsListed(); });
}

TEST_F(FirstPushTest, ANameThatNoRepositoryMayHaveIsExplained) {
  const std::string push = PushBody({Creation("refs/heads/main")}, "report-status", one_.pack);
  for (const std::string name : {"api/x", "-x", "a%2Ab"}) {
    const std::string asked =
        Request("GET", "/" + name + ".git/info/refs?service=git-receive-pack");
    EXPECT_THAT(asked, HasSubstr("Content-Type: text/plain")) << name;
    EXPECT_THAT(Body(asked), HasSubstr("repository name")) << name;

    const std::string pushed =
        Request("POST", "/" + name + ".git/git-receive-pack",
                "Content-Type: application/x-git-receive-pack-request\r\n", push);
    EXPECT_EQ(Status(pushed), "200") << name;
    EXPECT_THAT(ShowPackets(Body(pushed)),
                testing::ContainsRegex("ng refs/heads/main .*repository name"))
        << name;
  }
}

TEST_F(FirstPushTest, HeadFollowsWhenOnePushReplacesTheDefaultBranch) {
  Push({Creation("refs/heads/main")}, one_.pack);

  EXPECT_EQ(Push({Deletion("refs/heads/main"), Creation("refs/heads/trunk")}, one_.pack),
            "unpack ok\nok refs/heads/main\nok refs/heads/trunk\nflush\n");

  EXPECT_EQ(Head(), "refs/heads/trunk");
}

// HEAD must not move while the old branch stays.
TEST_F(FirstPushTest, AReplacementOfTheDefaultBranchIsDoneWholeOrNotAtAll) {
  const git::SmallPush two = git::MakeSmallPush(git::ObjectFormat::kSha1, "two");
  Push({Creation("refs/heads/main")}, one_.pack);

  const std::string report =
      Push({two.commit.ToHex() + " " + kZero + " refs/heads/main", Creation("refs/heads/trunk")},
           one_.pack);

  EXPECT_THAT(report, StartsWith("unpack ok\nng refs/heads/main failed to update ref\n"
                                 "ng refs/heads/trunk transaction failed\n"));
  EXPECT_EQ(Head(), "refs/heads/main");
}

TEST_F(FirstPushTest, ADeletionAloneSparesTheDefaultBranch) {
  Push({Creation("refs/heads/main"), Creation("refs/heads/trunk")}, one_.pack);

  EXPECT_THAT(Push({Deletion("refs/heads/main"), Creation("refs/tags/v1")}, one_.pack),
              StartsWith("unpack ok\n"
                         "ng refs/heads/main deletion of the current branch prohibited\n"
                         "ok refs/tags/v1\n"));
}

TEST_F(FirstPushTest, TheDefaultBranchIsChangedByRequest) {
  Push({Creation("refs/heads/main"), Creation("refs/heads/trunk")}, one_.pack);

  EXPECT_THAT(Json("PATCH", "/api/v1/repositories/a", R"({"default_branch":"trunk"})"),
              StartsWith("200 {\"name\":\"a\""));
  EXPECT_EQ(Head(), "refs/heads/trunk");
  EXPECT_THAT(Push({Deletion("refs/heads/main")}, ""), HasSubstr("ok refs/heads/main"));

  EXPECT_THAT(Json("PATCH", "/api/v1/repositories/a", R"({"default_branch":"nowhere"})"),
              StartsWith("404"));
  EXPECT_THAT(Json("PATCH", "/api/v1/repositories/a", R"({"default_branch":"a..b"})"),
              StartsWith("400"));
  EXPECT_THAT(Json("PATCH", "/api/v1/repositories/a", R"({"colour":"red"})"), StartsWith("400"));
  EXPECT_EQ(Head(), "refs/heads/trunk");
}

}  // namespace
}  // namespace quorate::http
