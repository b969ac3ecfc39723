#include "hooks/delivery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>

#include "http_client/testing/loopback_server.h"

namespace quorate::hooks {
namespace {

using ::testing::HasSubstr;

class DeliveryTest : public ::testing::Test {
 protected:
  Result<http_client::Response> SendWith(const AllowedHosts& allowed) {
    return Send({.url = server_.url(),
                 .secret = "It's a Secret to Everybody",
                 .id = "1",
                 .body = "Hello, World!"},
                allowed, 0, stopping_);
  }

  std::atomic<bool> stopping_ = false;
  std::promise<std::string> request_;
  http_client::LoopbackServer server_{[this](const std::string& request) {
    request_.set_value(request);
    return http_client::LoopbackServer::Reply{};
  }};
};

// The example of GitHub's documentation, "Validating webhook deliveries".
TEST_F(DeliveryTest, IsSignedAsReceiversCheckIt) {
  ASSERT_TRUE(SendWith({"127.0.0.1"}));
  const std::string request = request_.get_future().get();
  EXPECT_THAT(request,
              HasSubstr("X-Hub-Signature-256: sha256="
                        "757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17\r\n"));
}

TEST_F(DeliveryTest, CallsThisMachineOnlyAtAnAllowedPort) {
  EXPECT_THAT(SendWith({}).error().message(), HasSubstr("[webhooks] allow"));
  EXPECT_FALSE(SendWith({JoinHostPort("127.0.0.1", 1)}));
  EXPECT_TRUE(SendWith({JoinHostPort("127.0.0.1", server_.port())}));
}

TEST_F(DeliveryTest, PausesGrowAndDiffer) {
  EXPECT_EQ(PauseAfter(0, 0, 0), 5);
  EXPECT_EQ(PauseAfter(99, 0, 0), 1800);
  EXPECT_EQ(PauseAfter(99, 0, 360), 2160);
  EXPECT_EQ(PauseAfter(99, 0, 361), 1800);
  EXPECT_EQ(PauseAfter(0, 60, 0), 60);
  EXPECT_EQ(PauseAfter(0, -60, 0), 5) << "a date in the past";
  EXPECT_EQ(PauseAfter(0, 1'000'000'000, 0), 86'400);
}

TEST_F(DeliveryTest, HostsAreFoundInUrls) {
  EXPECT_EQ(HostOf("https://ci.example.org:8443/hook?x").value(), "ci.example.org");
  for (const char* bad : {"", "ci.example.org", "file:///etc/passwd", "ftp://x/", "http://"}) {
    EXPECT_FALSE(HostOf(bad)) << bad;
  }
}

}  // namespace
}  // namespace quorate::hooks
