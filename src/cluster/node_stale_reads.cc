// Connects StaleReads with the node's links, directory and log.

#include <vector>

#include "cluster/common/replica_ids.h"
#include "cluster/internal/node_impl.h"

namespace quorate::cluster {

Status Node::Impl::OpenStaleReads() {
  stale_reads_ = std::make_unique<StaleReads>(
      StaleReads::Deps{.self = id(),
                       .age_max = options_.stale_reads,
                       .clock = env_.clock,
                       .pace = *others_->pace(),
                       .records = *records_,
                       .reaches = [this](NodeId node) { return others_->links()->Reaches(node); }});
  if (options_.stale_reads.count() > 0) {
    access_.AllowUnconfirmed();
  }
  return stale_reads_->Load();
}

Status Node::Impl::NoteContacts() {
  std::vector<NodeId> others;
  for (const peer::PeerState& peer : others_->links()->Peers()) {
    others.push_back(peer.node);
  }
  Status noted = stale_reads_->Note(others, access_.confirmed_at());
  const bool serves = FindStaleAge(meta()).has_value();
  if (serves && !serves_stale_) {
    env_.logger.Warn("stale reads begin", {});
  } else if (!serves && serves_stale_) {
    env_.logger.Info("stale reads end", {});
  }
  serves_stale_ = serves;
  return noted;
}

std::optional<std::chrono::seconds> Node::Impl::FindStaleAge(
    const txn::TransactionManager& group) const {
  if (stale_reads_ == nullptr || options_.stale_reads.count() == 0) {
    return std::nullopt;
  }
  const txn::TransactionManager& directory = meta_->transactions();
  return directory.status().fenced ? std::nullopt
                                   : stale_reads_->AgeOf(NodesOf(group.members().voters),
                                                         NodesOf(directory.members().voters));
}

std::optional<std::chrono::seconds> Node::FindStaleAge(const txn::TransactionManager& group) const {
  return impl_->FindStaleAge(group);
}

}  // namespace quorate::cluster
