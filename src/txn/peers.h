// Peers is how a replica reaches the other replicas of its group, besides the log.
//
// Calls return at once, from the partition's strand. `done` runs once, on any thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/result.h"
#include "objects/pack_installer.h"

namespace quorate::txn {

// What a timeout adds for a transaction or an entry of this size. A slow node or link handles 256 KiB in a second, which
// are some 3000 references.
constexpr std::chrono::seconds TimeForBytes(std::size_t bytes) {
  return std::chrono::seconds(bytes / (256 << 10));
}

class Peers {
 public:
  virtual ~Peers() = default;

  // Gives a transaction to TransactionManager::CommitForwarded() of the replica `leader`. `done`
  // gets what that answered.
  //   kUnavailable      it was not sent: nothing was done
  //   kOutcomeUnknown   it was sent, and no answer came
  virtual void Commit(ReplicaId leader, std::string transaction,
                      Callback<Result<std::string>> done) = 0;
  // While this number stays the same, the calls of Commit() reach a leader in their order or never.
  virtual std::uint64_t CountDetours() const { return 0; }

  // Copies packs that are stored beside the log, and that this node has, to the other members. Ok
  // once a majority has them on disk, and the others, too, unless they are slow.
  virtual void Share(std::vector<objects::PackRecord> packs, Callback<Status> done) = 0;
};

}  // namespace quorate::txn
