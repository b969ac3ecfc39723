#include "cluster/replication/set_aside_replicas.h"

#include <algorithm>
#include <chrono>
#include <set>

#include "cluster/common/replica_count.h"
#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/replication/bare_repository.h"
#include "cluster/replication/replica_repair.h"
#include "cluster/repositories/open_now.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/rpc/wait_until_current.h"
#include "consensus/conf_state.h"
#include "proto/cluster.pb.h"
#include "txn/lfs_records.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kKeptDataTimeout(10);
// A replica is fenced soon after its history has begun to differ, so its newest changes show that.
constexpr std::size_t kEventsCompared = 10'000;
constexpr std::size_t kEventsLogged = 100;

// The newest moves of references, and the newest uploads of LFS files in the same form.
Result<std::vector<txn::RefEvent>> ListChangesToCompare(const txn::Snapshot& snapshot) {
  std::vector<txn::RefEvent> events =
      QUORATE_TRY(snapshot.History(kFirstRepository, "", kEventsCompared));
  const Lsn newest = QUORATE_TRY(snapshot.LfsVersion());
  for (std::uint64_t back = 0; back < std::min<std::uint64_t>(newest.value, kEventsCompared);
       ++back) {
    const auto of_entry = QUORATE_TRY(snapshot.LfsEventsOf(Lsn{newest.value - back}));
    if (!of_entry.empty() && of_entry.front().after && txn::IdOfLfsFileKey(of_entry.front().name)) {
      txn::RefEvent& event = events.emplace_back();
      event.lsn = of_entry.front().lsn;
      event.transaction_id = of_entry.front().transaction_id;
      event.actor = of_entry.front().actor;
      event.name = of_entry.front().name;
    }
  }
  return events;
}

Result<bool> HasChange(const txn::Snapshot& snapshot,
                       const proto::FindChangesRequest::Change& change) {
  const auto moves = QUORATE_TRY(snapshot.EventsFrom(kFirstRepository, Lsn{change.lsn()}, 0, 1));
  if (!moves.empty()) {
    return moves.front().transaction_id == change.transaction_id();
  }
  const auto uploads = QUORATE_TRY(snapshot.LfsEventsOf(Lsn{change.lsn()}));
  return !uploads.empty() && uploads.front().transaction_id == change.transaction_id();
}

Result<proto::FindChangesResponse> FindChanges(Repositories& repositories,
                                               const proto::FindChangesRequest& request) {
  const std::shared_ptr<Repository> open =
      QUORATE_TRY(internal::OpenNow(repositories, PartitionId{request.partition()}));
  QUORATE_TRY(internal::WaitUntilCurrent(open->transactions(), kKeptDataTimeout / 2));
  const txn::Snapshot snapshot = QUORATE_TRY(open->transactions().LocalSnapshot());
  if (!QUORATE_TRY(snapshot.FindRepository(open->id()))) {
    return Error(Code::kNotFound, "the repository was deleted");
  }
  proto::FindChangesResponse response;
  for (const proto::FindChangesRequest::Change& change : request.changes()) {
    if (!QUORATE_TRY(HasChange(snapshot, change))) {
      response.add_lacking(change.lsn());
    }
  }
  return response;
}

}  // namespace

void SetAsideReplicas::Register(RpcServer& rpc) {
  handover_.Register(rpc);
  rpc.HandleProto<proto::FindChangesRequest>(
      internal::kFindChanges, Pool::kRemote,
      [this](const auto& request, NodeId) -> Result<std::string> {
        return QUORATE_TRY(FindChanges(deps_.repositories, request)).SerializeAsString();
      });
  rpc.Handle({internal::kDiscardKept}, Pool::kStorage, [this](const Call&) -> Result<std::string> {
    proto::DiscardResponse response;
    response.set_replicas(QUORATE_TRY(DiscardHere()));
    return response.SerializeAsString();
  });
}

void SetAsideReplicas::Poll() {
  for (const auto& [storage_id, name] : deps_.records.Unchosen()) {
    if (reported_.insert(storage_id).second) {
      ReportUnchosen(storage_id, name);
    }
  }
  if (deps_.records.rejoining()) {
    return;  // The groups still count on what was set aside.
  }
  groups_.reset();
  for (const StorageId storage_id : deps_.records.SetAside()) {
    if (MayDelete(storage_id) && Delete(storage_id)) {
      const bool has_moved = deps_.records.StoredAs(PartitionOf(storage_id)) == storage_id;
      deps_.env.logger.Info(has_moved ? "LFS files handed over" : "damaged replica deleted",
                            {{"partition", PartitionOf(storage_id).value}});
      if (const auto successor = deps_.registry.Find(PartitionOf(storage_id))) {
        successor->RequestUpkeep();  // It may now erase pruned objects of packs that both had.
      }
      const MutexLock lock(mutex_);
      kept_.erase(storage_id);
      discarded_.erase(storage_id);
    }
  }
}

