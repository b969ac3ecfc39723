// PackTransfer: copies large packs to a replica together with the entry that names them, so that a
// follower acknowledges an entry only if it has the pack.
//
// It stands in for the transfer that `cluster` does. A message with entries arrives only if the
// receiver has every pack that these entries name, or if a running replica has it and it is copied.
// Otherwise the message is lost and the leader sends it again.
#pragma once

#include "sim/txn/group.h"

namespace quorate::sim {

class PackTransfer {
 public:
  // `group` outlives it.
  explicit PackTransfer(Group& group);
  ~PackTransfer();

  PackTransfer(const PackTransfer&) = delete;
  PackTransfer& operator=(const PackTransfer&) = delete;

 private:
  bool Admit(const raft::Message& message);
  bool Bring(const objects::PackRecord& pack, ReplicaId to);

  Group& group_;
};

}  // namespace quorate::sim
