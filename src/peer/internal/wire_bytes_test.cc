// The bytes of frames and of the hello. Earlier releases send and expect exactly these, so a test here never changes.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/testing/pinned_bytes.h"
#include "env/device_error.h"
#include "peer/internal/frame.h"
#include "peer/internal/hello.h"
#include "peer/refusal.h"

namespace quorate::peer::internal {
namespace {

std::string HexOfFrame(const Frame& frame) {
  std::string bytes;
  AppendFrameHeader(bytes, frame);
  return HexEncode(bytes + frame.body);
}

// Returns the frame that was read.
Frame PinFrame(const Frame& frame, std::string_view notation) {
  const std::string bytes = PinnedBytes(notation);
  EXPECT_EQ(HexOfFrame(frame), HexEncode(bytes));
  std::string_view rest = bytes;
  Frame read = FrameReader(bytes.size()).Next(rest).value().value();
  EXPECT_EQ(HexOfFrame(read), HexEncode(bytes));
  return read;
}

TEST(WireBytesTest, Frames) {
  PinFrame({.kind = FrameKind::kPing, .call = 0, .head = "", .body = ""}, "0000000a 02 00*8 00");
  PinFrame({.kind = FrameKind::kMessage, .call = 0, .head = "", .body = "raft"},
           "0000000e 03 00*8 00 'raft'");
  PinFrame({.kind = FrameKind::kCall, .call = 0x0102030405060708, .head = "room/1", .body = "r"},
           "00000011 04 0102030405060708 06'room/1' 'r'");
  PinFrame({.kind = FrameKind::kAnswer, .call = 9, .head = "", .body = "a"},
           "0000000b 05 00*7 09 00 'a'");
  PinFrame(FailureFrame(9, Error(Code::kConflict, "why")),
           "00000015 06 00*7 09 08'conflict' 'why'");
}

TEST(WireBytesTest, NamesOfCodes) {
  const std::vector<std::pair<Code, std::string>> names = {
      {Code::kInvalidArgument, "invalid_argument"},
      {Code::kNotFound, "not_found"},
      {Code::kAlreadyExists, "already_exists"},
      {Code::kConflict, "conflict"},
      {Code::kNotLeader, "not_leader"},
      {Code::kUnavailable, "unavailable"},
      {Code::kOutcomeUnknown, "outcome_unknown"},
      {Code::kDeadlineExceeded, "deadline_exceeded"},
      {Code::kCancelled, "cancelled"},
      {Code::kResourceExhausted, "resource_exhausted"},
      {Code::kCorruption, "corruption"},
      {Code::kInternal, "internal"}};
  for (const auto& [code, name] : names) {
    EXPECT_EQ(FailureFrame(1, Error(code, "")).head, name);
    EXPECT_EQ(ErrorOf({.kind = FrameKind::kFailure, .call = 1, .head = name, .body = ""}).code(),
              code);
  }
}

TEST(WireBytesTest, AShortage) {
  const Error shortage = Error(Code::kInternal, "").WithDetail(std::make_shared<env::Shortage>());
  EXPECT_EQ(FailureFrame(1, shortage).head, "shortage");
}

TEST(WireBytesTest, TheHello) {
  Hello hello{.identity = {.cluster = "id",
                           .node = NodeId{7},
                           .incarnation = 8,
                           .peer_address = "p:1",
                           .http_address = "h:2",
                           .versions = {.min = 5, .max = 6}},
              .channel = std::nullopt,
              .expected = NodeId{9},
              .refusal = "no"};
  const auto pin = [&hello](const std::string& size, const std::string& channel) {
    const Frame read =
        PinFrame(EncodeHello(hello), size + " 01 00*8 00  08 05 10 06 1a 02'id' 20 07 28 08 " +
                                         "32 03'p:1' 3a 03'h:2' " + channel + " 48 09 52 02'no'");
    EXPECT_EQ(HexOfFrame(EncodeHello(DecodeHello(read).value())), HexOfFrame(read));
  };
  pin("00000026", "");
  int number = 0;
  for (const Channel channel :
       {Channel::kControl, Channel::kLog, Channel::kCalls, Channel::kBulk}) {
    hello.channel = channel;
    pin("00000028", "40 0" + std::to_string(++number));
  }
}

TEST(WireBytesTest, RefusalsOnWhichANodeActs) {
  EXPECT_EQ(kOfAnotherCluster, "got a connection from a node of cluster");
  EXPECT_EQ(kWasRemoved, "was removed from the cluster");
  EXPECT_EQ(kStillAnswers, "still answers");
  EXPECT_TRUE(SaysNotJoined("refused: this node has not joined a cluster yet"));
  EXPECT_TRUE(SaysAskedItself("this is the asking node itself"));
}

// A recovery takes this as proof that another survivor has continued, and cannot be undone.
TEST(WireBytesTest, OnlyTheClusterThatRefusesIsRecognized) {
  const std::string cluster = "\x12\x34\x56\x78 and more";
  EXPECT_TRUE(IsRefusalByCluster(
      "a:1: refused: cluster 12345678 got a connection from a node of cluster 9abcdef0", cluster));
  EXPECT_FALSE(IsRefusalByCluster(
      "a:1: refused: cluster 9abcdef0 got a connection from a node of cluster 12345678", cluster));
  EXPECT_FALSE(IsRefusalByCluster("look up pod-12345678: Host not found", cluster));
}

}  // namespace
}  // namespace quorate::peer::internal