// The record goes last, so that no data is left which nothing reports.
Status SetAsideReplicas::Delete(StorageId storage_id) {
  MutexLock lock(mutex_);
  const bool is_discarded = discarded_.contains(storage_id);
  lock.Unlock();
  const std::string root = deps_.records.FindUnchosen(storage_id)
                               ? deps_.data.unchosen(storage_id)
                               : deps_.data.partition(storage_id);
  if (is_discarded) {
    if (const auto ids = ListLfsFilesOfFolder(root, deps_.env.files); ids && !ids->empty()) {
      deps_.env.logger.Warn(
          "discarded replica had LFS files",
          {{"partition", PartitionOf(storage_id).value}, {"path", root}, {"files", ids->size()}});
    }
  }
  QUORATE_TRY(deps_.repositories.DestroyData(storage_id));
  if (deps_.records.FindUnchosen(storage_id)) {
    QUORATE_TRY(deps_.env.files.RemoveAll(deps_.data.unchosen(storage_id)));
    QUORATE_TRY(deps_.env.files.Sync(deps_.data.partitions()));
  }
  return deps_.records.DropSetAside(storage_id);
}

void SetAsideReplicas::ReportUnchosen(StorageId storage_id, const std::string& name) {
  const PartitionId partition = PartitionOf(storage_id);
  const std::string root = deps_.data.unchosen(storage_id);
  deps_.env.logger.Warn("replica set aside: a recovery did not choose it",
                        {{"repository", name}, {"partition", partition.value}, {"path", root}});
  if (const Status made = MakeBareRepository(storage_id, root, deps_.stores, deps_.env); !made) {
    deps_.env.logger.Warn("replica set aside: Git cannot read its folder",
                          {{"path", root}, {"reason", made.error().ToString()}});
  }
  // A folder that is a repository already may still lack its LFS files.
  if (const Status offered = OfferLfsFilesToGit(root, deps_.env.files); !offered) {
    deps_.env.logger.Warn("replica set aside: git-lfs cannot read its folder",
                          {{"path", root}, {"reason", offered.error().ToString()}});
  }
}

// Deleting is safe if the repository is gone, or if the group has enough voters, all of them serve,
// and they have every change and every LFS file of this data.
bool SetAsideReplicas::MayDelete(StorageId storage_id) {
  if (deps_.records.FindUnchosen(storage_id)) {
    const MutexLock lock(mutex_);
    return discarded_.contains(storage_id);
  }
  const PartitionId partition = PartitionOf(storage_id);
  const Result<log::Member> member = deps_.stores.logs->FindMember(storage_id);
  const bool has_moved = deps_.records.StoredAs(partition) == storage_id;
  if (member ? has_moved : member.error().code() != Code::kNotFound) {
    return false;  // Repositories::Drop() has yet to remove its records, or they cannot be read.
  }
  if (!deps_.catalog.FindName(partition)) {
    return true;
  }
  MutexLock lock(mutex_);
  if (kept_.contains(storage_id)) {
    return false;
  }
  const bool discarded = discarded_.contains(storage_id);
  lock.Unlock();
  const std::vector<NodeId> voters = WithoutLostVoter(FindVoters(partition));
  const auto serving =
      std::ranges::count_if(voters, [&](NodeId node) { return Serves(node, partition); });
  if (serving == 0 || (!has_moved && serving < std::ssize(voters))) {
    return false;
  }
  if (!member) {  // Only its folder is left, after a move or the loss of the store.
    return HasHandedOver(storage_id, voters);
  }
  const auto before = consensus::ConfState::Decode(member->conf_state);
  // The group must survive a failure again, if it did before.
  return voters.size() >= (before ? std::min(before->voters.size(), kDefaultReplicas) : 1) &&
         (discarded || HasNothingMore(storage_id, voters.front())) &&
         HasHandedOver(storage_id, voters);
}

bool SetAsideReplicas::HasHandedOver(StorageId storage_id, const std::vector<NodeId>& voters) {
  const Status handed = handover_.HandOver(storage_id, voters);
  if (!handed) {
    deps_.env.logger.Warn(
        "LFS files not handed over yet",
        {{"partition", PartitionOf(storage_id).value}, {"reason", handed.error().message()}});
  }
  return handed.has_value();
}

