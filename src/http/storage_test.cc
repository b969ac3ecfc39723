// The admin API about the files of a repository.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "git/testing/pack_builder.h"
#include "http/api/job.h"
#include "http/testing/server_world.h"

namespace quorate::http {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

class StorageTest : public ServerTest {
 protected:
  StorageTest() { repository_ = world_.Create("a").value(); }

  // Each push becomes a pack of its own.
  void PushPacks(int count) {
    for (int i = 0; i < count; ++i) {
      const git::SmallPush push =
          git::MakeSmallPush(git::ObjectFormat::kSha1, std::to_string(i), tips_);
      const std::string old = tips_.empty() ? kZero : tips_.front().ToHex();
      EXPECT_THAT(Push({old + " " + push.commit.ToHex() + " refs/heads/main"}, push.pack),
                  StartsWith("unpack ok\nok "));
      tips_ = {push.commit};
      QUORATE_CHECK(World::Read(*repository_, "any").has_value());  // Waits for apply.
      ASSERT_TRUE(repository_->objects().Flush());
    }
  }
  static void Ask(RawClient& client, const std::string& job) {
    client.Send("POST /api/v1/repositories/a/" + job +
                " HTTP/1.1\r\nHost: h\r\nConnection: close\r\n"
                "Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{}");
  }
  // Begins to join packs, and returns when a `git` process that never ends does it.
  void BeginEndlessJob(RawClient& client) {
    world_.children.RunInPlace("touch " + folder_.path() + "/begun; exec sleep 1000");
    PushPacks(2);
    Ask(client, "gc");
    ServeUntil([this] { return files_.Exists(folder_.path() + "/begun"); });
  }

