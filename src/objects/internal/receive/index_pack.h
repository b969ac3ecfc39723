// IndexPack writes a pack into a quarantine while it arrives, and checks and indexes it in process,
// as `git index-pack --strict --fix-thin` would. See docs/formats/objects.md.
//
// Used by one thread at a time; calls block. Finish() may start further threads, and a `git` process
// for special files. Destroying the object early removes the quarantine.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "git/pack/delta_resolver.h"
#include "git/pack/pack_scan.h"
#include "objects/indexing_budget.h"
#include "objects/internal/receive/pack_check.h"
#include "objects/internal/receive/quarantine.h"
#include "objects/internal/receive/scratch_files.h"
#include "objects/internal/receive/stored_versions.h"
#include "objects/internal/receive/warning_lines.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {

class ThinBases;

class IndexPack {
 public:
  enum class Checks : std::uint8_t {
    // kStrict checks the pack of a push. Its objects must be well-formed and readable by the server, and every object
    // that they refer to must exist.
    kStrict,
    // kAnySize checks like kStrict, but does not limit the number or size of the objects. It is for a pack from the
    // archive, and accepts entries that only Git can read.
    kAnySize,
    // kNone is for a pack that passed the checks when it was received. The indexer does not read the store, because
    // after a power cut the store may have torn copies of the same objects. So the pack must be complete. A thin one
    // fails with kInvalidArgument.
    kNone,
  };
  struct Request {
    Checks checks = Checks::kStrict;
    std::uint32_t objects = 0;  // The count in the header of the pack.
    git::FsckLevels levels = git::FsckLevels();
    std::function<void(std::string_view line)> on_progress{};  // See PackReceiver::OnProgress().
    std::stop_token cancelled{};
  };
  static Result<std::unique_ptr<IndexPack>> Start(StoreContext& context, Request request);
  // Indexes a pack that is in memory.
  static Result<std::unique_ptr<Quarantine>> Run(StoreContext& context, Request request,
                                                 std::string_view pack);

  // These functions fail like PackReceiver::Write() and Finish(). After an error, and after Finish(), only warnings()
  // may be called.
  Status Write(std::string_view bytes);
  Result<std::unique_ptr<Quarantine>> Finish();

  const WarningLines& warnings() const { return warnings_; }

 private:
  IndexPack(StoreContext& context, Request request, std::unique_ptr<Quarantine> quarantine);

  Status Scan(std::string_view bytes);
  Status Complete();
  Status Visit(const git::PackObject& object);
  Status Resolve(git::ScannedPack& pack, ThinBases& bases);
  Status WriteIndex(git::ScannedPack& pack);
  void OpenQuarantine(git::ScannedPack pack);
  void ReportProgress(std::string_view what, std::uint64_t done, std::uint64_t total);

  StoreContext& context_;
  const Request request_;
  const git::PackLimits limits_;
  IndexingBudget::Share objects_;
  std::unique_ptr<Quarantine> quarantine_;
  std::unique_ptr<env::WritableFile> file_;
  ScratchFiles scratch_;
  git::ContentMemory memory_;  // Resolve() raises its limit if the pack gets threads.
  const StoredVersions stored_;
  git::PackScan scan_;
  WarningLines warnings_;
  std::optional<PackCheck> check_;  // Checks::kNone has none.
  std::uint64_t percent_ = 0;       // The percentage that was last reported.
  // The store may also have these blobs, which the scan has streamed. They are compared afterwards.
  std::vector<git::PackObject> streamed_again_;

  Mutex mutex_;
  Quarantine::Contents contents_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects::internal
