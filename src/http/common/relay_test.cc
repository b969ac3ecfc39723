// A client, a listener that relays, and a listener that answers, on loopback.
#include "http/common/relay.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "base/digest.h"
#include "env/posix/clock.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/loggers.h"
#include "http/common/forward.h"
#include "http/common/kept_connections.h"
#include "http/common/text_answers.h"
#include "http/testing/raw_client.h"
#include "http/transport/connection.h"
#include "net/listener.h"

namespace quorate::http {
namespace {

constexpr std::chrono::seconds kTimeout(20);

// Answers with what arrived, while it arrives.
Awaitable<void> Echo(Exchange& exchange) {
  ResponseHead head = PlainTextHead(200);
  head.headers.emplace_back("Quorate-Lsn", "7");
  exchange.response().Start(head);
  std::string text(exchange.head().sent_method());
  text += " " + std::string(exchange.head().target()) + "\n";
  for (const char* name : {"Git-Protocol", "Content-Encoding", "Expect", "Quorate-Forwarded"}) {
    text += std::string(name) + "=" + std::string(exchange.head().Find(name)) + "\n";
  }
  Status sent = co_await exchange.response().Write(text);
  while (sent) {
    const Result<std::string_view> piece = co_await exchange.body().Read();
    if (!piece) {
      co_return;
    }
    if (piece->empty()) {
      break;
    }
    sent = co_await exchange.response().Write(*piece);
  }
  sent = co_await exchange.response().Finish();
}

// Answers with the digest of the body.
Awaitable<void> AnswerDigest(Exchange& exchange) {
  std::string body;
  for (bool more = true; more;) {
    const Result<std::string_view> piece = co_await exchange.body().Read();
    more = piece && !piece->empty();
    body += more ? *piece : "";
  }
  const std::string digest = Sha256(body).ToHex();
  co_await SendText(exchange, 200, digest);
}

std::string NumberedBytes(std::size_t size) {
  std::string bytes;
  while (bytes.size() < size) {
    bytes += std::to_string(bytes.size()) + " is the offset of this line\n";
  }
  return bytes;
}

std::string ClosingPostOf(const std::string& body) {
  return "POST / HTTP/1.1\r\nHost: h\r\nConnection: close\r\nContent-Length: " +
         std::to_string(body.size()) + "\r\n\r\n" + body;
}

class RelayTest : public ::testing::Test {
 protected:
  void TearDown() override { connections_.Stop(); }

  void Start(Handler server) {
    server_ = std::move(Listen(options_, deps_, std::move(server))).value();
    const std::string address = "127.0.0.1:" + std::to_string(server_->port());
    relay_ = std::move(Listen(options_, deps_, [this, address](Exchange& exchange) {
               return Pass(exchange, address);
             })).value();
  }
  std::uint16_t port() const { return relay_->port(); }

  std::string Talk(const std::string& request) {
    RawClient client(port());
    client.Send(request);
    return client.ReadToEnd();
  }

  Awaitable<void> Pass(Exchange& exchange, std::string address) {
    Status passed = Ok();
    for (int attempt = 0; attempt == 0 || (!passed && attempt < attempts_); ++attempt) {
      EXPECT_TRUE(attempt == 0 || exchange.body().is_kept_whole() || expects_acceptance_);
      Relay relay(exchange, co_await asio::this_coro::executor);
      passed = Ok();
      if (auto kept = connections_.Take(address)) {
        relay.Reuse(*std::move(kept));
      } else {
        ++connects_;
        passed = co_await relay.Connect(address, "", kTimeout);
      }
      if (expects_acceptance_ && attempt == 0) {
        relay.ExpectAcceptance();
      }
      if (passed) {
        std::vector<Header> added = {{"Quorate-Forwarded", "t"}};
        passed = co_await relay.Run(std::move(added));
      }
      leader_ = relay.leader().value;
      if (auto connection = relay.TakeConnection()) {
        connections_.Put(address, *std::move(connection));
      }
    }
    if (!passed && !exchange.response().started()) {
      co_await SendError(exchange, passed.error());
    }
  }

