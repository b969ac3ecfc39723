#include "http/transport/body_framing.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace quorate::http {
namespace {

// Decodes a chunked body that arrives in pieces of `piece` bytes. Returns its content, "|" and the
// bytes after the body. Returns "refused" or "incomplete" if the body is not complete.
std::string Decode(std::string_view wire, std::size_t piece) {
  BodyFraming framing = BodyFraming::Chunked();
  std::string content;
  while (!wire.empty() && !framing.finished()) {
    std::string_view input = wire.substr(0, piece);
    const std::size_t before = input.size();
    const Result<std::string_view> next = framing.Next(input);
    if (!next) {
      return "refused";
    }
    content += *next;
    wire.remove_prefix(before - input.size());
  }
  return framing.finished() ? content + "|" + std::string(wire) : "incomplete";
}

// The sizes of the pieces must not change the result.
std::string Decode(std::string_view wire) {
  std::string whole = Decode(wire, wire.size());
  for (std::size_t piece = 1; piece < 8; ++piece) {
    EXPECT_EQ(Decode(wire, piece), whole) << wire << " in pieces of " << piece;
  }
  return whole;
}

TEST(BodyFramingTest, ALengthIsCountedAndWhatFollowsIsLeft) {
  BodyFraming framing = BodyFraming::OfLength(5);
  std::string_view input = "helloGET /";

  EXPECT_EQ(framing.Next(input).value(), "hello");
  EXPECT_TRUE(framing.finished());
  EXPECT_EQ(framing.Next(input).value(), "");
  EXPECT_EQ(input, "GET /");
}

TEST(BodyFramingTest, WithoutABodyItHasEnded) {
  EXPECT_TRUE(BodyFraming::OfLength(0).finished());
}

TEST(BodyFramingTest, ChunksAreJoined) {
  EXPECT_EQ(Decode("5\r\nhello\r\n1\r\n!\r\n0\r\n\r\nrest"), "hello!|rest");
  EXPECT_EQ(Decode("0\r\n\r\n"), "|");
  EXPECT_EQ(Decode("a\r\n0123456789\r\n00\r\n\r\n"), "0123456789|");
  EXPECT_EQ(Decode("00000000000000000000000A\r\n0123456789\r\n0\r\n\r\n"), "0123456789|");
}

TEST(BodyFramingTest, ExtensionsAndTrailersAreDropped) {
  EXPECT_EQ(Decode("2;a=b;c=\"d e\"\r\nhi\r\n0 ; last\r\n\r\n"), "hi|");
  EXPECT_EQ(Decode("2\r\nhi\r\n0\r\nX-Sum: 1\r\nY:\r\n\r\nrest"), "hi|rest");
}

TEST(BodyFramingTest, ABodyWithoutItsEndIsNeverWhole) {
  const std::string_view whole = "2\r\nhi\r\n0\r\nA: b\r\n\r\n";
  for (std::size_t size = 1; size < whole.size(); ++size) {
    EXPECT_EQ(Decode(whole.substr(0, size)), "incomplete") << size;
  }
  EXPECT_EQ(Decode("ffffffffffffffff\r\nhi\r\n0\r\n\r\n"), "incomplete");
}

TEST(BodyFramingTest, BrokenChunksAreRefused) {
  for (const std::string_view wire : {
           "10000000000000000\r\nhi\r\n0\r\n\r\n",  // 2^64
           "10000000000000002\r\nhi\r\n0\r\n\r\n",
           "2\r\nhello\r\n0\r\n\r\n",  // The chunk is longer than its size.
           "3\r\nhi\r\n0\r\n\r\n",
           "\r\nhi\r\n0\r\n\r\n",
           "-2\r\nhi\r\n0\r\n\r\n",
           "+2\r\nhi\r\n0\r\n\r\n",
           "0x2\r\nhi\r\n0\r\n\r\n",
           " 2\r\nhi\r\n0\r\n\r\n",
           "2 \r\nhi\r\n0\r\n\r\n",
           "2 x\r\nhi\r\n0\r\n\r\n",
           "2,\r\nhi\r\n0\r\n\r\n",
           "2\nhi\n0\n\n",  // A proxy may see other boundaries here.
           "2\r\rhi\r\n0\r\n\r\n",
           "2;a\nb\r\nhi\r\n0\r\n\r\n",
           "0\r\nGET / HTTP/1.1\r\n\r\n",
           "0\r\nA : b\r\n\r\n",
           "0\r\nA: b\r\n folded\r\n\r\n",
           "0\r\n: b\r\n\r\n",
       }) {
    EXPECT_EQ(Decode(wire), "refused") << wire;
  }
}

TEST(BodyFramingTest, FramingHasABound) {
  EXPECT_EQ(Decode("1;" + std::string(2000, 'x') + "\r\n!\r\n0\r\n\r\n"), "refused");
  std::string trailer;
  for (int i = 0; i < 2000; ++i) {
    trailer += "Name: value\r\n";
  }
  EXPECT_EQ(Decode("0\r\n" + trailer + "\r\n"), "refused");
}

}  // namespace
}  // namespace quorate::http
