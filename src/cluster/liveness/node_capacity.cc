#include "cluster/liveness/node_capacity.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "cluster/rpc/calls.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kCapacityTimeout(10);
constexpr std::uint64_t kPlenty = 10;
constexpr double kWeightMin = 1e-6;  // The least weight of a node on which the replica fits.
constexpr std::uint64_t kHeldMin = 1 << 30;  // A cluster with less is as good as empty.

}  // namespace

std::uint64_t PlentyOfSpace(const NodeSpaceMap& rooms) {
  std::uint64_t held = 0;
  for (const auto& [node, space] : rooms) {
    held += space.held;
  }
  return kPlenty * std::max(kHeldMin, held / std::max<std::size_t>(1, rooms.size()));
}

Weights WeighRooms(const NodeSpaceMap& rooms, std::uint64_t bytes,
                   const std::map<NodeId, std::uint64_t>& present) {
  const std::uint64_t plenty = PlentyOfSpace(rooms);
  Weights weights;
  for (const auto& [node, space] : rooms) {
    const std::uint64_t cost =
        bytes - (present.contains(node) ? std::min(bytes, present.at(node)) : 0);
    const double saving = static_cast<double>(bytes + 1) / static_cast<double>(cost + 1);
    const bool fits = !space.spare || *space.spare > cost;
    const std::uint64_t counts = std::min(space.spare.value_or(plenty), plenty);
    const double part = static_cast<double>(counts) / static_cast<double>(plenty);
    weights.emplace(node, fits ? std::max(part, kWeightMin) * saving : 0);
  }
  return weights;
}

std::vector<env::Future<bool>> NodeCapacity::SendQuestions() {
  std::vector<env::Future<bool>> answered;
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    if (!peer.alive) {
      continue;
    }
    deps_.links.Call(
        peer.node, peer::Channel::kCalls, std::string(internal::kFreeSpace), "", kCapacityTimeout,
        [heard = heard_, node = peer.node,
         done = answered.emplace_back().NewCallback()](const Result<std::string>& answer) mutable {
          const auto space = answer ? DecodeFields<NodeSpace>(*answer) : std::nullopt;
          if (space) {
            const MutexLock lock(heard->mutex);
            heard->rooms.insert_or_assign(node, *space);
          }
          std::move(done)(space.has_value());
        });
  }
  return answered;
}

void NodeCapacity::Refresh() {
  for (env::Future<bool>& answered : SendQuestions()) {
    answered.get();
  }
}

NodeSpace NodeCapacity::Here() const {
  NodeSpace space{.held = deps_.records.SumOfSizes()};
  const std::uint64_t spare = deps_.guard.LastSpare();
  if (spare < env::FreeSpace::kNoLimit / 2) {
    space.spare = spare == 0 ? 0 : spare + reusable_;
  }
  return space;
}

NodeSpaceMap NodeCapacity::List() const {
  NodeSpaceMap rooms;
  {
    const MutexLock lock(heard_->mutex);
    rooms = heard_->rooms;
  }
  rooms.insert_or_assign(deps_.records.identity()->node, Here());
  return rooms;
}

void NodeCapacity::Register(RpcServer& rpc) {
  rpc.Handle({internal::kFreeSpace}, Pool::kRemote, [this](const Call&) { return Answer(); });
}

}  // namespace quorate::cluster