  using World = cluster::World;
  std::shared_ptr<cluster::Repository> repository_;
  std::vector<git::ObjectId> tips_;
};

TEST_F(StorageTest, ARepositoryIsDescribedWithItsFiles) {
  EXPECT_THAT(Json("GET", "/api/v1/repositories/a"),
              HasSubstr(R"("storage":{"bytes":0,"files":0,"packs":0,"objects":0,)"
                        R"("last_joined_unix_micros":null,"upkeep":"none")"));
  PushPacks(3);
  const std::string described = Json("GET", "/api/v1/repositories/a");
  EXPECT_THAT(described, HasSubstr(R"("files":6,"packs":3,"objects":9,)"));
  EXPECT_THAT(described, HasSubstr(R"("upkeep":"when_idle","packs_to_join":3,)"));
}

TEST_F(StorageTest, PacksAreJoinedOnRequest) {
  PushPacks(3);
  const std::string answer = Json("POST", "/api/v1/repositories/a/gc", "{}");
  EXPECT_THAT(answer, StartsWith("200"));
  EXPECT_THAT(answer, HasSubstr(R"({"progress":"joining 3 packs with 9 objects"})"));
  EXPECT_THAT(answer,
              HasSubstr(R"({"result":{"packs_joined":3,"objects":9,"loose_objects_packed":0,)"));

  const std::string described = Json("GET", "/api/v1/repositories/a");
  EXPECT_THAT(described, HasSubstr(R"("packs":1,"objects":9,"last_joined_unix_micros":1)"));
  EXPECT_THAT(Json("POST", "/api/v1/repositories/a/gc", "{}"), HasSubstr(R"("packs_joined":0)"));
}

TEST_F(StorageTest, AJobAnswersWithOneDocumentOnRequest) {
  const std::string headers = "Content-Type: application/json\r\nAccept: application/json\r\n";
  PushPacks(3);
  const std::string done = Request("POST", "/api/v1/repositories/a.git/gc", headers, "{}");
  EXPECT_EQ(Status(done), "200");
  EXPECT_THAT(done, HasSubstr("Content-Type: application/json\r\n"));
  EXPECT_THAT(Body(done), StartsWith(R"({"packs_joined":3,"objects":9,)"));

  // This job begins, and then finds that the server has no archive.
  const std::string target = "/api/v1/repositories/a.git/archive";
  EXPECT_THAT(Json("POST", target, "{}"), AllOf(StartsWith("200"), HasSubstr(R"({"error":)")));
  const std::string failed = Request("POST", target, headers, "{}");
  EXPECT_EQ(Status(failed), "404");
  EXPECT_THAT(Body(failed), StartsWith(R"({"error":{"code":"not_found")"));
}

TEST_F(StorageTest, DamageIsFoundOnRequest) {
  PushPacks(2);
  EXPECT_THAT(Json("POST", "/api/v1/repositories/a/fsck", "{}"),
              HasSubstr(R"({"result":{"packs":2,"objects":6,"damages":0,"list":[],)"
                        R"("replicas":[{"node":1,"damages":0,"replaced":false}],"replacing":false,)"
                        R"("mended":[],"lfs":{"files":0,"missing":0,"missing_list":[]}}})"));
  EXPECT_EQ(logger_.Count("damage found"), 0);

  const std::string packs = repository_->objects().objects_directory() + "/pack/";
  const std::string lost = files_.List(packs).value().at(1);
  ASSERT_TRUE(lost.ends_with(".pack"));
  ASSERT_TRUE(files_.RemoveAll(packs + lost));
  EXPECT_THAT(Json("POST", "/api/v1/repositories/a/fsck", "{}"),
              HasSubstr(R"("damages":2,"list":[{"kind":"pack","name":")" + lost +
                        R"(","reason":"missing","node":1},{"kind":"object",)"));
  EXPECT_EQ(logger_.Count("damage found"), 1);
}

TEST_F(StorageTest, AMalformedJobIsRefused) {
  EXPECT_EQ(Status(Request("POST", "/api/v1/repositories/a/gc", "", "{}")), "415");
  EXPECT_THAT(Json("POST", "/api/v1/repositories/a/gc", "[]"), StartsWith("400"));
  EXPECT_THAT(Json("POST", "/api/v1/repositories/a/gc", R"({"x":1})"), StartsWith("400"));
  EXPECT_THAT(Json("POST", "/api/v1/repositories/b/gc", "{}"), StartsWith("404"));
  EXPECT_THAT(Json("POST", "/api/v1/repositories/b/fsck", "{}"), StartsWith("404"));
}

TEST_F(StorageTest, ARepositoryMayBeCalledLikeAJob) {
  ASSERT_TRUE(world_.Create("a/gc"));
  EXPECT_THAT(Json("GET", "/api/v1/repositories/a/gc"), StartsWith(R"(200 {"name":"a/gc")"));
}

TEST_F(StorageTest, AThirdJobWaitsForItsTurn) {
  RawClient first(server_->port());
  BeginEndlessJob(first);
  RawClient second(server_->port());
  Ask(second, "fsck");
  EXPECT_THAT(second.ReadUntil("pack 1"), EndsWith("checking pack 1"));
  RawClient third(server_->port());
  Ask(third, "gc");
  EXPECT_THAT(third.ReadUntil("checked"),
              EndsWith("waiting: other repositories are being repacked or checked"));
}

TEST(JobStallTest, EndsAJobAfterTenMinutesOfFailuresWithoutProgress) {
  const auto count_repeats = [](JobStall& stall, std::chrono::seconds each) {
    int repeats = 0;
    while (repeats < 1000 && stall.AddFailure(each, /*has_progressed=*/false)) {
      ++repeats;
    }
    return repeats;
  };
  JobStall stall;
  EXPECT_EQ(count_repeats(stall, std::chrono::seconds(20)), 29);
  EXPECT_TRUE(stall.AddFailure(std::chrono::seconds(20), /*has_progressed=*/true));
  EXPECT_EQ(count_repeats(stall, std::chrono::hours(1)), 9);
}

TEST_F(StorageTest, AJobEndsWhenItsClientLeaves) {
  constexpr int kIdleUsers = 2;  // The table of open repositories, and this test.
  ServeUntil([&] { return repository_.use_count() == kIdleUsers; });
  {
    RawClient client(server_->port());
    BeginEndlessJob(client);
    EXPECT_GT(repository_.use_count(), kIdleUsers);
  }
  ServeUntil([&] { return repository_.use_count() == kIdleUsers; });
}

TEST_F(StorageTest, AJobEndsWhenTheServerStops) {
  RawClient client(server_->port());
  BeginEndlessJob(client);
  server_->Stop(std::chrono::minutes(1));
  EXPECT_THAT(client.ReadToEnd(), HasSubstr("the server is stopping"));
}

TEST_F(StorageTest, AJobEndsWhenItsRepositoryIsDeleted) {
  RawClient client(server_->port());
  BeginEndlessJob(client);
  EXPECT_TRUE(world_.Delete("a"));
  EXPECT_THAT(client.ReadToEnd(), HasSubstr("the repository is being closed"));
}

}  // namespace
}  // namespace quorate::http
