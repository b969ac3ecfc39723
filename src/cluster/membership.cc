#include "cluster/membership.h"

#include <algorithm>
#include <utility>

#include "cluster/common/replica_count.h"
#include "cluster/common/replica_ids.h"
#include "cluster/other_nodes.h"
#include "cluster/readiness/stale_reads.h"

namespace quorate::cluster {

Membership::State Membership::FindState() const {
  const std::vector<NodeDescription> nodes = DescribeNodes();
  const auto self = std::ranges::find(nodes, self_, &NodeDescription::id);
  if (self == nodes.end()) {
    return nodes.empty() ? State::kStays : State::kRemoved;
  }
  return self->leaving ? State::kLeaves : State::kStays;
}

bool Membership::is_read_replica() const {
  return others_ != nullptr && others_->services().is_read_replica();
}

void Membership::Announce(std::string http_address) const {
  if (others_ != nullptr) {
    others_->Announce(std::move(http_address));
  }
}

void Membership::AnnounceCertificate(std::string fingerprint) const {
  if (others_ != nullptr) {
    others_->AnnounceCertificate(std::move(fingerprint));
  }
}

std::vector<NodeDescription> Membership::DescribeNodes() const {
  return others_ == nullptr ? std::vector<NodeDescription>() : others_->services().ListNodes();
}

std::size_t Membership::replicas() const {
  return others_ == nullptr ? kDefaultReplicas : others_->replicas();
}

std::size_t Membership::CountReplicasKept() const {
  return VotersFor(std::max<std::size_t>(CountNodesThatMayVote(DescribeNodes()), 1), replicas());
}

Status Membership::CheckContact() const {
  return others_ == nullptr ? Ok() : others_->services().CheckContact();
}

Status Membership::CheckReady() const {
  return others_ == nullptr ? Ok() : others_->services().CheckReady();
}

Status Membership::CheckCaughtUp() const {
  return others_ == nullptr ? Ok() : others_->services().CheckCaughtUp();
}

std::optional<std::chrono::seconds> Membership::FindStaleAge(
    const txn::TransactionManager& group) const {
  return stale_reads_ == nullptr || meta_.status().fenced
             ? std::nullopt
             : stale_reads_->AgeOf(NodesOf(group.members().voters),
                                   NodesOf(meta_.members().voters));
}

std::unique_ptr<const NoLocalReplica> Membership::FindOtherLeader(Repository& repository) const {
  const NodeId leader = NodeOf(repository.transactions().members().leader);
  const NodeId hop = NextHop(leader);
  return others_ == nullptr || leader == NodeId{} || leader == self_ ||
                 (hop != NodeId{} && hop != leader)
             ? nullptr
             : others_->services().locator().OnlyAt(repository.name(), leader);
}

NodeId Membership::NextHop(NodeId node) const {
  return others_ == nullptr ? NodeId{} : others_->links()->NextHop(node);
}

Error Membership::ReferElsewhere(Error reason, const std::string& name) const {
  return others_ == nullptr ? std::move(reason)
                            : others_->services().locator().Elsewhere(std::move(reason), name);
}

Status Membership::CheckMayLead(const std::string& name) const {
  return others_ == nullptr ? Ok() : others_->services().locator().CheckMayLead(name);
}

Status Membership::CheckDisksServe(bool creates, const std::string& name) const {
  return others_ == nullptr ? Ok() : others_->services().locator().CheckDisks(creates, name);
}

Status Membership::CheckWithinShare(const std::string& name) const {
  return others_ == nullptr ? Ok() : others_->services().CheckWithinShare(name);
}

std::optional<ReferredClient> Membership::RedeemTicket(std::string_view ticket) const {
  return others_ == nullptr ? std::nullopt : others_->services().locator().Redeem(ticket);
}

}  // namespace quorate::cluster
