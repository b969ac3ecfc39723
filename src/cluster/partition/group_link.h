// GroupLink sends the messages and calls of one replica to the other members of its group, over the
// links of its node.
//
// Safe from any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/partition/heartbeat_repeater.h"
#include "objects/pack_installer.h"
#include "peer/links.h"
#include "raft/transport.h"
#include "txn/peers.h"
#include "txn/transaction_manager.h"

namespace quorate::objects {
class ObjectStore;
}  // namespace quorate::objects

namespace quorate::cluster {

class PackCopies;
class TransferWindows;

class GroupLink final : public raft::Transport, public txn::Peers {
 public:
  using Members = txn::TransactionManager::Members;

  // Runs a task with the replica's objects while the link is alive. The task may block. It gets
  // null if the replica is stopping.
  using WithObjects = std::function<void(Callback<const objects::ObjectStore*>)>;

  // `links` and `windows` must outlive the GroupLink. `members` returns the members of the group,
  // and `durable` is RollbackDetector::durable(). `on_send` gets each message of the Raft engine,
  // and an empty string for a forwarded commit or for shared packs. The callbacks may run on any
  // thread.
  GroupLink(PartitionId partition, ReplicaId self, peer::Links& links, TransferWindows& windows,
            WithObjects with_objects, std::function<Members()> members,
            std::function<std::uint64_t()> durable, std::function<void(std::string_view)> on_send)
      : partition_(partition),
        self_(self),
        links_(links),
        windows_(windows),
        with_objects_(std::move(with_objects)),
        members_(std::move(members)),
        durable_(std::move(durable)),
        on_send_(std::move(on_send)) {}

  void Send(raft::Message message) override;
  void Commit(ReplicaId leader, std::string transaction,
              Callback<Result<std::string>> done) override;
  std::uint64_t CountDetours() const override { return links_.CountDetours(); }
  void Share(std::vector<objects::PackRecord> packs, Callback<Status> done) override;
  // Asks the other voters to copy the part of an LFS file that has arrived. Does not wait for them.
  void ShareArriving(const Sha256Digest& id);
  // Works like Share(), but for an LFS file that already has its record. The members replace their
  // copies unless those are intact.
  void ShareRepaired(const Sha256Digest& id, Callback<Status> done);
  // Must be called at each tick of the group, so that Share() stops waiting for a former leader.
  void Tick();

  HeartbeatRepeater& heartbeats() { return heartbeats_; }

 private:
  void SendOn(peer::Channel channel, raft::Message message);
  struct Copying {
    std::shared_ptr<PackCopies> copies;
    std::vector<ReplicaId> voters;  // The voters other than this replica.
  };
  Copying AwaitMajority(std::function<void(NodeId)> ask_learner, Callback<Status> done);
  bool IsFirstOrder(const Sha256Digest& digest);

  const PartitionId partition_;
  const ReplicaId self_;
  peer::Links& links_;
  TransferWindows& windows_;
  const WithObjects with_objects_;
  const std::function<Members()> members_;
  const std::function<std::uint64_t()> durable_;
  const std::function<void(std::string_view)> on_send_;
  HeartbeatRepeater heartbeats_{std::bind_front(&GroupLink::SendOn, this, peer::Channel::kControl)};

  Mutex mutex_;
  // The running copies. The calls to the voters own them.
  std::vector<std::weak_ptr<PackCopies>> copies_ QUORATE_GUARDED_BY(mutex_);
  // The digests of the latest orders to copy.
  std::vector<Sha256Digest> ordered_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
