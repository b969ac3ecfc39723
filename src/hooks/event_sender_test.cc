#include "hooks/event_sender.h"

#include <gtest/gtest.h>

#include "env/posix/clock.h"
#include "env/testing/fake_metrics.h"
#include "git/testing/pack_builder.h"
#include "http_client/testing/loopback_server.h"

namespace quorate::hooks {
namespace {

class EventSenderTest : public ::testing::Test {
 protected:
  Status Send(const FindObject& find, bool first_attempt = true) {
    std::int64_t retry_after = 0;
    return sender_.Send({.webhook_name = "ci",
                         .webhook = {.url = server_.url()},
                         .push = {.ref = "refs/heads/main", .after = git::ObjectId()},
                         .find = find,
                         .first_attempt = first_attempt},
                        stopping_, retry_after);
  }
  std::optional<double> Count(const std::string& outcome) const {
    return metrics_.Value("quorate_webhooks_total", {{"outcome", outcome}});
  }

  env::PosixClock clock_;
  env::FakeMetrics metrics_;
  EventSender sender_{{"127.0.0.1"}, clock_, metrics_};
  std::atomic<bool> stopping_ = false;
  http_client::LoopbackServer server_{[](const std::string& request) {
    return http_client::LoopbackServer::Reply{.status = request.size() > 100'000 ? 413 : 204};
  }};
};

TEST_F(EventSenderTest, AnEventThatIsTooLargeForTheReceiverIsSentWithFewerDetails) {
  // An endless history of empty commits.
  const FindObject find = [](const git::ObjectId& id, std::uint64_t) {
    const git::ObjectId parent = git::IdOf(id.format(), git::ObjectType::kBlob, id.raw());
    return std::optional(git::Object{
        .type = git::ObjectType::kCommit,
        .content = git::CommitContent(
            {.tree = git::IdOf(id.format(), git::ObjectType::kTree, ""), .parents = {parent}})});
  };
  EXPECT_TRUE(Send(find));
  EXPECT_EQ(Count("failed"), 1);
  EXPECT_EQ(Count("delivered"), 1);
}

TEST_F(EventSenderTest, AnErrorOfTheDiskFailsOnlyTheFirstAttempt) {
  const FindObject find = [](const git::ObjectId&, std::uint64_t) {
    return Error(Code::kInternal, "input/output error");
  };
  EXPECT_EQ(Send(find).error().message(), "input/output error");
  EXPECT_TRUE(Send(find, /*first_attempt=*/false));
}

TEST_F(EventSenderTest, ALargeObjectFailsNoAttempt) {
  EXPECT_TRUE(Send([](const git::ObjectId&, std::uint64_t) {
    return Error(Code::kResourceExhausted, "too large");
  }));
}

}  // namespace
}  // namespace quorate::hooks
