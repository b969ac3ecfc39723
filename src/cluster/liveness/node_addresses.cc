#include "cluster/liveness/node_addresses.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/fields.h"
#include "base/injected_bug.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/rpc/calls.h"
#include "env/wait.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kAddressTimeout(2);

}  // namespace

NodeAddresses::NodeAddresses(NodeId self, std::vector<std::string> join, peer::Links& links,
                             env::Logger& logger)
    : self_(self), join_(std::move(join)), links_(links), logger_(logger) {
}

// A record that changes in another way must not bring back an address that is outdated.
void NodeAddresses::Listed(NodeId node, const std::string& address) {
  const MutexLock lock(mutex_);
  const auto [listed, is_new] = listed_.try_emplace(node, address);
  if (is_new || std::exchange(listed->second, address) != address) {
    links_.SetAddress(node, address);
  }
}

void NodeAddresses::Heard(NodeId node, const std::string& address) {
  if (node == self_ || address.empty() || links_.IsAlive(node) ||
      QUORATE_INJECTED(injected_bugs, ignore_addresses)) {
    return;
  }
  const MutexLock lock(mutex_);
  if (const auto listed = listed_.find(node); listed != listed_.end() && listed->second.empty()) {
    return;
  }
  const std::vector<peer::PeerState> peers = links_.Peers();
  const auto known = std::ranges::find(peers, node, &peer::PeerState::node);
  if (known == peers.end() || known->address != address) {
    logger_.Info("address of a node learned", {{"node", node.value}, {"address", address}});
    links_.SetAddress(node, address);
  }
}

void NodeAddresses::Search() {
  std::vector<peer::PeerState> reached = links_.Peers();
  if (std::erase_if(reached, [](const peer::PeerState& peer) { return !peer.alive; }) == 0) {
    return;
  }
  MutexLock lock(mutex_);
  const std::size_t turn = searches_++;
  lock.Unlock();
  if (!reached.empty()) {
    links_.Call(reached[turn % reached.size()].node, peer::Channel::kCalls,
                std::string(internal::kAddresses), "", kAddressTimeout,
                [this](const Result<std::string>& answer) {
                  if (answer) {
                    Learn(*answer);
                  }
                });
  }
  if (join_.empty()) {
    return;
  }
  const std::string& address = join_[turn % join_.size()];
  if (std::ranges::count(reached, address, &peer::PeerState::address) == 0) {
    Ask(address, [](const Status&) {});
  }
}

std::vector<Error> NodeAddresses::AskJoinAddresses() {
  std::vector<env::Future<Status>> answers;
  for (const std::string& address : join_) {
    Ask(address, answers.emplace_back().NewCallback());
  }
  std::vector<Error> errors;
  for (env::Future<Status>& answer : answers) {
    if (Status asked = answer.get(); !asked) {
      errors.push_back(std::move(asked).error());
    }
  }
  return errors;
}

void NodeAddresses::Ask(const std::string& address, Callback<Status> done) {
  links_.CallAddress(
      address, std::string(internal::kAddresses), "", kAddressTimeout,
      [this, done = std::move(done)](const Result<peer::Links::Answer>& answer) mutable {
        if (answer) {
          Heard(answer->from.node, answer->from.peer_address);
          Learn(answer->bytes);
        }
        std::move(done)(answer ? Ok() : Status(answer.error()));
      });
}

void NodeAddresses::Learn(const std::string& answer) {
  if (const auto reached = DecodeFields<internal::Addresses>(answer)) {
    for (const auto& [node, address] : *reached) {
      Heard(node, address);
    }
  }
}

std::string NodeAddresses::Answer() const {
  internal::Addresses reached;
  for (const peer::PeerState& peer : links_.Peers()) {
    if (peer.alive) {
      reached.emplace_back(peer.node, peer.address);
    }
  }
  return EncodeFields(reached);
}

}  // namespace quorate::cluster