  int attempts_ = 1;
  bool expects_acceptance_ = false;
  std::atomic<int> connects_ = 0;
  std::atomic<std::uint64_t> leader_ = 0;
  TransportOptions options_{.listener = {.threads = 2}};
  env::PosixClock clock_;
  KeptConnections connections_{clock_};
  env::RecordingLogger logger_;
  env::FakeMetrics metrics_;
  TransportDeps deps_{clock_,
                      logger_,
                      metrics_.GetGauge("connections", "", {}),
                      metrics_.GetCounter("refused", "", {}),
                      metrics_.GetCounter("in", "", {}),
                      metrics_.GetCounter("out", "", {})};
  std::unique_ptr<net::Listener> server_;
  std::unique_ptr<net::Listener> relay_;
};

TEST_F(RelayTest, HeadersAndAnEncodedBodyArriveAsTheyAre) {
  Start(Echo);
  const std::string body = Gzip("content");

  const std::string answer = Talk(
      "POST /a?b=c HTTP/1.1\r\nHost: h\r\nGit-Protocol: version=2\r\nContent-Encoding: gzip\r\n"
      "Quorate-Forwarded: forged\r\nConnection: close\r\nContent-Length: " +
      std::to_string(body.size()) + "\r\n\r\n" + body);

  EXPECT_TRUE(answer.starts_with("HTTP/1.1 200 OK\r\n")) << answer;
  EXPECT_NE(answer.find("\r\nQuorate-Lsn: 7\r\n"), std::string::npos) << answer;
  EXPECT_NE(answer.find("POST /a?b=c\nGit-Protocol=version=2\nContent-Encoding=gzip\nExpect=\n"
                        "Quorate-Forwarded=t\n"),
            std::string::npos)
      << answer;
  EXPECT_NE(answer.find(body), std::string::npos);
  EXPECT_TRUE(answer.ends_with("\r\n0\r\n\r\n"));
}

TEST_F(RelayTest, AConnectionServesRequestAfterRequest) {
  Start([](Exchange& exchange) -> Awaitable<void> {
    const std::string target(exchange.head().target());
    co_await SendText(exchange, 404, target);
  });
  RawClient client(port());

  client.Send("GET /a HTTP/1.1\r\nHost: h\r\n\r\n");
  const std::string first = client.ReadResponse();
  client.Send(
      "POST /b HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n");
  const std::string second = client.ReadResponse();

  EXPECT_TRUE(first.starts_with("HTTP/1.1 404 Not Found\r\n")) << first;
  EXPECT_TRUE(first.ends_with("\r\n\r\n/a\n")) << first;
  EXPECT_TRUE(second.ends_with("\r\n\r\n/b\n")) << second;
}

TEST_F(RelayTest, AClientThatWaitsForContinueGetsIt) {
  Start(Echo);
  RawClient client(port());

  client.Send(
      "POST / HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nContent-Length: 4\r\n"
      "Connection: close\r\n\r\n");
  EXPECT_EQ(client.ReadUntil("\r\n\r\n"), "HTTP/1.1 100 Continue\r\n\r\n");
  client.Send("body");

  EXPECT_NE(client.ReadToEnd().find("body"), std::string::npos);
}

TEST_F(RelayTest, ALongChunkedBodyIsStreamedBothWays) {
  Start(Echo);
  constexpr std::size_t kChunk = 1 << 20;
  constexpr int kChunks = 20;
  RawClient client(port());
  std::future<void> sent = std::async(std::launch::async, [&client] {
    client.Send(
        "POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n");
    for (int i = 0; i < kChunks; ++i) {
      client.Send("100000\r\n" + std::string(kChunk, '#') + "\r\n");
    }
    client.Send("0\r\n\r\n");
  });

  const std::string answer = client.ReadToEnd();
  sent.get();

  EXPECT_EQ(std::ranges::count(answer, '#'), kChunks * kChunk);
  EXPECT_TRUE(answer.ends_with("\r\n0\r\n\r\n"));
}

TEST_F(RelayTest, HeadGetsNoBody) {
  Start(Echo);

  const std::string answer = Talk("HEAD /a HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");

  EXPECT_TRUE(answer.starts_with("HTTP/1.1 200 OK\r\n")) << answer;
  EXPECT_TRUE(answer.ends_with("\r\n\r\n")) << answer;
  EXPECT_EQ(answer.find("GET /a"), std::string::npos) << answer;
}

TEST_F(RelayTest, HeadAndRangeReachTheServer) {
  Start([](Exchange& exchange) -> Awaitable<void> {
    ResponseHead head = PlainTextHead(206);
    head.headers.emplace_back("Seen", exchange.head().sent_method());
    head.headers.emplace_back("Seen", exchange.head().Find("range"));
    exchange.response().StartSized(head, 1'000'000);
    const Status finished = co_await exchange.response().Finish();
    EXPECT_TRUE(finished);
  });

  const std::string answer =
      Talk("HEAD /a HTTP/1.1\r\nHost: h\r\nRange: bytes=5-\r\nConnection: close\r\n\r\n");

  EXPECT_NE(answer.find("Seen: HEAD\r\nSeen: bytes=5-\r\n"), std::string::npos) << answer;
  EXPECT_TRUE(answer.ends_with("Content-Length: 1000000\r\n\r\n")) << answer;
}

TEST_F(RelayTest, AnAnswerThatBreaksOffDoesNotLookComplete) {
  Start([](Exchange& exchange) -> Awaitable<void> {
    const ResponseHead head = PlainTextHead(200);
    exchange.response().Start(head);
    const Status sent = co_await exchange.response().Write("the beginning");
    static_cast<void>(sent);  // Without Finish(), the connection ends here.
  });

  const std::string answer = Talk("GET / HTTP/1.1\r\nHost: h\r\n\r\n");

  EXPECT_NE(answer.find("the beginning"), std::string::npos) << answer;
  EXPECT_FALSE(answer.ends_with("0\r\n\r\n")) << answer;
}

TEST_F(RelayTest, AnAnswerBeforeTheEndOfTheBodyIsPassedOn) {
  Start([](Exchange& exchange) -> Awaitable<void> {
    exchange.response().CloseAfterwards();
    co_await SendText(exchange, 413, "too large");
  });
  RawClient client(port());

  client.Send("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 1000000\r\n\r\nthe beginning");

  EXPECT_TRUE(client.ReadToEnd().starts_with("HTTP/1.1 413 "));
}

TEST_F(RelayTest, AMalformedBodyGetsAnErrorAndNothingIsDone) {
  std::promise<bool> whole;
  Start([&whole](Exchange& exchange) -> Awaitable<void> {
    const Status read = co_await exchange.body().ReadRest(1 << 20);
    whole.set_value(read.has_value());
  });

  const std::string answer =
      Talk("POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\nno size\r\n");

  EXPECT_TRUE(answer.starts_with("HTTP/1.1 400 ")) << answer;
  EXPECT_FALSE(whole.get_future().get());
}

TEST_F(RelayTest, AShortRequestIsSentAgain) {
  std::atomic<int> requests = 0;
  Start([&requests](Exchange& exchange) -> Awaitable<void> {
    if (++requests == 1) {
      const Status read = co_await exchange.body().ReadRest(1 << 20);
      EXPECT_TRUE(read);
      const ResponseHead head = PlainTextHead(200);
      exchange.response().Start(head);  // Nothing is sent, and the connection ends.
      co_return;
    }
    co_await Echo(exchange);
  });
  attempts_ = 2;

  const std::string answer = Talk(
      "POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n"
      "7\r\ncontent\r\n0\r\n\r\n");

  EXPECT_NE(answer.find("content"), std::string::npos) << answer;
  EXPECT_TRUE(answer.ends_with("\r\n0\r\n\r\n")) << answer;
}

// The next node may have the replica. Any other refusal is for the client.
TEST_F(RelayTest, OnlyAnAnswerThatAReplicaHasMovedIsTriedElsewhere) {
  std::atomic<int> requests = 0;
  Start([&requests](Exchange& exchange) -> Awaitable<void> {
    const Status read = co_await exchange.body().ReadRest(1 << 20);
    EXPECT_TRUE(read);
    if (++requests == 1) {
      exchange.response().AddHeader(kMovedHeader, "1");
    }
    co_await SendText(exchange, 503, "answer " + std::to_string(requests));
  });
  attempts_ = 3;

  const std::string answer =
      Talk("POST / HTTP/1.1\r\nHost: h\r\nConnection: close\r\nContent-Length: 1\r\n\r\nx");

  EXPECT_TRUE(answer.starts_with("HTTP/1.1 503 ")) << answer;
  EXPECT_NE(answer.find("answer 2"), std::string::npos) << answer;
}

TEST_F(RelayTest, TheServerNoticesThatTheClientLeft) {
  std::promise<void> begun;
  std::promise<void> gone;
  Start([&](Exchange& exchange) -> Awaitable<void> {
    const Status read = co_await exchange.body().ReadRest(1 << 20);
    EXPECT_TRUE(read);
    asio::steady_timer left(co_await asio::this_coro::executor,
                            asio::steady_timer::time_point::max());
    const auto watch = exchange.WatchGone([&left] { left.cancel(); });
    begun.set_value();
    error_code ignored;  // The end of the connection cancels the timer.
    co_await left.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    gone.set_value();
  });
  RawClient client(port());

  client.Send("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n\r\nx");
  begun.get_future().wait();
  client.Close();

  EXPECT_EQ(gone.get_future().wait_for(kTimeout), std::future_status::ready);
}

TEST_F(RelayTest, SeveralClientsShareOneKeptConnection) {
  Start(AnswerDigest);

  for (const std::string body : {"a", "", "c", "d"}) {
    EXPECT_TRUE(Talk(ClosingPostOf(body)).ends_with(Sha256(body).ToHex() + "\n"));
  }

  EXPECT_EQ(connects_, 1);
  server_->Stop(kTimeout, [] { ADD_FAILURE() << "the stop has waited for an idle connection"; });
}

// The relay finds the connection closed either before the request or after it.
TEST_F(RelayTest, AKeptConnectionThatTheServerClosesFailsNoRequest) {
  std::atomic<int> requests = 0;
  expects_acceptance_ = true;
  attempts_ = 2;
  Start([&requests](Exchange& exchange) {
    ++requests;
    return AnswerDigest(exchange);
  });

  for (int sent = 1; sent <= 20; ++sent) {
    EXPECT_TRUE(Talk(ClosingPostOf("x")).starts_with("HTTP/1.1 200 "));
    EXPECT_EQ(requests, sent);
    server_->DrainConnections();
  }
}

TEST_F(RelayTest, ALongBodyFollowsTheAcceptance) {
  expects_acceptance_ = true;
  Start([](Exchange& exchange) -> Awaitable<void> {
    const Status sent = co_await exchange.response().SendInterim(kAcceptedHeader, "3");
    EXPECT_TRUE(sent);
    co_await AnswerDigest(exchange);
  });
  const std::string body = NumberedBytes(3 << 20);

  const std::string answer = Talk(ClosingPostOf(body));

  EXPECT_TRUE(answer.starts_with("HTTP/1.1 200 ")) << answer;
  EXPECT_TRUE(answer.ends_with(Sha256(body).ToHex() + "\n")) << answer;
  EXPECT_EQ(leader_, 3U);
}

TEST_F(RelayTest, ALongRequestThatWasNotAcceptedIsSentAgain) {
  std::atomic<int> requests = 0;
  expects_acceptance_ = true;
  attempts_ = 2;
  Start([&requests](Exchange& exchange) -> Awaitable<void> {
    const int number = ++requests;
    if (number % 2 == 0) {
      co_return co_await AnswerDigest(exchange);
    }
    const Status read = co_await exchange.body().ReadRest(300 << 10);
    EXPECT_FALSE(read);
    if (number == 1) {
      exchange.response().AddHeader(kMovedHeader, "1");
      co_return co_await SendText(exchange, 503, "moved");
    }
    const ResponseHead head = PlainTextHead(200);
    exchange.response().Start(head);  // Nothing is sent, and the connection ends.
  });
  const std::string body = NumberedBytes(3 << 20);

  EXPECT_TRUE(Talk(ClosingPostOf(body)).ends_with(Sha256(body).ToHex() + "\n"));
  EXPECT_TRUE(Talk(ClosingPostOf(body)).ends_with(Sha256(body).ToHex() + "\n"));
  EXPECT_EQ(requests, 4);
}

TEST_F(RelayTest, AServerThatDoesNotListenIsReported) {
  Start(Echo);
  server_.reset();

  const std::string answer = Talk("GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");

  EXPECT_TRUE(answer.starts_with("HTTP/1.1 503 ")) << answer;
  EXPECT_NE(answer.find("connect to 127.0.0.1:"), std::string::npos) << answer;
}

}  // namespace
}  // namespace quorate::http
