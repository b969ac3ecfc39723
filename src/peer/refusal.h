// The reasons for a refused connection on which the refused node acts. They travel as text, so the wording is part of
// the protocol between releases.
#pragma once

#include <cstdint>
#include <string_view>

namespace quorate::peer {

inline constexpr std::string_view kOfAnotherCluster = "got a connection from a node of cluster";
inline constexpr std::string_view kWasRemoved = "was removed from the cluster";
inline constexpr std::string_view kStillAnswers = "still answers";
inline constexpr std::string_view kNotJoined = "this node has not joined a cluster yet";

enum class Refusal : std::uint8_t {
  kNone,          // Or a reason that is not listed here.
  kOtherCluster,  // The two nodes belong to different clusters.
  kRemoved,       // This node was removed from the cluster.
  kIdInUse,       // Another process with this node's id is connected there.
};

// `message` is that of an error of a connection.
constexpr Refusal RefusalIn(std::string_view message) {
  if (message.find(kOfAnotherCluster) != std::string_view::npos) {
    return Refusal::kOtherCluster;
  }
  if (message.ends_with(kWasRemoved)) {
    return Refusal::kRemoved;
  }
  return message.ends_with(kStillAnswers) ? Refusal::kIdInUse : Refusal::kNone;
}

}  // namespace quorate::peer
