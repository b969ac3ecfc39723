#include "hooks/webhooks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <nlohmann/json.hpp>
#include <utility>

#include "cluster/common/versions.h"
#include "hooks/testing/repository_fixture.h"
#include "http_client/testing/loopback_server.h"

namespace quorate::hooks {
namespace {

using ::testing::ElementsAre;

class WebhooksTest : public RepositoryTest {
 protected:
  void SetUp() override {
    RepositoryTest::SetUp();
    ASSERT_TRUE(
        world_.node->metadata().ChangeAccess("test").AddWebhook("ci", {.url = server_.url()}));
    world_.node->metadata().ShareAccess();
  }

  // Like a restart, it forgets what is not stored.
  auto AddWithoutEpoch(const env::WallClock& clock) {
    return access::AccessChanges(world_.node->meta(), world_.random, clock, world_.node->access(),
                                 "test",
                                 [](txn::Transaction&, const access::Event&) { return Ok(); })
        .AddWebhook("ci", {.url = server_.url()});
  }

  void StartWebhooks() {
    webhooks_.emplace(
        WebhooksOptions{
            .url = "https://git.example.org", .allowed = {"127.0.0.1"}, .proxy = proxy_},
        Webhooks::Deps{.node = *world_.node,
                       .scripts = scripts_,
                       .pool = pool_,
                       .clock = world_.clock,
                       .logger = world_.logger,
                       .metrics = world_.metrics});
    webhooks_->Start();
  }

  access::Webhook Webhook() { return world_.node->access().Webhooks().at("ci"); }
  WebhookState State() {
    return ReadState(Snapshot(), repository_->id(), "ci", Webhook(), world_.wall).value();
  }

  // Pushes three tags, of which the receiver takes two.
  void FailWithinAPush() {
    Accept(2);
    Push({"refs/tags/a", "refs/tags/b", "refs/tags/c"}, "text");
    StartWebhooks();
    ASSERT_TRUE(Eventually([this] { return State().attempts > 0; }));
  }

  void Accept(std::size_t count) {
    const MutexLock lock(mutex_);
    accepted_max_ = count;
  }
  void PushUnwantedTag(bool skips_refused, int status) {
    {
      const MutexLock lock(mutex_);
      failure_ = status;
    }
    ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").RemoveWebhook("ci"));
    ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").AddWebhook(
        "ci", {.url = server_.url(), .skips_refused = skips_refused}));
    Accept(2);
    Push({"refs/tags/a", "refs/tags/unwanted", "refs/tags/z"}, "text");
    StartWebhooks();
    ASSERT_TRUE(Eventually([this] { return State().attempts + State().skipped.count > 0; }));
  }
  // Ends the pause, and returns one member of the first `count` events.
  std::vector<nlohmann::json> Await(std::size_t count, const std::string& pointer) {
    Accept(count);
    world_.clock.ahead = std::chrono::minutes(5);
    std::vector<nlohmann::json> values;
    EXPECT_TRUE(Eventually([&] {
      const MutexLock lock(mutex_);
      values.clear();
      for (const nlohmann::json& event : events_) {
        values.push_back(event.value(nlohmann::json::json_pointer(pointer), nlohmann::json()));
      }
      return values.size() == count;
    }));
    return values;
  }

  Mutex mutex_;
  std::size_t accepted_max_ QUORATE_GUARDED_BY(mutex_) = 0;
  int failure_ QUORATE_GUARDED_BY(mutex_) = 429;
  std::vector<nlohmann::json> events_ QUORATE_GUARDED_BY(mutex_);
  std::function<void()> on_request_ QUORATE_GUARDED_BY(mutex_);  // Runs once.
  http_client::LoopbackServer server_{[this](const std::string& request) {
    const MutexLock lock(mutex_);
    if (on_request_) {
      std::exchange(on_request_, nullptr)();
    }
    const bool accepts = events_.size() < accepted_max_ && !request.contains("refs/tags/unwanted");
    if (accepts) {
      events_.push_back(nlohmann::json::parse(request.substr(request.find("\r\n\r\n"))));
    }
    return http_client::LoopbackServer::Reply{.status = accepts ? 204 : failure_};
  }};
  WebhookProxy proxy_;
  env::ThreadPool pool_{{.name = "hooks", .threads = 2}};
  Scripts scripts_{{}, {.files = world_.files, .children = launcher_, .pool = pool_}};
  std::optional<Webhooks> webhooks_;
};

class WebhooksWithoutEpochsTest : public WebhooksTest {
 protected:
  WebhooksWithoutEpochsTest() { world_.options.version = cluster::kVersionOfEventStarts - 1; }
};