// Also false if `voter` cannot tell now.
bool SetAsideReplicas::HasNothingMore(StorageId storage_id, NodeId voter) {
  const Result<txn::Snapshot> snapshot = txn::Snapshot::Take(storage_id, *deps_.stores.store);
  const auto events = snapshot ? ListChangesToCompare(*snapshot) : snapshot.error();
  if (!events && events.error().code() == Code::kCorruption) {
    deps_.env.logger.Fail("former replica kept: its history cannot be compared",
                          {{"partition", PartitionOf(storage_id).value},
                           {"reason", events.error().message()},
                           {"objects", deps_.data.partition(storage_id) + "/objects"}});
    const MutexLock lock(mutex_);
    kept_.insert(storage_id);
  }
  if (!events) {
    return false;
  }
  if (events->empty()) {
    return true;
  }
  proto::FindChangesRequest request;
  request.set_partition(PartitionOf(storage_id).value);
  for (const txn::RefEvent& event : *events) {
    proto::FindChangesRequest::Change& change = *request.add_changes();
    change.set_lsn(event.lsn.value);
    change.set_transaction_id(event.transaction_id);
  }
  const Result<proto::FindChangesResponse> response =
      voter == self() ? FindChanges(deps_.repositories, request)
                      : internal::ParseResponse<proto::FindChangesResponse>(
                            internal::WaitForCall(deps_.links, voter, internal::kFindChanges,
                                                  request.SerializeAsString(), kKeptDataTimeout));
  if (!response || response->lacking().empty()) {
    return response.has_value();
  }
  const std::set<std::uint64_t> lacking(response->lacking().begin(), response->lacking().end());
  std::size_t logged = 0;
  for (const txn::RefEvent& event : *events) {
    if (lacking.contains(event.lsn.value) && logged++ < kEventsLogged) {
      deps_.env.logger.Fail(
          "only a former replica has a change",
          {{"partition", request.partition()},
           {"ref", event.name},
           {"new", event.after && event.after->symref.empty() ? event.after->id.ToHex() : "none"},
           {"actor", event.actor},
           {"objects", deps_.data.partition(storage_id) + "/objects"}});
    }
  }
  const MutexLock lock(mutex_);
  kept_.insert(storage_id);
  return false;
}

std::set<StorageId> SetAsideReplicas::ListKeptStorageIds() const {
  std::set<StorageId> storage_ids = kept_;
  for (const auto& [storage_id, name] : deps_.records.Unchosen()) {
    if (!discarded_.contains(storage_id)) {
      storage_ids.insert(storage_id);
    }
  }
  return storage_ids;
}

std::size_t SetAsideReplicas::CountKept() const {
  const MutexLock lock(mutex_);
  return ListKeptStorageIds().size();
}

std::vector<PartitionId> SetAsideReplicas::ListKept() const {
  const MutexLock lock(mutex_);
  std::vector<PartitionId> partitions;
  partitions.reserve(kept_.size());
  for (const StorageId storage_id : kept_) {
    partitions.push_back(PartitionOf(storage_id));
  }
  return partitions;
}

Result<std::size_t> SetAsideReplicas::Discard(NodeId node) {
  if (node == self()) {
    return DiscardHere();
  }
  return QUORATE_TRY(internal::ParseResponse<proto::DiscardResponse>(internal::WaitForCall(
                         deps_.links, node, internal::kDiscardKept, "", kKeptDataTimeout)))
      .replicas();
}

// Only what was reported. After a restart before the next Poll() it is reported again.
Result<std::size_t> SetAsideReplicas::DiscardHere() {
  for (const auto& [partition, group] : deps_.records.planned()) {
    QUORATE_TRY(group.difference.empty() ? Ok()
                                         : deps_.records.SavePlanned(partition, std::nullopt));
  }
  const MutexLock lock(mutex_);
  const std::set<StorageId> storage_ids = ListKeptStorageIds();
  discarded_.insert(storage_ids.begin(), storage_ids.end());
  kept_.clear();
  return storage_ids.size();
}

// None if they are not known now.
std::vector<NodeId> SetAsideReplicas::FindVoters(PartitionId partition) {
  if (deps_.repositories.HasReplica(partition)) {
    const std::shared_ptr<Partition> own = deps_.registry.Find(partition);
    return Serves(self(), partition) && own != nullptr
               ? NodesOf(own->transactions().members().voters)
               : std::vector<NodeId>();
  }
  if (!groups_) {
    std::set<PartitionId> wanted;
    for (const StorageId storage_id : deps_.records.SetAside()) {
      wanted.insert(PartitionOf(storage_id));
    }
    groups_ = deps_.survey.AskAbout(wanted);
  }
  const auto group = groups_->find(partition);
  return group == groups_->end() ? std::vector<NodeId>() : group->second.voters;
}

// One of five voters keeps its vote after the removal of its node, until another node can take it. It never serves again,
// and the other four survive a failure. If this node is not among them, it may be about to take that vote.
std::vector<NodeId> SetAsideReplicas::WithoutLostVoter(const std::vector<NodeId>& voters) const {
  std::vector<NodeId> others = voters;
  std::erase_if(others, [this](NodeId node) { return deps_.nodes.IsRemoved(node); });
  const bool suffice = others.size() > kDefaultReplicas && std::ranges::count(others, self()) > 0;
  return suffice ? others : voters;
}

// A replica that sleeps wakes, for the next time.
bool SetAsideReplicas::Serves(NodeId node, PartitionId partition) {
  if (node != self()) {
    const auto answer = AskForState(deps_.links, node, partition);
    return answer && answer->open && !answer->damaged;
  }
  const std::shared_ptr<Partition> own = deps_.registry.Find(partition);
  if (own == nullptr) {
    deps_.repositories.WakeAndCampaign(partition);
  }
  return own != nullptr && !own->transactions().status().fenced;
}

}  // namespace quorate::cluster
