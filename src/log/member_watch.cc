#include "log/member_watch.h"

#include <utility>
#include <vector>

#include "log/internal/records.h"

namespace quorate::log {
namespace {

// The identity of a replica is only written or deleted together with its configuration.
std::vector<StorageId> ListChangedMembers(const kv::WriteBatch& batch) {
  std::vector<StorageId> storage_ids;
  for (const kv::WriteBatch::Change& change : batch.changes()) {
    if (change.family != kv::Family::kRaft) {
      continue;
    }
    const Result<internal::ParsedRecordKey> key = internal::ParseRecordKey(change.key);
    if (key && key->kind == static_cast<char>(internal::RecordKind::kConfState)) {
      storage_ids.push_back(key->storage_id);
    }
  }
  return storage_ids;
}

class MemberWatch final : public kv::Store {
 public:
  MemberWatch(std::unique_ptr<kv::Store> store, std::function<void(StorageId)> changed)
      : store_(std::move(store)), changed_(std::move(changed)) {}

  Status Write(kv::WriteBatch batch, kv::WriteOptions options) override {
    const std::vector<StorageId> storage_ids = ListChangedMembers(batch);
    Status written = store_->Write(std::move(batch), options);
    for (const StorageId storage_id : storage_ids) {
      changed_(storage_id);
    }
    return written;
  }

  Result<std::optional<std::string>> Get(kv::Family family, std::string_view key) const override {
    return store_->Get(family, key);
  }
  std::unique_ptr<kv::Iterator> NewIterator(kv::Family family, std::string_view lower,
                                            std::string_view upper) const override {
    return store_->NewIterator(family, lower, upper);
  }
  std::shared_ptr<const kv::Snapshot> TakeSnapshot() const override {
    return store_->TakeSnapshot();
  }
  Status EraseDeleted(kv::Family family, const std::function<Status()>& wait) override {
    return store_->EraseDeleted(family, wait);
  }

 private:
  const std::unique_ptr<kv::Store> store_;
  const std::function<void(StorageId)> changed_;
};

}  // namespace

std::unique_ptr<kv::Store> WatchMembers(std::unique_ptr<kv::Store> store,
                                        std::function<void(StorageId)> changed) {
  return std::make_unique<MemberWatch>(std::move(store), std::move(changed));
}

}  // namespace quorate::log
