#include "http_client/async_client.h"

#include <gtest/gtest.h>

#include <future>

#include "http_client/testing/loopback_server.h"

namespace quorate::http_client {
namespace {

using Answer = std::future<Result<Response>>;

Answer SendAsync(AsyncClient& client, AsyncRequest request) {
  std::promise<Result<Response>> promise;
  Answer answer = promise.get_future();
  client.Send(std::move(request),
              [promise = std::move(promise)](Result<Response> response) mutable {
                promise.set_value(std::move(response));
              });
  return answer;
}

LoopbackServer::Reply Mirror(const std::string& request) {
  return {.status = 403, .body = request};
}

TEST(AsyncClientTest, EachRequestGetsItsOwnAnswer) {
  const LoopbackServer server(Mirror);
  AsyncClient client({});
  std::vector<Answer> answers(20);
  for (std::size_t i = 0; i < answers.size(); ++i) {
    answers[i] = SendAsync(client, {server.url() + "/a", {"A: b"}, std::to_string(i)});
  }
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const Response response = answers[i].get().value();
    EXPECT_EQ(response.status, 403);
    EXPECT_TRUE(response.body.starts_with("POST /a "));
    EXPECT_NE(response.body.find("\r\nA: b\r\n"), std::string::npos);
    EXPECT_TRUE(response.body.ends_with("\r\n\r\n" + std::to_string(i)));
  }
}

TEST(AsyncClientTest, ARequestThatWaitsStopsNoOtherAndItsOutcomeIsUnknown) {
  std::promise<void> arrived;
  std::promise<void> released;
  const LoopbackServer slow([&](const std::string& request) {
    arrived.set_value();
    released.get_future().wait();
    return Mirror(request);
  });
  const LoopbackServer quick(Mirror);
  AsyncClient client({});
  Answer waiting = SendAsync(client, {.url = slow.url()});
  arrived.get_future().wait();
  EXPECT_TRUE(SendAsync(client, {.url = quick.url()}).get());
  client.Stop();
  EXPECT_EQ(waiting.get().error().code(), Code::kOutcomeUnknown);
  released.set_value();
}

TEST(AsyncClientTest, ARequestThatWasNotSentIsUnavailable) {
  const LoopbackServer server(Mirror);
  AsyncClient without_socket({.unix_socket = ::testing::TempDir() + "quorate-no-such-socket"});
  EXPECT_EQ(SendAsync(without_socket, {.url = server.url()}).get().error().code(),
            Code::kUnavailable);
  AsyncClient stopped({});
  stopped.Stop();
  EXPECT_EQ(SendAsync(stopped, {.url = server.url()}).get().error().code(), Code::kUnavailable);
}

TEST(AsyncClientTest, AnIncompleteAnswerLeavesTheOutcomeUnknown) {
  const LoopbackServer server([](const std::string&) {
    return LoopbackServer::Reply{.body = "short", .headers = "Content-Length: 100\r\n"};
  });
  AsyncClient client({});
  EXPECT_EQ(SendAsync(client, {.url = server.url()}).get().error().code(), Code::kOutcomeUnknown);
}

}  // namespace
}  // namespace quorate::http_client
