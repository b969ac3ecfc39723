// WrappedRepository: the base of handles that carry a property of one request to all code that reads for it.
#pragma once

#include <stop_token>
#include <string>
#include <utility>

#include "service/services.h"

namespace quorate::service {

class WrappedRepository : public cluster::Repository {
 public:
  explicit WrappedRepository(RepositoryHandle inner) : inner_(std::move(inner)) {}

  // Returns the layer of this type, or null.
  template <class Layer>
  static const Layer* Find(const cluster::Repository& repository) {
    const auto* const wrapped = dynamic_cast<const WrappedRepository*>(&repository);
    const auto* const layer = dynamic_cast<const Layer*>(wrapped);
    return wrapped == nullptr || layer != nullptr ? layer : Find<Layer>(*wrapped->inner_);
  }

  const std::string& name() const override { return inner_->name(); }
  PartitionId partition() const override { return inner_->partition(); }
  RepositoryId id() const override { return inner_->id(); }
  git::ObjectFormat format() const override { return inner_->format(); }
  txn::TransactionManager& transactions() override { return inner_->transactions(); }
  objects::ObjectStore& objects() override { return inner_->objects(); }
  Result<cluster::StorageDescription> DescribeStorage() override {
    return inner_->DescribeStorage();
  }
  Result<objects::RepackReport> Repack(cluster::RepackOptions options) override {
    return inner_->Repack(std::move(options));
  }
  Result<cluster::PruneReport> Prune(cluster::PruneOptions options) override {
    return inner_->Prune(std::move(options));
  }
  Status EraseRemoved(Lsn entry, cluster::Erasure erasure) override {
    return inner_->EraseRemoved(entry, erasure);
  }
  Status RepairLfsFile(const Sha256Digest& id, const std::stop_token& cancelled) override {
    return inner_->RepairLfsFile(id, cancelled);
  }
  Status SpreadLfsFile(const Sha256Digest& id) override { return inner_->SpreadLfsFile(id); }
  std::stop_token closing() const override { return inner_->closing(); }
  cluster::ReplicaHolds& holds() override { return inner_->holds(); }

 private:
  const RepositoryHandle inner_;
};

}  // namespace quorate::service
