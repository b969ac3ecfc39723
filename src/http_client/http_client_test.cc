#include "http_client/http_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>

#include "http_client/testing/loopback_server.h"

namespace quorate::http_client {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;
using Reply = LoopbackServer::Reply;

Reply Echo(const std::string& request) {
  return {.status = !request.contains("Range:") ? 200 : 206, .body = request};
}

Result<Response> Get(const Reply& reply, ClientOptions options = {}, Request request = {}) {
  const LoopbackServer server([&reply](const std::string&) { return reply; });
  request.url = server.url();
  return HttpClient(std::move(options)).Send(request);
}

TEST(HttpClientTest, SendsMethodHeadersAndBodyOfEachRequest) {
  const LoopbackServer server(Echo);
  HttpClient client({});
  const std::string first =
      client
          .Send({.method = "PUT", .url = server.url() + "/a", .headers = {"A: b"}, .body = "text"})
          ->body;
  EXPECT_THAT(first, StartsWith("PUT /a "));
  EXPECT_THAT(first, HasSubstr("\r\nA: b\r\n"));
  EXPECT_THAT(first, EndsWith("\r\n\r\ntext"));
  const std::string second = client.Send({.url = server.url(), .from_byte = 5})->body;
  EXPECT_THAT(second, HasSubstr("Range: bytes=5-"));
  EXPECT_THAT(second, StartsWith("GET / "));
  EXPECT_THAT(second, Not(HasSubstr("A: b")));
  EXPECT_THAT(
      client.Send({.method = "POST", .url = server.url(), .body = std::string_view()})->body,
      HasSubstr("Content-Length: 0\r\n"));
}

TEST(HttpClientTest, ReturnsAnyStatusAndFollowsNoRedirect) {
  const Response response =
      Get({.status = 302, .headers = "Location: /b\r\netag: \"x\"\r\nRetry-After: 7\r\n"}).value();
  EXPECT_EQ(response.status, 302);
  EXPECT_EQ(response.etag, "\"x\"");
  EXPECT_EQ(response.retry_after.count(), 7);
}

TEST(HttpClientTest, TakesNoWholeBodyForTheRestOfOne) {
  EXPECT_EQ(Get({.body = "whole"}, {}, {.from_byte = 2}).error().code(), Code::kUnavailable);
}

TEST(HttpClientTest, BoundsTheBody) {
  EXPECT_EQ(Get({.body = "1234"}, {.body_bytes_max = 4})->body, "1234");
  EXPECT_EQ(Get({.body = "12345"}, {.body_bytes_max = 4}).error().message(),
            "the answer is larger than 4 bytes");
  EXPECT_EQ(Get({.status = 500, .body = "12345"}, {.body_bytes_max = 4})->body, "1234");
  EXPECT_EQ(Get({.body = "12345"}, {.body_bytes_max = 4, .drop_body = true})->body, "");
}

TEST(HttpClientTest, TheSinkGetsGoodAnswersAndCanEndTheRequest) {
  const Request request{
      .sink = [](std::string_view bytes) { return Error(Code::kCorruption, std::string(bytes)); }};
  EXPECT_EQ(Get({.body = "good"}, {}, request).error().message(), "good");
  EXPECT_EQ(Get({.status = 404, .body = "bad"}, {}, request)->body, "bad");
}

TEST(HttpClientTest, ASilentServerEndsInATimeoutOrACancellation) {
  std::promise<void> done;
  const LoopbackServer server([until = done.get_future().share()](const std::string&) {
    until.wait();
    return Reply{};
  });
  EXPECT_FALSE(HttpClient({.timeout = std::chrono::milliseconds(20)}).Send({.url = server.url()}));
  EXPECT_FALSE(HttpClient({}).Send({.url = server.url(), .cancelled = [] { return true; }}));
  done.set_value();
}

TEST(HttpClientTest, MayBeLimitedToHttps) {
  EXPECT_FALSE(Get({}, {.https_only = true}));
}

TEST(HttpClientTest, DoesNotConnectToARefusedAddress) {
  const auto policy = [](std::string_view address) { return address != "127.0.0.1"; };
  EXPECT_EQ(Get({}, {.may_connect = policy}).error().code(), Code::kPermissionDenied);
}

// libcurl resolves "localhost" to both addresses by itself.
TEST(HttpClientTest, SucceedsAtALaterAddressOfAName) {
  const LoopbackServer v4(Echo);
  const LoopbackServer v6(Echo, {.host = "::1", .port = v4.port()});
  if (!v6.listens()) {
    GTEST_SKIP() << "needs IPv6 on loopback";
  }
  int asked = 0;
  HttpClient client({.may_connect = [&asked](std::string_view) { return ++asked > 1; }});
  EXPECT_TRUE(client.Send({.url = "http://localhost:" + std::to_string(v4.port())}));
  EXPECT_EQ(asked, 2);
}

}  // namespace
}  // namespace quorate::http_client
