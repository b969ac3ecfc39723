// The refusals of other nodes on which the refused node acts. They travel as text, so the wording is part of the protocol
// between releases. Only this file interprets it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace quorate::peer {

inline constexpr std::string_view kOfAnotherCluster = "got a connection from a node of cluster";
inline constexpr std::string_view kWasRemoved = "was removed from the cluster";
inline constexpr std::string_view kStillAnswers = "still answers";
inline constexpr std::string_view kNotJoined = "this node has not joined a cluster yet";
inline constexpr std::string_view kAskedItself = "this is the asking node itself";

enum class Refusal : std::uint8_t {
  kNone,          // Or a reason that is not listed here.
  kOtherCluster,  // The two nodes belong to different clusters.
  kRemoved,       // This node was removed from the cluster.
  kIdInUse,       // Another process with this node's id is connected there.
};

// `message` is that of an error of a connection.
constexpr Refusal RefusalIn(std::string_view message) {
  if (message.contains(kOfAnotherCluster)) {
    return Refusal::kOtherCluster;
  }
  if (message.ends_with(kWasRemoved)) {
    return Refusal::kRemoved;
  }
  return message.ends_with(kStillAnswers) ? Refusal::kIdInUse : Refusal::kNone;
}

// The other node belongs to no cluster yet.
constexpr bool SaysNotJoined(std::string_view message) {
  return message.ends_with(kNotJoined);
}

// A node that wants to join has reached its own address.
constexpr bool SaysAskedItself(std::string_view message) {
  return message.ends_with(kAskedItself);
}

// Enough to tell two clusters apart, and too little to pretend to belong to one.
inline std::string ShortNameOfCluster(std::string_view cluster) {
  return HexEncode(cluster.substr(0, 4));
}

// How the refusal of a node of `cluster` begins. The short name of the caller's cluster follows.
inline std::string RefusalByCluster(std::string_view cluster) {
  return "cluster " + ShortNameOfCluster(cluster) + " " + std::string(kOfAnotherCluster);
}

// The node that refuses belongs to `cluster`, and the caller does not.
inline bool IsRefusalByCluster(std::string_view message, std::string_view cluster) {
  return message.contains(RefusalByCluster(cluster));
}

// The detail of an error of Links::CallAddress(): the host answers, but no program listens on the port.
struct ClosedPort final : ErrorDetail {};

inline bool IsClosedPort(const Error& error) {
  return dynamic_cast<const ClosedPort*>(error.detail()) != nullptr;
}

}  // namespace quorate::peer
