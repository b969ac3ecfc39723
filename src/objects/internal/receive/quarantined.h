// There are two kinds of quarantined packs: SmallPack holds objects in memory, and IndexedPack holds a pack in a
// directory.
#pragma once

#include <memory>
#include <utility>

#include "objects/internal/receive/quarantine.h"
#include "objects/internal/receive/small_check.h"
#include "objects/internal/store/store_context.h"
#include "objects/pack_installer.h"

namespace quorate::objects::internal {

// SmallPack writes nothing to the disk before it is installed.
class SmallPack final : public QuarantinedPack {
 public:
  SmallPack(PackRecord record, std::shared_ptr<const SmallPackObjects> small)
      : record_(std::move(record)), small_(std::move(small)) {}

  const PackRecord& record() const override { return record_; }
  Status Persist() override { return Ok(); }
  Status Discard() override { return Ok(); }

  std::shared_ptr<const std::vector<git::UnpackedObject>> objects() const {
    return {small_, &small_->objects};
  }

 private:
  const PackRecord record_;
  const std::shared_ptr<const SmallPackObjects> small_;
};

// IndexedPack is a middle or large pack in incoming/. Persist() moves a large one to staged/ and syncs it, so that it
// survives a crash. A middle one stays in incoming/, because its log entry contains it.
class IndexedPack final : public QuarantinedPack {
 public:
  IndexedPack(StoreContext& context, PackRecord record, std::shared_ptr<Quarantine> quarantine)
      : context_(context), record_(std::move(record)), quarantine_(std::move(quarantine)) {}
  ~IndexedPack() override;
  IndexedPack(const IndexedPack&) = delete;
  IndexedPack& operator=(const IndexedPack&) = delete;

  const PackRecord& record() const override { return record_; }
  Status Persist() override;
  Status Discard() override;
  Status LinkBack() const;
  void OnInstalled();
  std::unique_ptr<IndexedPack> NewOwner() const;

  const Quarantine& quarantine() const { return *quarantine_; }
  bool persisted() const { return persisted_; }

 private:
  Status MoveToStaged();

  StoreContext& context_;
  const PackRecord record_;
  const std::shared_ptr<Quarantine> quarantine_;
  bool persisted_ = false;
};

// Reads a finished pack and returns its record. The record contains the pack itself if it is small
// enough for a log entry.
Result<PackRecord> RecordOf(StoreContext& context, const std::string& pack_path);

}  // namespace quorate::objects::internal
