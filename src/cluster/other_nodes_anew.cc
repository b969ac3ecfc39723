// How a node that was started from an old copy of its disk becomes another node of its cluster (RollbackDetector).
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "cluster/other_nodes.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kRemovalPauseMax(30);

}  // namespace

void OtherNodes::StartAnew(NodeId told_by) {
  std::vector<std::string> addresses;
  for (const peer::PeerState& peer : links_->Peers()) {
    if (!peer.address.empty()) {
      addresses.push_back(peer.address);
    }
  }
  env_.logger.Fail(
      "old copy of a data directory: this node starts again, and joins its cluster anew",
      {{"node", self().value}, {"told_by", told_by.value}});
  if (old_copies_.StartAnew(std::move(addresses))) {
    options_.on_old_copy();
  }
  options_.on_fatal(Error(
      Code::kCorruption,
      fmt::format(
          "this data directory is an old copy: node {} knows that node {} had written more. It has "
          "forgotten what it promised to the others. Start it again, and it joins its cluster anew",
          told_by.value, self().value)));
}

// Until it has joined, it calls itself what it was. So no other cluster takes it in, and its own one does not while another
// machine runs with the same data.
bool OtherNodes::JoinsAnew() const {
  const std::optional<JoiningAnew> joining = records_.joining_anew();
  return joining && joining->incarnation != records_.identity()->incarnation;
}

// An old copy of the data is set aside only now: if most nodes had one, `quorate recover` would need it.
Status OtherNodes::NoteJoined(const NodeIdentity& identity) {
  if (!JoinsAnew()) {
    return records_.SaveIdentity(identity);
  }
  std::set<PartitionId> numbers;
  for (const PartitionId number : QUORATE_TRY(stores_->logs->Partitions())) {
    numbers.insert(number);
  }
  for (const PartitionId number : QUORATE_TRY(data_.PartitionDirectories())) {
    numbers.insert(number);
  }
  // Of each partition. The start removes those that are neither in use nor set aside.
  std::map<PartitionId, PartitionId> newest;
  for (const PartitionId number : numbers) {
    newest.insert_or_assign(LocalRecords::PartitionOf(number), number);
  }
  std::map<PartitionId, PartitionId> replaced;
  for (const auto& [partition, number] : newest) {
    const PartitionId in_use = records_.StoredAs(partition);
    if (numbers.contains(in_use)) {
      replaced.emplace(in_use, LocalRecords::NextNumber(number));
    }
  }
  events_.Add(
      fmt::format("joined anew in place of node {}, whose data directory was an old copy or had "
                  "lost a part of its log",
                  self().value));
  return records_.SaveJoinedAnew(identity, replaced);
}

// Their groups then replace their replicas. Repeated until it succeeds, one call at a time.
void OtherNodes::RemoveFormerNodes() {
  const std::optional<JoiningAnew> joined = records_.joining_anew();
  const std::chrono::nanoseconds now = env_.clock.Monotonic();
  if (!joined || now < removal_due_) {
    return;
  }
  for (const NodeId node : joined->before) {
    const Status removed = RemoveFormerNode(node);
    if (!removed) {
      env_.logger.Info("former node not removed yet",
                       {{"node", node.value}, {"reason", removed.error().ToString()}});
      removal_pause_ = std::min<std::chrono::nanoseconds>(2 * removal_pause_, kRemovalPauseMax);
      removal_due_ = now + removal_pause_;
      return;
    }
  }
  // Otherwise it is done again.
  if (env_.files.RemoveAll(data_.damaged_store())) {
    static_cast<void>(records_.ForgetJoiningAnew());
  }
}

Status OtherNodes::RemoveFormerNode(NodeId node) {
  const NodeTable::Nodes known = nodes_.List();
  const auto found = known.find(node);
  if (found == known.end() || found->second.state == NodeRecord::State::kRemoved) {
    return Ok();
  }
  if (found->second.peer_address != SelfForOthers().peer_address) {
    env_.logger.Warn("former node not removed: it may run where it was",
                     {{"node", node.value}, {"address", found->second.peer_address}});
    return Ok();
  }
  return placement_->RemoveNode(node);
}

}  // namespace quorate::cluster
