#include "grpc/wire.h"

#include <gtest/gtest.h>

#include "base/testing/pieces.h"

namespace quorate::grpc {
namespace {

using namespace std::chrono_literals;

TEST(MessageReaderTest, FindsTheSameMessagesWhereverTheInputIsCut) {
  const std::vector<std::string> messages = {"first", "", std::string(10, 'x'), ""};
  std::string stream;
  for (const std::string& message : messages) {
    stream += FrameHead(message.size()) + message;
  }
  for (std::size_t size = 1; size <= stream.size(); ++size) {
    MessageReader reader(10);
    std::vector<std::string> found;
    for (const std::string& piece : PiecesOf(stream, size)) {
      std::string_view input = piece;
      while (const std::optional<std::string> message = reader.Take(input).value()) {
        found.push_back(*message);
      }
      EXPECT_TRUE(input.empty());
    }
    EXPECT_EQ(found, messages);
    EXPECT_TRUE(reader.is_between_messages());
  }
}

TEST(MessageReaderTest, JudgesAMessageByItsHead) {
  const auto take = [](std::string_view input) { return MessageReader(10).Take(input); };
  EXPECT_EQ(take(FrameHead(11)).error().code(), Code::kResourceExhausted);
  EXPECT_EQ(take("\1" + FrameHead(1).substr(1)).error().code(), Code::kInvalidArgument);
}

TEST(MessageReaderTest, KnowsThatAMessageIsIncomplete) {
  MessageReader reader(10);
  const std::string head = FrameHead(1);
  std::string_view input = head;
  EXPECT_FALSE(reader.Take(input).value());
  EXPECT_FALSE(reader.is_between_messages());
}

TEST(TimeoutTest, ParsesEachUnit) {
  EXPECT_EQ(ParseTimeout("2H"), 2h);
  EXPECT_EQ(ParseTimeout("2M"), 2min);
  EXPECT_EQ(ParseTimeout("2S"), 2s);
  EXPECT_EQ(ParseTimeout("2m"), 2ms);
  EXPECT_EQ(ParseTimeout("0u"), 0us);
  EXPECT_EQ(ParseTimeout("99999999n"), 99999999ns);
  EXPECT_EQ(ParseTimeout("99999999H"), 24h * 365);
  for (const char* const value : {"", "S", "5", "5s", "-5S", "+5S", " 5S", "5 S", "100000000n"}) {
    EXPECT_FALSE(ParseTimeout(value)) << value;
  }
}

TEST(TimeoutTest, FormatsWhatItCanParse) {
  EXPECT_EQ(ParseTimeout(FormatTimeout(-1s)), 1ms);
  for (const std::chrono::milliseconds timeout :
       {1ms, 1500ms, 24 * 3600'000ms, 8760 * 3600'000ms}) {
    EXPECT_EQ(ParseTimeout(FormatTimeout(timeout)), timeout);
  }
}

TEST(TrailersTest, AnyBytesSurvive) {
  const CallStatus status{StatusCode::kNotFound, " 5% \n\xc3\xa9\xff ", std::string("\0\1\2\3", 4)};
  const Metadata trailers = TrailersOf(status);
  EXPECT_EQ(trailers, (Metadata{{"grpc-status", "5"},
                                {"grpc-message", "%205%25 %0A%C3%A9%FF%20"},
                                {"grpc-status-details-bin", "AAECAw"}}));
  const CallStatus parsed = ParseTrailers(trailers).value();
  EXPECT_EQ(parsed.code, status.code);
  EXPECT_EQ(parsed.message, status.message);
  EXPECT_EQ(parsed.details, status.details);
}

TEST(TrailersTest, StayBelowTheLimitOfClients) {
  std::string message = "a";
  while (message.size() < 10'000) {
    message += "\xe2\x82\xac";
  }
  for (const std::size_t detail_bytes : {4600U, 10'000U}) {
    const Metadata trailers =
        TrailersOf({StatusCode::kInternal, message, std::string(detail_bytes, 'd')});
    std::size_t bytes = 0;
    for (const auto& [name, value] : trailers) {
      bytes += name.size() + value.size() + 32;  // As HTTP/2 counts a field.
    }
    EXPECT_LT(bytes, 8192U);
    EXPECT_TRUE(ParseTrailers(trailers).value().message.ends_with("\xe2\x82\xac..."));
  }
}

TEST(TrailersTest, AShortenedMessageDoesNotBeginWithASpace) {
  const Metadata trailers = TrailersOf({StatusCode::kInternal, " " + std::string(5000, 'a')});
  EXPECT_TRUE(FindValue(trailers, "grpc-message").starts_with("%20a"));
}

TEST(TrailersTest, NeedAKnownStatus) {
  EXPECT_FALSE(ParseTrailers({}));
  for (const char* const code : {"", "x", "-1", "17", "256"}) {
    EXPECT_FALSE(ParseTrailers({{"grpc-status", code}})) << code;
  }
  const CallStatus status =
      ParseTrailers(
          {{"grpc-status", "16"}, {"grpc-message", "%zz%4"}, {"grpc-status-details-bin", "YQ=="}})
          .value();
  EXPECT_EQ(status.message, "%zz%4");
  EXPECT_EQ(status.details, "a");
}

}  // namespace
}  // namespace quorate::grpc
