// GreyCheck judges a cluster during one grey fault: a part of it is slow, full or half connected, and nothing has died.
// The invariants are those of docs/internals/fault-model.md. Safe from any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "sim/cluster/node.h"

namespace quorate::sim {

// The longest round trip or sync with which requests must succeed.
inline constexpr std::chrono::milliseconds kSlownessMax(2000);
// For so long one bad node may trouble the clients of the others.
inline constexpr std::chrono::seconds kGreyGrace(10);

struct GreyFault {
  enum class Kind : std::uint8_t {
    kSlow,      // No request may fail.
    kRelayed,   // After the grace no request may fail.
    kUnserved,  // As before, except through a bad node that says that it is unready.
    kFlapping,  // As before, but the bad node is sound at times.
  };

  Kind kind = Kind::kSlow;
  std::vector<NodeId> bad{};  // Clients of all other nodes notice nothing after the grace.
  std::string volume{};       // The status must name it.
};

class GreyCheck {
 public:
  using Complaint = std::optional<std::string>;
  using Time = std::chrono::steady_clock::time_point;

  // The fault begins now.
  GreyCheck(GreyFault fault, std::size_t nodes) : fault_(std::move(fault)), forwards_(nodes > 3) {}

  // A request through this node has ended now.
  Complaint OnAnswer(NodeLife& through, Time begun, const Status& answer) const;
  // These two after the grace, while the fault lasts.
  Complaint CheckReadiness(NodeLife& life) const;
  Complaint CheckStatus(NodeLife& life) const;

 private:
  bool IsBad(NodeId node) const;

  const GreyFault fault_;
  const bool forwards_;  // Some nodes lack replicas.
  const Time begun_ = std::chrono::steady_clock::now();
};

}  // namespace quorate::sim
