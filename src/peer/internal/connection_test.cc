#include "peer/internal/connection.h"

#include <gtest/gtest.h>

#include <thread>

#include "env/testing/fake_metrics.h"

namespace quorate::peer::internal {
namespace {

constexpr ConnectionLimits kLimits{
    .body_bytes_max = 100, .queue_bytes_max = 60, .silence_max = std::chrono::seconds(60)};

class ConnectionTest : public testing::Test {
 protected:
  std::shared_ptr<Connection> Make(ConnectionLimits limits = kLimits) {
    return std::make_shared<Connection>(asio::make_strand(context_), limits,
                                        metrics_.of(Channel::kCalls));
  }

  // Connects the two, and returns when both are closed.
  void Run(const std::shared_ptr<Connection>& sender, const std::shared_ptr<Connection>& receiver,
           const Connection::OnFrame& on_frame) {
    Tcp::acceptor acceptor(context_, Tcp::endpoint(asio::ip::address_v4::loopback(), 0));
    const std::string address = "127.0.0.1:" + std::to_string(acceptor.local_endpoint().port());
    Spawn(sender->strand(), [&]() -> Awaitable<void> {
      const auto socket = std::make_shared<Socket>(sender->strand());
      const Status connected = co_await socket->Connect(address, nullptr);
      EXPECT_TRUE(connected);
      co_await sender->Run(socket, [](const Frame&) {});
    });
    Spawn(receiver->strand(), [&]() -> Awaitable<void> {
      Tcp::socket accepted =
          co_await acceptor.async_accept(receiver->strand(), asio::use_awaitable);
      const auto socket = std::make_shared<Socket>(std::move(accepted));
      const Status connected = co_await socket->Accept(nullptr);
      EXPECT_TRUE(connected);
      co_await receiver->Run(socket, on_frame);
    });
    context_.run();
  }

  static Frame Call(std::uint64_t number, std::size_t size = 1) {
    return {.kind = FrameKind::kCall, .call = number, .head = "", .body = std::string(size, 'x')};
  }

  asio::io_context context_;
  env::FakeMetrics registry_;
  PeerMetrics metrics_{registry_};
};

TEST_F(ConnectionTest, HandlesNothingMoreOnceExpelled) {
  const auto sender = Make();
  const auto receiver = Make();
  EXPECT_TRUE(sender->Send(Call(1)));  // Both leave in one write.
  EXPECT_TRUE(sender->Send(Call(2)));
  std::vector<std::uint64_t> handled;
  std::atomic<bool> expelled = false;
  std::thread newer;
  Run(sender, receiver, [&](const Frame& frame) {
    handled.push_back(frame.call);
    newer = std::thread([&] {
      receiver->Expel("a newer connection");
      expelled = true;
    });
    while (!receiver->closed()) {
      std::this_thread::yield();
    }
    EXPECT_FALSE(expelled);  // It waits for the end of this function.
  });
  newer.join();
  EXPECT_EQ(handled, std::vector<std::uint64_t>{1});
}

TEST_F(ConnectionTest, OnlyTheFirstByteMayTakeLonger) {
  ConnectionLimits impatient = kLimits;
  impatient.silence_max = std::chrono::milliseconds(20);
  const auto sender = Make();
  const auto receiver = Make(impatient);
  receiver->AllowForFirstByte(std::chrono::hours(1));
  asio::steady_timer later(context_, std::chrono::milliseconds(200));
  later.async_wait([&](const error_code&) { sender->Send(Call(1)); });
  int handled = 0;
  Run(sender, receiver, [&](const Frame&) { ++handled; });
  EXPECT_EQ(handled, 1);
  EXPECT_TRUE(receiver->reason().starts_with("nothing was heard")) << receiver->reason();
}

TEST_F(ConnectionTest, TakesOneFrameOfAnySizeBesidesOthers) {
  const auto sender = Make();
  EXPECT_TRUE(sender->Send(Call(1)));
  EXPECT_TRUE(sender->Send(Call(2, kLimits.body_bytes_max)));
  EXPECT_TRUE(sender->Send(Call(3)));
  EXPECT_FALSE(sender->Send(Call(4, kLimits.body_bytes_max)));
  EXPECT_FALSE(sender->Send(Call(4, kLimits.queue_bytes_max / 2)));
}

TEST_F(ConnectionTest, SendsNoCallThatWasWithdrawn) {
  const auto sender = Make();
  const auto receiver = Make();
  EXPECT_TRUE(sender->Send(Call(1)));
  EXPECT_TRUE(sender->Send(Call(2)));
  EXPECT_TRUE(sender->Withdraw(1));
  std::vector<std::uint64_t> handled;
  Run(sender, receiver, [&](const Frame& frame) {
    handled.push_back(frame.call);
    receiver->Close("done");
  });
  EXPECT_EQ(handled, std::vector<std::uint64_t>{2});
  EXPECT_FALSE(sender->Withdraw(2));
}

}  // namespace
}  // namespace quorate::peer::internal
