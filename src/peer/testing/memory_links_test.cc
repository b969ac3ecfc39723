#include "peer/testing/memory_links.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "env/testing/manual_env.h"

namespace quorate::peer {
namespace {

using std::chrono::seconds;
using testing::ElementsAre;

constexpr NodeId kNodeA{1};
constexpr NodeId kNodeB{2};

class MemoryLinksTest : public testing::Test {
 protected:
  std::unique_ptr<Links> Start(const std::string& name, NodeId id, const std::string& cluster) {
    Handlers handlers;
    handlers.on_message = [this, name](NodeId from, const std::string& message) {
      events_.push_back(name + " got " + message + " from " + std::to_string(from.value));
    };
    handlers.on_call = [this, name](const Identity&, std::string_view method,
                                    const std::string& request,
                                    Callback<Result<std::string>> answer) {
      events_.push_back(name + " was asked to " + std::string(method));
      if (method == "hang") {
        kept_.push_back(std::move(answer));
      } else {
        std::move(answer)(request + "!");
      }
    };
    handlers.on_change = [this, name](NodeId node, bool alive, bool refused) {
      events_.push_back(name + " sees " + std::to_string(node.value) +
                        (alive ? " alive" : (refused ? " refused" : " silent")));
    };
    return network_.NewLinks({.cluster = cluster,
                              .node = id,
                              .incarnation = 1,
                              .peer_address = name,
                              .http_address = ""},
                             std::move(handlers));
  }

  void Connect() {
    a_->SetAddress(kNodeB, "b");
    b_->SetAddress(kNodeA, "a");
    Events();
  }

  std::vector<std::string> Events() {
    env_.RunUntilIdle();
    return std::exchange(events_, {});
  }

  Callback<Result<std::string>> Note() {
    return [this](const Result<std::string>& result) {
      events_.push_back(result ? *result : std::string(CodeName(result.error().code())));
    };
  }