TEST_F(WebhooksTest, AWebhookGetsExactlyTheLaterPushesWhateverTheClockShows) {
  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").RemoveWebhook("ci"));
  Push({"refs/tags/early"}, "text");
  ASSERT_TRUE(
      world_.node->metadata().ChangeAccess("test").AddWebhook("ci", {.url = server_.url()}));
  world_.clock.ahead = -std::chrono::days(1);
  Push({"refs/tags/a"}, "other text");
  ASSERT_TRUE(
      world_.node->metadata().ChangeAccess("test").AddWebhook("later", {.url = server_.url()}));
  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").RemoveWebhook("later"));
  Push({"refs/tags/b"}, "third text");
  Accept(2);
  StartWebhooks();
  EXPECT_THAT(Await(2, "/ref"), ElementsAre("refs/tags/a", "refs/tags/b"));
}

TEST_F(WebhooksTest, AWebhookWithoutAnEpochLosesNoLaterPushToAClock) {
  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").RemoveWebhook("ci"));
  ASSERT_TRUE(AddWithoutEpoch(world_.wall));
  world_.clock.ahead = -std::chrono::days(1);
  Push({"refs/tags/a"}, "text");
  world_.clock.ahead = std::chrono::days(0);
  Accept(1);
  StartWebhooks();
  EXPECT_THAT(Await(1, "/ref"), ElementsAre("refs/tags/a"));
}

TEST_F(WebhooksWithoutEpochsTest, NoEntryHasAnEpoch) {
  Push({"refs/tags/a"}, "text");
  EXPECT_EQ(Webhook().epoch, 0U);
  EXPECT_EQ(Snapshot().FindEpochStart(0).value(), std::nullopt);
}

TEST_F(WebhooksWithoutEpochsTest, AWebhookOfAClusterAllowsForALeaderThatIsBehind) {
  access::AccessChanges changes = world_.node->metadata().ChangeAccess("test");
  changes.StartHooksBy([] { return access::HookStart::kEarlierTime; });
  ASSERT_TRUE(changes.RemoveWebhook("ci"));
  world_.clock.ahead = std::chrono::seconds(30);
  ASSERT_TRUE(changes.AddWebhook("ci", {.url = server_.url()}));
  world_.clock.ahead = std::chrono::seconds(0);
  Push({"refs/tags/a"}, "text");
  EXPECT_EQ(State().delivered, Lsn{});
}

TEST_F(WebhooksTest, ACommandDuringADeliveryRepeatsNoAcceptedEvent) {
  Push({"refs/tags/a", "refs/tags/b"}, "text");
  Accept(3);
  {
    const MutexLock lock(mutex_);
    on_request_ = [this] {
      WebhookState state = State();
      state.reason = "changed";
      EXPECT_TRUE(WriteState(*repository_, "ci", Webhook(), state));
    };
  }
  StartWebhooks();
  Await(2, "/ref");
  Push({"refs/tags/c"}, "other text");
  EXPECT_THAT(Await(3, "/ref"), ElementsAre("refs/tags/a", "refs/tags/b", "refs/tags/c"));
}

TEST_F(WebhooksWithoutEpochsTest, ALaterRepositoryIsFollowedFromItsStartWhateverTheClocksShow) {
  cluster::SetClock elsewhere;
  elsewhere.ahead = std::chrono::hours(1);
  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").RemoveWebhook("ci"));
  ASSERT_TRUE(AddWithoutEpoch(env::WallClock(elsewhere)));
  repository_ = world_.Create("later").value();
  Push({"refs/heads/main"}, "text");
  EXPECT_EQ(State().delivered, Lsn{});
}

TEST_F(WebhooksTest, APauseFromTheFutureIsNotWaitedFor) {
  world_.clock.ahead = std::chrono::hours(5);
  FailWithinAPush();
  EXPECT_THAT(Await(3, "/ref"), ElementsAre("refs/tags/a", "refs/tags/b", "refs/tags/c"));
}

TEST_F(WebhooksWithoutEpochsTest, AWebhookFromTheFutureGetsThePresentPushes) {
  world_.clock.ahead = std::chrono::days(365);
  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").RemoveWebhook("ci"));
  ASSERT_TRUE(
      world_.node->metadata().ChangeAccess("test").AddWebhook("ci", {.url = server_.url()}));
  world_.clock.ahead = std::chrono::days(0);
  Push({"refs/tags/a"}, "text");
  StartWebhooks();
  EXPECT_THAT(Await(1, "/ref"), ElementsAre("refs/tags/a"));
}

