// Types shared by the two source files of Repositories.
#pragma once

#include <fmt/format.h>

#include <atomic>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/replica_holds.h"
#include "cluster/common/tickets.h"
#include "cluster/meta/catalog_record.h"
#include "cluster/partition/partition.h"
#include "cluster/repositories/repositories.h"

namespace quorate::cluster {

namespace internal {

using cluster::kFirstRepository;

using cluster::kRemovedKey;

inline Error NoSuch(const std::string& name) {
  return Error(Code::kNotFound, fmt::format("there is no repository {}", name));
}

inline Error RenamedMeanwhile(const std::string& name) {
  return Error(Code::kConflict, fmt::format("{} was renamed meanwhile; nothing was done", name));
}

inline Error WasDeleted() {
  return Error(Code::kNotFound, "the repository was deleted");
}

inline Error Exists(const std::string& name) {
  return NameInUse(name, {.state = CatalogRecord::State::kReady});
}

inline Error BeingDeleted(const std::string& name) {
  return NameInUse(name, {.state = CatalogRecord::State::kDeleting});
}

inline Error Stopping() {
  return Error(Code::kUnavailable, "the node is stopping");
}

// Marks errors that RepositoryManager::Find() turns into NoLocalReplica.
class NoReplica final : public ErrorDetail {};

inline Error NoReplicaHere() {
  return Error(Code::kUnavailable, "this node has no replica of it")
      .WithDetail(std::make_shared<NoReplica>());
}
inline bool IsNoReplica(const Error& error) {
  return dynamic_cast<const NoReplica*>(error.detail()) != nullptr;
}

// Marks the error for a name that still leads to a group which has deleted its repository.
class DeletedInGroup final : public ErrorDetail {};

inline bool IsDeletedInGroup(const Error& error) {
  return dynamic_cast<const DeletedInGroup*>(error.detail()) != nullptr;
}

// Returns whether the repository exists in its partition.
inline Result<bool> IsInside(Partition& partition) {
  const txn::Snapshot snapshot = QUORATE_TRY(partition.transactions().LocalSnapshot());
  const auto info = QUORATE_TRY(snapshot.FindRepository(kFirstRepository));
  return info.has_value();
}

}  // namespace internal

class Repositories::OpenRepository final : public Repository, public Tickets {
 public:
  OpenRepository(std::string name, std::shared_ptr<Partition> partition)
      : partition_(std::move(partition)) {
    SetName(std::move(name));
  }

  // Calls of SetName() must not overlap.
  void SetName(std::string name) { name_ = &*names_.insert(std::move(name)).first; }

  const std::string& name() const override { return *name_; }
  PartitionId partition() const override { return partition_->id(); }
  RepositoryId id() const override { return internal::kFirstRepository; }
  git::ObjectFormat format() const override { return partition_->format(); }
  txn::TransactionManager& transactions() override { return partition_->transactions(); }
  objects::ObjectStore& objects() override { return partition_->objects(); }
  Result<StorageDescription> DescribeStorage() override { return partition_->DescribeStorage(); }
  Result<objects::RepackReport> Repack(RepackOptions options) override {
    return partition_->RepackObjects(std::move(options));
  }
  Result<PruneReport> Prune(PruneOptions options) override {
    return partition_->PruneObjects(options);
  }
  Status EraseRemoved(Lsn entry, Erasure erasure) override {
    return partition_->EraseRemoved(entry, erasure);
  }
  Status RepairLfsFile(const Sha256Digest& id, const std::stop_token& cancelled) override {
    return partition_->RepairLfsFile(id, cancelled);
  }
  Status SpreadLfsFile(const Sha256Digest& id) override { return partition_->SpreadLfsFile(id); }
  std::stop_token closing() const override { return partition_->stopping(); }
  ReplicaHolds& holds() override { return holds_; }

  const std::shared_ptr<Partition>& partition_handle() const { return partition_; }

 private:
  // All names so far, because callers may still refer to earlier ones.
  std::set<std::string> names_;
  std::atomic<const std::string*> name_;
  const std::shared_ptr<Partition> partition_;
  ReplicaHolds holds_;
};

}  // namespace quorate::cluster