  env::ManualEnv env_;
  std::vector<std::string> events_;
  std::vector<Callback<Result<std::string>>> kept_;
  MemoryNetwork network_{env_, env_, env_};
  std::unique_ptr<Links> a_ = Start("a", kNodeA, "one");
  std::unique_ptr<Links> b_ = Start("b", kNodeB, "one");
};

TEST_F(MemoryLinksTest, CarriesMessagesAndCalls) {
  Connect();
  EXPECT_TRUE(a_->IsAlive(kNodeB));
  a_->Send(kNodeB, Channel::kLog, "1");
  a_->Send(kNodeB, Channel::kLog, "2");
  EXPECT_THAT(Events(), ElementsAre("b got 1 from 1", "b got 2 from 1"));
  b_->Call(kNodeA, Channel::kCalls, "greet", "hello", seconds(1), Note());
  EXPECT_THAT(Events(), ElementsAre("a was asked to greet", "hello!"));
}

TEST_F(MemoryLinksTest, ACallWithoutAnAnswerEndsWithItsPatience) {
  Connect();
  a_->Call(kNodeB, Channel::kCalls, "hang", "", seconds(1), Note());
  EXPECT_THAT(Events(), ElementsAre("b was asked to hang"));
  env_.Advance(seconds(2));
  EXPECT_THAT(Events(), ElementsAre("outcome_unknown"));
}

TEST_F(MemoryLinksTest, ACutEndsCallsAndHealReconnects) {
  Connect();
  a_->Call(kNodeB, Channel::kCalls, "hang", "", seconds(9), Note());
  Events();
  network_.Cut("a", "b");
  EXPECT_THAT(Events(), testing::UnorderedElementsAre("outcome_unknown", "a sees 2 silent",
                                                      "b sees 1 silent"));
  a_->Send(kNodeB, Channel::kLog, "lost");
  a_->Call(kNodeB, Channel::kCalls, "greet", "", seconds(9), Note());
  EXPECT_THAT(Events(), ElementsAre("unavailable"));
  network_.Heal();
  EXPECT_THAT(Events(), testing::UnorderedElementsAre("a sees 2 alive", "b sees 1 alive"));
}

TEST_F(MemoryLinksTest, AConnectionMayWorkInOneDirectionAlone) {
  Connect();
  network_.CutOneWay("a", "b");
  EXPECT_THAT(Events(), ElementsAre("a sees 2 silent"));
  a_->Send(kNodeB, Channel::kLog, "lost");
  b_->Send(kNodeA, Channel::kLog, "heard");
  EXPECT_THAT(Events(), ElementsAre("a got heard from 2"));
}

TEST_F(MemoryLinksTest, MessagesAreLostAndLateInBadWeather) {
  Connect();
  network_.SetWeather({.lose_one_in = 1, .delay_max = {}});
  a_->Send(kNodeB, Channel::kLog, "lost");
  EXPECT_THAT(Events(), ElementsAre());
  network_.SetWeather({.lose_one_in = 0, .delay_max = seconds(10)});
  a_->Send(kNodeB, Channel::kLog, "late");
  EXPECT_THAT(Events(), ElementsAre());
  env_.Advance(seconds(10));
  EXPECT_THAT(Events(), ElementsAre("b got late from 1"));
}

TEST_F(MemoryLinksTest, ADelayHoldsForBothDirectionsAndKeepsTheOrder) {
  Connect();
  network_.SetDelay("a", "b", seconds(1));
  a_->Call(kNodeB, Channel::kCalls, "greet", "hello", seconds(9), Note());
  EXPECT_THAT(Events(), ElementsAre());
  env_.Advance(seconds(1));
  EXPECT_THAT(Events(), ElementsAre("b was asked to greet"));
  network_.Heal();
  b_->Send(kNodeA, Channel::kCalls, "next");
  EXPECT_THAT(Events(), ElementsAre());
  env_.Advance(seconds(1));
  EXPECT_THAT(Events(), ElementsAre("hello!", "a got next from 2"));
}

TEST_F(MemoryLinksTest, APausedNodeHandlesLaterWhatItMissed) {
  Connect();
  network_.Pause("b");
  a_->Send(kNodeB, Channel::kLog, "late");
  EXPECT_THAT(Events(), ElementsAre("a sees 2 silent"));
  network_.Resume("b");
  const std::vector<std::string> events = Events();
  EXPECT_THAT(events, testing::Contains("b got late from 1"));
  EXPECT_THAT(events, testing::Contains("a sees 2 alive"));
}

TEST_F(MemoryLinksTest, AKilledNodeRefusesConnectionsUntilItStartsAgain) {
  Connect();
  network_.Kill("b");
  EXPECT_THAT(Events(), ElementsAre("a sees 2 refused"));
  b_ = Start("b", kNodeB, "one");
  EXPECT_THAT(Events(), ElementsAre("a sees 2 alive"));
}

TEST_F(MemoryLinksTest, TheCallsOfAKilledNodeEnd) {
  Connect();
  b_->Call(kNodeA, Channel::kCalls, "hang", "", seconds(9), Note());
  Events();
  network_.Kill("b");
  EXPECT_THAT(Events(), testing::UnorderedElementsAre("outcome_unknown", "a sees 2 refused"));
}

TEST_F(MemoryLinksTest, AForeignNodeReachesNothingAndANewOneMayOnlyJoin) {
  const auto foreign = Start("c", NodeId{3}, "two");
  const auto joining = Start("d", NodeId{}, "");
  const auto call = [&](Links& links, const std::string& method) {
    links.CallAddress("a", method, "x", seconds(1), [this](const Result<Links::Answer>& answer) {
      events_.push_back(answer ? answer->bytes : std::string(CodeName(answer.error().code())));
    });
    return Events();
  };
  EXPECT_THAT(call(*foreign, "join"), ElementsAre("unavailable"));
  EXPECT_THAT(call(*joining, "greet"), ElementsAre("invalid_argument"));
  EXPECT_THAT(call(*joining, "join"), ElementsAre("a was asked to join", "x!"));
}

TEST_F(MemoryLinksTest, StopEndsTheCallsUnderWay) {
  Connect();
  a_->Call(kNodeB, Channel::kCalls, "hang", "", seconds(9), Note());
  Events();
  a_->Stop();
  EXPECT_THAT(events_, ElementsAre("outcome_unknown"));
}

}  // namespace
}  // namespace quorate::peer
