#include "peer/internal/hello.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "peer/refusal.h"
#include "proto/peer_hello.pb.h"

namespace quorate::peer::internal {
namespace {

constexpr std::size_t kHelloBytesMax = 8192;  // Anyone can send one.
constexpr std::uint32_t kChannels = 4;

std::string TwoClusters(const std::string& mine, const std::string& other) {
  return RefusalByCluster(mine) + " " + ShortNameOfCluster(other);
}

}  // namespace

Frame EncodeHello(const Hello& hello) {
  proto::PeerHello message;
  message.set_version_min(hello.identity.versions.min);
  message.set_version_max(hello.identity.versions.max);
  message.set_cluster(hello.identity.cluster);
  message.set_node(hello.identity.node.value);
  message.set_incarnation(hello.identity.incarnation);
  message.set_peer_address(hello.identity.peer_address);
  message.set_http_address(hello.identity.http_address);
  message.set_channel(hello.channel ? static_cast<std::uint32_t>(*hello.channel) + 1 : 0);
  message.set_expected_node(hello.expected.value);
  message.set_refusal(hello.refusal);
  return {.kind = FrameKind::kHello, .call = 0, .head = "", .body = message.SerializeAsString()};
}

Result<Hello> DecodeHello(const Frame& frame) {
  proto::PeerHello message;
  if (frame.kind != FrameKind::kHello || !message.ParseFromString(frame.body) ||
      message.channel() > kChannels) {
    return Error(Code::kInvalidArgument, "the other side does not introduce itself as a node");
  }
  Hello hello{
      .identity = {.cluster = message.cluster(),
                   .node = NodeId{message.node()},
                   .incarnation = message.incarnation(),
                   .peer_address = message.peer_address(),
                   .http_address = message.http_address(),
                   .versions = {.min = message.version_min(), .max = message.version_max()}},
      .channel = std::nullopt,
      .expected = NodeId{message.expected_node()},
      .refusal = message.refusal()};
  if (message.channel() > 0) {
    hello.channel = static_cast<Channel>(message.channel() - 1);
  }
  return hello;
}

Awaitable<Status> WriteHello(Socket& socket, const Hello& hello) {
  const Frame frame = EncodeHello(hello);
  std::string bytes;
  AppendFrameHeader(bytes, frame);
  bytes += frame.body;
  error_code failed;
  co_await socket.WriteAll(asio::buffer(bytes), failed);
  co_return failed ? Error(Code::kUnavailable, "introduction: " + failed.message()) : Ok();
}

// Reads no byte beyond the hello: other frames may follow it at once.
Awaitable<Result<Hello>> ReadHello(Socket& socket) {
  std::string bytes(kFrameHeaderBytes, '\0');
  error_code failed;
  co_await socket.ReadAll(asio::buffer(bytes), failed);
  const std::size_t size = kLengthBytes + ReadBigEndian32(bytes);
  if (!failed && (size < kFrameHeaderBytes || size > kHelloBytesMax)) {
    co_return Error(Code::kInvalidArgument,
                    "the other side does not speak the protocol of nodes, or only one side uses "
                    "certificates");
  }
  if (!failed) {
    bytes.resize(size);
    co_await socket.ReadAll(asio::buffer(bytes) + kFrameHeaderBytes, failed);
  }
  if (failed) {
    co_return Error(
        Code::kUnavailable,
        "the other side did not introduce itself: " +
            (failed == asio::error::operation_aborted ? "no answer in time" : failed.message()) +
            "; perhaps only one side uses certificates");
  }
  FrameReader reader(kHelloBytesMax);
  std::string_view rest = bytes;
  const Result<std::optional<Frame>> frame = reader.Next(rest);
  if (!frame) {
    co_return frame.error();
  }
  co_return DecodeHello(frame->value());
}

std::optional<std::uint32_t> CommonVersion(const Versions& a, const Versions& b) {
  const std::uint32_t version = std::min(a.max, b.max);
  return version >= std::max(a.min, b.min) ? std::optional(version) : std::nullopt;
}

std::optional<std::string> WhyRefuse(const Identity& mine, const Hello& hello) {
  const Versions& own = mine.versions;
  const Versions& others = hello.identity.versions;
  if (!CommonVersion(own, others)) {
    return fmt::format(
        "this node speaks versions {} to {} of the protocol, the other one {} to {}: upgrade the "
        "node with the earlier release",
        own.min, own.max, others.min, others.max);
  }
  const Identity& other = hello.identity;
  if (other.cluster.empty()) {
    if (hello.channel || other.node != NodeId{}) {
      return "a node that has not joined may only ask to join";
    }
    return std::nullopt;
  }
  if (mine.cluster.empty()) {
    return std::string(kNotJoined);
  }
  if (mine.cluster != other.cluster) {
    return TwoClusters(mine.cluster, other.cluster);
  }
  if (other.node == NodeId{}) {
    return "a member of a cluster has a node id";
  }
  if (other.node == mine.node) {
    if (other.incarnation == mine.incarnation && other.peer_address == mine.peer_address) {
      return std::string(kAskedItself);
    }
    return fmt::format("two nodes use the id {}: at {} and at {}", mine.node.value,
                       mine.peer_address, other.peer_address);
  }
  if (hello.expected != NodeId{} && hello.expected != mine.node) {
    return fmt::format("this is node {}, not node {}", mine.node.value, hello.expected.value);
  }
  return std::nullopt;
}

std::optional<std::string> WhyLeave(const Hello& sent, const Hello& answer) {
  if (!answer.refusal.empty()) {
    return "refused: " + answer.refusal;
  }
  if (!CommonVersion(sent.identity.versions, answer.identity.versions)) {
    return "the other node chose a version of the protocol that this one does not speak";
  }
  const Identity& mine = sent.identity;
  if (!mine.cluster.empty() && mine.cluster != answer.identity.cluster) {
    return TwoClusters(answer.identity.cluster, mine.cluster);
  }
  if (sent.expected != NodeId{} && sent.expected != answer.identity.node) {
    return fmt::format("node {} answers there, not node {}", answer.identity.node.value,
                       sent.expected.value);
  }
  return std::nullopt;
}

}  // namespace quorate::peer::internal
