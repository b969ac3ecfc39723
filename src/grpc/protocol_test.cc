// Tests Protocol, and its layers Yamux and Http2.
#include "grpc/protocol.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/testing/pieces.h"

namespace quorate::grpc {
namespace {

// The first four bytes of a frame: version, type and flags.
constexpr std::uint32_t kData = 0;
constexpr std::uint32_t kUpdate = 1 << 16;
constexpr std::uint32_t kPing = 2 << 16;
constexpr std::uint32_t kGoAway = 3 << 16;
constexpr std::uint32_t kOpens = 1;
constexpr std::uint32_t kAccepts = 2;
constexpr std::uint32_t kEnds = 4;
constexpr std::uint32_t kResets = 8;
constexpr std::uint32_t kStreamWindow = 256 << 10;

std::string Frame(std::uint32_t kind, std::uint32_t id, std::size_t length) {
  std::string head;
  AppendBigEndian32(head, kind);
  AppendBigEndian32(head, id);
  AppendBigEndian32(head, static_cast<std::uint32_t>(length));
  return head;
}

std::string DataFrame(std::uint32_t id, const std::string& body) {
  return Frame(kData, id, body.size()) + body;
}

std::string FramesOf(Yamux& yamux) {
  std::string out;
  yamux.Produce(out, 4 << 20);
  return out;
}

std::string BodiesOf(std::string_view frames, std::uint32_t id) {
  std::string bodies;
  while (!frames.empty()) {
    const std::size_t size = frames[1] == 0 ? ReadBigEndian32(frames.substr(8)) : 0;
    bodies += frames.substr(12, ReadBigEndian32(frames.substr(4)) == id ? size : 0);
    frames.remove_prefix(12 + size);
  }
  return bodies;
}

TEST(YamuxTest, RefusesMalformedFrames) {
  for (const std::string& frame :
       {Frame(1 << 24, 1, 0), Frame(4 << 16, 0, 0), Frame(0xff << 16, 0, 0), Frame(kData, 0, 0),
        Frame(kPing, 1, 0), Frame(kGoAway, 0, 1), Frame(kData | kOpens, 1, kStreamWindow + 1),
        Frame(kData, 8, 0xffffffff)}) {
    EXPECT_EQ(Yamux().Feed(frame).error().code(), Code::kInvalidArgument) << HexEncode(frame);
  }
}

TEST(YamuxTest, AnswersPingsWhileTheClientReads) {
  Yamux yamux;
  ASSERT_TRUE(yamux.Feed(Frame(kPing | kOpens, 0, 77)));
  EXPECT_EQ(FramesOf(yamux), Frame(kPing | kAccepts, 0, 77));
  int pings = 0;
  while (pings < 10'000 && yamux.Feed(Frame(kPing | kOpens, 0, 1))) {
    pings += 1;
  }
  EXPECT_LT(pings, 10'000);
}

TEST(YamuxTest, TheClientMayOpenOneStream) {
  Yamux yamux;
  ASSERT_TRUE(yamux.Feed(Frame(kUpdate | kOpens, 1, 0)));
  EXPECT_TRUE(FramesOf(yamux).starts_with(Frame(kUpdate | kAccepts, 1, 0).substr(0, 8)));
  ASSERT_TRUE(yamux.Feed(Frame(kUpdate | kOpens, 3, 0) + DataFrame(3, "no") + DataFrame(1, "yes")));
  EXPECT_EQ(FramesOf(yamux), Frame(kUpdate | kResets, 3, 0));
  EXPECT_EQ(yamux.first().in.bytes(), "yes");
}

TEST(YamuxTest, AStreamWaitsForItsWindowAndStopsNoOther) {
  Yamux yamux;
  const auto slow = yamux.Open();
  const auto other = yamux.Open();
  slow->out.Append(std::string(kStreamWindow, 'a') + "rest");
  slow->out_ended = true;
  EXPECT_EQ(BodiesOf(FramesOf(yamux), slow->id).size(), kStreamWindow);
  other->out.Append("b");
  EXPECT_EQ(FramesOf(yamux), DataFrame(other->id, "b"));
  ASSERT_TRUE(yamux.Feed(Frame(kUpdate, slow->id, 4)));
  EXPECT_EQ(FramesOf(yamux), DataFrame(slow->id, "rest") + Frame(kUpdate | kEnds, slow->id, 0));
}

TEST(YamuxTest, ReturnsTheWindowWhenTheBytesAreTaken) {
  Yamux yamux;
  const auto stream = yamux.Open();
  EXPECT_EQ(FramesOf(yamux), Frame(kUpdate | kOpens, 2, 0));
  const std::string full = DataFrame(2, std::string(kStreamWindow, 'a'));
  ASSERT_TRUE(yamux.Feed(full));
  EXPECT_EQ(FramesOf(yamux), "");
  Yamux::Consume(*stream, kStreamWindow);
  EXPECT_EQ(FramesOf(yamux), Frame(kUpdate, 2, kStreamWindow));
  ASSERT_TRUE(yamux.Feed(full));
  EXPECT_FALSE(yamux.Feed(DataFrame(2, "a")));
}

TEST(YamuxTest, ResetsAForgottenStreamUnlessItHasEnded) {
  Yamux yamux;
  const auto open = yamux.Open();
  const auto ended = yamux.Open();
  ended->out_ended = true;
  FramesOf(yamux);
  yamux.Forget(*open);
  yamux.Forget(*ended);
  ASSERT_TRUE(yamux.Feed(DataFrame(open->id, "late")));
  EXPECT_EQ(FramesOf(yamux), Frame(kUpdate | kResets, open->id, 0));
}

TEST(YamuxTest, AClientAcceptsOnlyTheStreamWithItsGreeting) {
  Yamux client(Yamux::Role::kClient);
  Yamux server;
  ASSERT_TRUE(server.Feed(FramesOf(client)));
  EXPECT_EQ(server.first().id, 1U);
  server.Open()->out.Append("something else");
  const auto offered = server.Open();
  offered->out.Append("hel");
  ASSERT_TRUE(client.Feed(FramesOf(server)));
  EXPECT_EQ(client.Accept("hello"), nullptr);
  offered->out.Append("lo there");
  ASSERT_TRUE(client.Feed(FramesOf(server)));
  const auto accepted = client.Accept("hello");
  ASSERT_NE(accepted, nullptr);
  EXPECT_EQ(accepted->in.bytes(), " there");
  accepted->out.Append("ok");
  ASSERT_TRUE(server.Feed(FramesOf(client)));
  EXPECT_EQ(offered->in.bytes(), "ok");
}

TEST(YamuxTest, AClientResetsAllButAFewStreams) {
  Yamux client(Yamux::Role::kClient);
  Yamux server;
  std::shared_ptr<YamuxStream> last;
  for (int i = 0; i < 10; ++i) {
    last = server.Open();
  }
  ASSERT_TRUE(client.Feed(FramesOf(server)));
  ASSERT_TRUE(server.Feed(FramesOf(client)));
  EXPECT_TRUE(last->reset);
}

// The parameter says whether the client multiplexes.
class ProtocolTest : public ::testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    for (const std::string& byte :
         PiecesOf(GetParam() ? "backchannel" + Frame(kUpdate | kOpens, 1, 0) : "", 1)) {
      ASSERT_TRUE(server_.Feed(byte));
    }
  }