TEST_F(WebhooksWithoutEpochsTest, AClockThatIsBehindRepeatsNoEarlierPush) {
  Push({"refs/tags/a"}, "text");
  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").RemoveWebhook("ci"));
  ASSERT_TRUE(
      world_.node->metadata().ChangeAccess("test").AddWebhook("ci", {.url = server_.url()}));
  const Lsn pushed = State().delivered;
  ASSERT_NE(pushed, Lsn{});
  world_.clock.ahead = -std::chrono::days(1);
  EXPECT_EQ(State().delivered, pushed);
}

TEST_F(WebhooksTest, ThePositionWithinAPushOutlastsARestart) {
  FailWithinAPush();
  EXPECT_EQ(State().moves_delivered, 2U);
  StartWebhooks();
  EXPECT_THAT(Await(3, "/ref"), ElementsAre("refs/tags/a", "refs/tags/b", "refs/tags/c"));
}

TEST_F(WebhooksTest, ARedeliveryBeginsWithTheFirstReference) {
  FailWithinAPush();
  ASSERT_TRUE(WriteState(*repository_, "ci", Webhook(), {}));
  EXPECT_THAT(Await(3, "/ref"), ElementsAre("refs/tags/a", "refs/tags/b", "refs/tags/a"));
}

TEST_F(WebhooksTest, ALateEventHasTheDefaultBranchOfItsPush) {
  const git::ObjectId first = Push({"refs/heads/main"}, "first");
  const git::ObjectId second = Push({"refs/heads/topic"}, "second", {first});
  Push({"refs/heads/main"}, "third", {second});
  Change([this](txn::Transaction& transaction) {
    return transaction.StageHead(repository_->id(),
                                 {.id = {}, .peeled = std::nullopt, .symref = "refs/heads/topic"});
  });
  Push({"refs/heads/last"}, "fourth", {second});
  Accept(4);
  StartWebhooks();
  EXPECT_THAT(Await(4, "/repository/default_branch"), ElementsAre("main", "main", "main", "topic"));
  EXPECT_EQ(Await(4, "/commits/0/id").at(1), second.ToHex());
}

TEST_F(WebhooksTest, ARefusedEventIsRecordedAndSkipped) {
  PushUnwantedTag(/*skips_refused=*/true, 403);
  EXPECT_THAT(Await(2, "/ref"), ElementsAre("refs/tags/a", "refs/tags/z"));
  EXPECT_EQ(State().skipped.count, 1U);
  EXPECT_EQ(State().skipped.reason, "it answered with status 403");
}

TEST_F(WebhooksTest, AReceiverThatIsBusyDoesNotRefuse) {
  PushUnwantedTag(/*skips_refused=*/true, 429);
  EXPECT_EQ(State().skipped.count, 0U);
  EXPECT_EQ(State().reason, "it answered with status 429");
}

TEST_F(WebhooksTest, AQueueThatWaitsAtARefusalNamesTheWayOut) {
  PushUnwantedTag(/*skips_refused=*/false, 403);
  EXPECT_EQ(State().skipped.count, 0U);
  EXPECT_THAT(State().reason, testing::HasSubstr("skip this event"));
}

TEST_F(WebhooksTest, AnEventGoesThroughTheProxy) {
  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").RemoveWebhook("ci"));
  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").AddWebhook(
      "ci", {.url = "http://chat.invalid/hook"}));
  proxy_.url = server_.url();
  Accept(1);
  Push({"refs/tags/a"}, "text");
  StartWebhooks();
  EXPECT_THAT(Await(1, "/ref"), ElementsAre("refs/tags/a"));
}

TEST_F(WebhooksTest, TheProxyIsOnlyForHostsThatAnAdministratorHasChosen) {
  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").CreateUser(
      {.name = "ann", .administrator = true, .token = "t"}));
  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").CreateUser({.name = "bob"}));
  const auto uses_proxy = [this](const std::string& host, const std::string& owner) {
    return !ProxyFor({.url = "https://" + host + "/", .owner = owner},
                     {.url = "http://proxy", .except = {"inside"}}, {"ci", "127.0.0.1"},
                     world_.node->access())
                .empty();
  };
  EXPECT_TRUE(uses_proxy("any", "ann"));
  EXPECT_TRUE(uses_proxy("ci", "bob"));
  EXPECT_FALSE(uses_proxy("any", "bob"));
  for (const char* host : {"inside", "localhost", "127.0.0.1", "169.254.1.1"}) {
    EXPECT_FALSE(uses_proxy(host, "ann")) << host;
  }
}

}  // namespace
}  // namespace quorate::hooks
