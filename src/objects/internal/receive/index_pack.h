// IndexPack streams a pack through `git index-pack` into a quarantine directory below incoming/. It also holds the
// quarantine of a pack that was indexed in process.
//
// Used by one thread at a time; calls block. Destroying the object kills the process and removes
// the directory.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/child.h"
#include "git/pack/pack_indexing.h"
#include "objects/internal/read/object_reader.h"
#include "objects/internal/receive/warning_lines.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {

class IndexPack {
 public:
  enum class Checks {
    // kStrict checks the pack of a push. Its objects must be well-formed and readable by the server, and every object
    // that they refer to must exist.
    kStrict,
    // kAnySize checks like kStrict, but does not limit the size of the pack or of its objects. It is for a pack from
    // the archive. The server does not check that it can read the objects itself.
    kAnySize,
    // kNone is for a pack that passed the checks when it was received. The process does not see the store, because
    // after a power cut the store may have torn copies of the same objects. So the pack must be complete. A thin one
    // fails with kInvalidArgument.
    kNone,
  };
  // Start() starts the process. `objects` is the count in the header of the pack. `on_progress` gets Git's progress
  // lines during Write() and Finish(), and may be null. A stop request on `cancelled` kills the process. `levels` are
  // the fsck levels of kStrict.
  using OnProgress = std::function<void(std::string_view line)>;
  static Result<std::unique_ptr<IndexPack>> Start(
      StoreContext& context, Checks checks, std::uint32_t objects, OnProgress on_progress,
      std::stop_token cancelled, const git::FsckLevels& levels = git::FsckLevels());
  // Of() writes a pack, and starts no process. `heads` has the type and size of each object. The result needs no Finish().
  using Heads = std::vector<std::pair<git::ObjectId, ObjectHead>>;
  static Result<std::unique_ptr<IndexPack>> Of(StoreContext& context,
                                               const git::CompletedPack& completed, Heads heads);
  ~IndexPack();
  IndexPack(const IndexPack&) = delete;
  IndexPack& operator=(const IndexPack&) = delete;

  // These functions fail like PackReceiver::Write() and Finish(). After an error the object can only be destroyed.
  Status Write(std::string_view bytes);
  Status Finish();

  // After Finish(), these functions return the complete pack, its index, and a reader that sees only this pack.
  std::string pack_path() const { return base_ + ".pack"; }
  std::string index_path() const { return base_ + ".idx"; }
  ObjectReader& reader() { return *reader_; }
  Status ForEachObject(const PackReceiver::OnObject& visit) const;
  // Visits the LFS pointers in the pack. REQUIRES: Of() has made the pack, or it has passed Checks::kStrict.
  Status ForEachLfsPointer(const OnLfsPointerBlob& visit) const;
  // Returns the directories in which Git finds this pack, without those of the store.
  GitPlace Place() const;
  // Returns whether Finish() failed only because the pack has an object twice. The complete pack is then at
  // pack_path(), without an index.
  bool holds_repeats() const { return holds_repeats_; }
  // Fails with kInvalidArgument if Git has completed the pack with a dropped object, which Git still finds. The pack
  // must have its index.
  Status CheckAddedBases() const;
  // Returns Git's warnings. Call it after Finish(), even if that failed.
  const WarningLines& warnings() const { return warnings_; }

 private:
  IndexPack(StoreContext& context, std::string directory, OnProgress on_progress);

  static Result<std::unique_ptr<IndexPack>> Create(StoreContext& context, OnProgress on_progress);
  void OpenReader();
  void EndChild();
  std::string objects() const { return directory_ + "/objects"; }
  Status CheckEnd(std::string_view beyond) const;
  Status CheckEntries();
  Result<std::vector<git::ObjectId>> FindPossiblePointers() const;
  void TakeIn(std::string_view said);
  Status KeepRepeats();
  Error Failure(int status) const;

  StoreContext& context_;
  const std::string directory_;
  const OnProgress on_progress_;
  // The hold keeps the store's files while the child reads them.
  std::shared_ptr<const void> hold_;
  std::unique_ptr<env::Child> child_;
  std::stop_token cancelled_;
  std::optional<std::stop_callback<std::function<void()>>> kill_;  // Kills child_.
  std::unique_ptr<PackedObjects> packed_;
  std::unique_ptr<ObjectReader> reader_;
  std::uint64_t allocation_max_ = 0;  // GIT_ALLOC_LIMIT of the process; 0: it has no limit.
  std::string head_;                  // The header of the pack as it was written.
  std::uint64_t written_ = 0;         // Bytes passed to Write().
  std::string base_;                  // Path of the finished pack without its suffix.
  std::string line_;                  // An incomplete line of stderr.
  std::string errors_;                // Lines that are neither progress nor warnings; bounded.
  std::optional<Heads> heads_;        // Set by Of().
  // The sorted offsets of the entries that may be LFS pointers. CheckEntries() sets them.
  std::vector<std::uint64_t> possible_pointers_;
  WarningLines warnings_;
  bool holds_repeats_ = false;
};

}  // namespace quorate::objects::internal
