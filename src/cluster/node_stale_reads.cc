// Connects StaleReads with the node's links, directory and log.

#include <vector>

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
  const bool serves = membership_->FindStaleAge(meta_->transactions()).has_value();
  if (serves && !serves_stale_) {
    env_.logger.Warn("stale reads begin", {});
  } else if (!serves && serves_stale_) {
    env_.logger.Info("stale reads end", {});
  }
  serves_stale_ = serves;
  return noted;
}

}  // namespace quorate::cluster