  Status Deliver(const std::string& bytes) {
    return server_.Feed(GetParam() ? DataFrame(1, bytes) : bytes);
  }
  // Until neither side has anything to send.
  void Exchange() {
    for (bool moved = true; moved;) {
      std::string up;
      std::string down;
      client_.Produce(up, 64 << 10).value();
      Deliver(up).value();
      server_.Produce(down).value();
      client_.Feed(GetParam() ? BodiesOf(down, 1) : down).value();
      moved = !up.empty() || !down.empty();
    }
  }
  std::shared_ptr<Http2Stream> Call(const std::string& body) {
    auto stream = client_.Request({{":method", "POST"},
                                   {":scheme", "http"},
                                   {":authority", "localhost"},
                                   {":path", "/Service/Method"},
                                   {"content-type", "application/grpc"}});
    stream->out.Append(body);
    client_.End(*stream, {});
    Exchange();
    return stream;
  }

  std::vector<std::shared_ptr<Http2Stream>> served_;
  Protocol server_{[this](const std::shared_ptr<Http2Stream>& call) { served_.push_back(call); }};
  Http2 client_{nullptr};
};

INSTANTIATE_TEST_SUITE_P(Multiplexed, ProtocolTest, ::testing::Bool());

TEST_P(ProtocolTest, CarriesACallAndItsAnswer) {
  const auto call = Call("question");
  ASSERT_EQ(served_.size(), 1U);
  Http2Stream& served = *served_[0];
  EXPECT_EQ(FindValue(served.headers, ":path"), "/Service/Method");
  EXPECT_EQ(served.in.bytes(), "question");
  EXPECT_TRUE(served.in_ended);
  served.out.Append("answer");
  server_.http2().Send(served);
  server_.http2().End(served, TrailersOf({StatusCode::kAborted, "why"}));
  Exchange();
  EXPECT_EQ(call->in.bytes(), "answer");
  EXPECT_EQ(ParseTrailers(call->trailers).value().message, "why");
  EXPECT_TRUE(call->closed);
}

TEST_P(ProtocolTest, ACallThatIsNotReadStopsNoOther) {
  constexpr std::size_t kBytes = 8 << 20;
  const auto slow = Call(std::string(kBytes, 'a'));
  EXPECT_FALSE(slow->out.empty());
  Call("quick");
  ASSERT_EQ(served_.size(), 2U);
  EXPECT_EQ(served_[1]->in.bytes(), "quick");
  std::size_t taken = 0;
  for (Http2Stream& served = *served_[0]; !served.in.empty(); Exchange()) {
    taken += served.in.size();
    server_.http2().Consume(served, served.in.size());
  }
  EXPECT_EQ(taken, kBytes);
}

TEST_P(ProtocolTest, SurvivesABurstOfCancelledCalls) {
  for (int i = 0; i < 1500; ++i) {
    client_.Reset(*Call(""));
  }
  Call("last");
  EXPECT_TRUE(served_[0]->closed);
  EXPECT_EQ(served_.back()->in.bytes(), "last");
}

TEST_P(ProtocolTest, ServesACallThatCrossesTheNoticeToGoAway) {
  client_.Reset(*Call("first"));
  server_.http2().AnnounceGoAway();
  const auto call = Call("crossing");
  ASSERT_EQ(served_.size(), 2U);
  EXPECT_EQ(client_.Request({}), nullptr);
  EXPECT_FALSE(server_.is_done());
  server_.http2().End(*served_[1], TrailersOf({}));
  Exchange();
  EXPECT_TRUE(call->closed && !call->refused);
  EXPECT_TRUE(server_.is_done());
}

TEST_P(ProtocolTest, AClientSendsNoCallBeforeTheSettings) {
  client_.Request({{":method", "POST"}, {":scheme", "http"}, {":authority", "a"}, {":path", "/"}});
  std::string first;
  ASSERT_TRUE(client_.Produce(first, 1 << 20) && Deliver(first));
  EXPECT_TRUE(served_.empty());
  EXPECT_FALSE(client_.was_greeted());
  Exchange();
  EXPECT_EQ(served_.size(), 1U);
}

TEST_P(ProtocolTest, RefusesAnotherProtocol) {
  EXPECT_FALSE(Deliver("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"));
}

TEST_P(ProtocolTest, EndsAfterAMalformedFrame) {
  Call("");
  // DATA for the stream 0.
  const Status fed = Deliver(std::string("\0\0\1\0\0\0\0\0\0x", 10));
  std::string out;
  EXPECT_TRUE(!fed || !server_.Produce(out) || server_.is_done());
}

}  // namespace
}  // namespace quorate::grpc
