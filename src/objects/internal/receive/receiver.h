// Receiver receives and checks the pack of one push. A small pack stays in memory. IndexPack writes any other
// pack to a quarantine directory.
//
// Used by one thread at a time; calls block. After a crash ObjectStore::Open() empties the quarantines.
#pragma once

#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "objects/internal/receive/index_pack.h"
#include "objects/internal/receive/small_check.h"
#include "objects/internal/receive/warning_lines.h"
#include "objects/internal/store/store_context.h"
#include "objects/object_store.h"

namespace quorate::objects::internal {

// `context` outlives the receiver.
class Receiver final : public PackReceiver {
 public:
  Receiver(StoreContext& context, const git::FsckLevels& levels, std::stop_token cancelled)
      : context_(context), levels_(levels), cancelled_(std::move(cancelled)) {}

  // Lifts the size limits of a push, for NewReceiverOfAccepted(). Call it before the first Write().
  void LiftLimits() { checks_ = IndexPack::Checks::kAnySize; }

  void BuildOn(FindPending find) override { pending_ = std::move(find); }
  Status Write(std::string_view bytes) override;
  Result<std::unique_ptr<QuarantinedPack>> Finish() override;
  Result<Target> Resolve(const git::ObjectId& id) override;
  Result<bool> IsAncestor(const git::ObjectId& ancestor, const git::ObjectId& descendant) override;
  Result<std::optional<git::Object>> Find(const git::ObjectId& id) override {
    return Source().find(id);
  }
  Result<std::optional<ObjectHead>> FindHead(const git::ObjectId& id) override {
    return Source().find_head(id);
  }
  Result<std::optional<std::uint64_t>> SizeIfNew(const git::ObjectId& id) override;
  Status ForEachObject(const OnObject& visit) override;
  Status ForEachLfsPointer(const OnLfsPointerBlob& visit) override;
  Status CheckAgain() override;
  Result<std::string> DirectoryForGit(const PackRecord& record) override;
  void OnProgress(std::function<void(std::string_view)> sink) override;
  std::string warnings() const override { return warnings_.Text(); }

 private:
  Status TakeIn(std::string_view bytes);
  bool has_limits() const { return checks_ == IndexPack::Checks::kStrict; }
  Status CheckHeader();
  bool IsSmall() const;
  Status MayUseDisk() const;
  IndexPack::Request NewRequest() const;
  Status Spill();
  Result<std::unique_ptr<QuarantinedPack>> FinishSmall();
  Result<std::unique_ptr<QuarantinedPack>> FinishIndexed();
  void Fail(const Error& error);
  ObjectSource Source() const;
  Result<GitPlace> Place();
  const git::UnpackedObject* FindSmall(const git::ObjectId& id) const;
  const git::Object* Pending(const git::ObjectId& id) const {
    return pending_ ? pending_(id) : nullptr;
  }

  StoreContext& context_;
  const git::FsckLevels levels_;
  const std::stop_token cancelled_;
  IndexPack::Checks checks_ = IndexPack::Checks::kStrict;
  FindPending pending_;  // The function is empty unless BuildOn() was called.
  std::uint64_t received_ = 0;
  std::optional<Error> failed_;  // The first error; later calls return it again.
  bool header_checked_ = false;
  std::uint32_t objects_ = 0;            // The object count in the header of the pack.
  std::string buffer_;                   // The pack, until it is in a quarantine.
  std::unique_ptr<IndexPack> indexing_;  // Set from Spill() until Finish().
  // Finish() sets one of these two.
  std::shared_ptr<Quarantine> quarantine_;
  std::shared_ptr<const SmallPackObjects> small_;
  // DirectoryForGit() writes this copy of a pack that is in memory.
  std::unique_ptr<Quarantine> copy_;
  std::function<void(std::string_view)> on_progress_;
  WarningLines warnings_;
  PeeledTags peeled_;
};

}  // namespace quorate::objects::internal
