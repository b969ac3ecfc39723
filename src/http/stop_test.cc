// A server must stop in the given time even if requests wait for something that never happens.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "git/testing/pack_builder.h"
#include "http/testing/server_world.h"

namespace quorate::http {
namespace {

using testing::StartsWith;

class StopTest : public ServerTest, public testing::WithParamInterface<cluster::LogMode> {
 protected:
  StopTest() {
    StopServer();
    world_.Close();
    world_.options.data_directory = folder_.path() + "/again";
    world_.options.log_mode = GetParam();
    world_.options.objects.recent_packs_max = 1;
    QUORATE_CHECK(world_.Open().has_value());
    StartServer();
  }

  // Makes a push that is committed but cannot be applied.
  void PushOntoAFullDisk() {
    ASSERT_TRUE(world_.Create("a"));
    world_.disk.Fill("/incoming/");
    for (const std::string name : {"one", "two"}) {  // The first needs no disk yet.
      const git::SmallPush push = git::MakeSmallPush(git::ObjectFormat::kSha1, name);
      EXPECT_EQ(Push({kZero + " " + push.commit.ToHex() + " refs/heads/" + name}, push.pack),
                "unpack ok\nok refs/heads/" + name + "\nflush\n");
    }
  }

  // Sends a read. It must see the committed push, so it waits for apply.
  static void AskForRefs(RawClient& client) {
    client.Send(
        "GET /a.git/info/refs?service=git-receive-pack HTTP/1.1\r\nHost: h\r\n"
        "Connection: close\r\n\r\n");
  }
};

TEST_P(StopTest, AReaderBehindAFullDiskIsAnswered) {
  PushOntoAFullDisk();
  RawClient client(server_->port());
  AskForRefs(client);
  ServeUntil([this] {  // Handles: the table of repositories, this call, and the read.
    return world_.node->repositories().FindOpen("a").use_count() > 2;
  });

  server_->Stop(std::chrono::milliseconds(1));

  EXPECT_THAT(client.ReadToEnd(), StartsWith("HTTP/1.1 503"));
  EXPECT_EQ(logger_.Count("requests still wait"), 1);
}

TEST_P(StopTest, WhoWaitsForARepositoryThatCannotOpenIsAnswered) {
  PushOntoAFullDisk();
  StopServer();
  world_.Close();
  world_.disk.Free();
  ASSERT_TRUE(world_.Open());
  world_.disk.Fill("/incoming/");
  StartServer();
  const int stalls = world_.logger.Count("cannot apply: the disk is full");
  RawClient client(server_->port());
  AskForRefs(client);
  ServeUntil([&] { return world_.logger.Count("cannot apply: the disk is full") > stalls; });

  server_->Stop(std::chrono::milliseconds(1));

  EXPECT_THAT(client.ReadToEnd(), StartsWith("HTTP/1.1 503"));
  world_.Close();
}

// No request waits, so the node need not give up.
TEST_P(StopTest, AStopWithoutRequestsGivesUpNothing) {
  ASSERT_TRUE(world_.Create("a"));

  server_->Stop(std::chrono::minutes(10));

  EXPECT_TRUE(cluster::World::Write(**world_.Find("a"), "k", "v"));
  EXPECT_EQ(logger_.Count("requests still wait"), 0);
}

INSTANTIATE_TEST_SUITE_P(Modes, StopTest,
                         testing::Values(cluster::LogMode::kRaft, cluster::LogMode::kLocal),
                         [](const auto& tested) {
                           return tested.param == cluster::LogMode::kRaft ? "Raft" : "Local";
                         });

}  // namespace
}  // namespace quorate::http
