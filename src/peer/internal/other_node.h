// OtherNode: the four lanes to one node, and whether it can be reached.
//
// The control lane decides: the node is alive while that connection is open. Losing it closes the
// others.
#pragma once

#include <array>
#include <chrono>
#include <memory>
#include <string>

#include "peer/internal/lane.h"

namespace quorate::peer::internal {

// Safe from any thread.
class OtherNode : public std::enable_shared_from_this<OtherNode> {
 public:
  OtherNode(Core& core, NodeId id, std::string address);

  void Start();
  void End();
  void EndCalls();
  void Reconnect(const std::string& reason);
  void Hurry();

  Lane& lane(Channel channel) { return *lanes_[static_cast<std::size_t>(channel)]; }
  const std::string& address() const { return address_; }
  bool alive() const { return state_ == State::kAlive; }
  PeerState state() const;

 private:
  enum class State : std::uint8_t { kNew, kAlive, kSilent, kRefused, kEnded };

  Lane::Events EventsOf(Channel channel);
  void OnConnected();
  void OnFailed(const Error& error);
  void OnLost(const std::string& reason, std::chrono::steady_clock::time_point heard);
  void SetState(State state, const std::string& reason);
  void LogUnreachable(const std::string& reason);

  Core& core_;
  const NodeId id_;
  const std::string address_;
  std::array<std::shared_ptr<Lane>, 4> lanes_;

  std::atomic<State> state_ = State::kNew;  // Written on the control lane's strand, and by End().
  std::atomic<std::chrono::steady_clock::time_point> heard_;  // Before the present connection.
  std::atomic<Refusal> refusal_ = Refusal::kNone;
  bool may_be_starting_ = true;  // On the control lane's strand.
  bool lost_ =
      false;  // On the control lane's strand: the connection was lost, and nothing reported.
};

}  // namespace quorate::peer::internal
