// Repacker merges packs, so that a store has few of them after any number of pushes. It also maintains Git's indexes
// over the packs: the multi-pack index, the reachability bitmap and the commit-graph.
//
// A repack changes where objects are, never which objects exist. It erases the bytes only of objects that a log entry
// has dropped (repacker_dropped.cc). It removes old files only after checking that a synced pack has each of their
// objects. A crash at any point leaves an object in two places at worst.
//
// Run() is for one thread at a time and blocks, for minutes with a large store.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/internal/files/pack_files.h"
#include "objects/internal/repack/graph_writer.h"
#include "objects/repack.h"

namespace quorate::objects::internal {

struct StoreContext;

class Repacker {
 public:
  explicit Repacker(StoreContext& context) : context_(context) {}

  Result<RepackNeed> Need();
  Result<RepackReport> Run(const RepackRequest& request);

  // Removes the temporary files of a run that was killed.
  Status RemoveLeftovers();

  Result<StoreFigures> Measure();
  Result<std::uint64_t> MeasureLiveBytes();
  // Returns whether a shared pack, or an unshared one if `shared` is false, has any of `names`,
  // which are raw ids, sorted and concatenated. A shared pack has another hard link.
  Result<bool> HasAnyOf(const std::string& names, bool shared);

 private:
  Result<RepackReport> RunSteps(const RepackRequest& request);
  Result<std::string> RepackChosen(const std::vector<PackFile>& with_dropped,
                                   const RepackRequest& request, std::vector<PackFile>& packs,
                                   RepackReport& report);
  Result<std::vector<PackFile>> FindRedundant(const std::vector<PackFile>& packs);
  Result<RepackRequest> RemoveRedundant(const std::vector<PackFile>& redundant,
                                        RepackRequest request, std::vector<PackFile>& packs);
  Status IndexAndRetire(const std::vector<PackFile>& replaced, bool has_erased,
                        const RepackRequest& request);
  bool RenewsIndex(const std::vector<PackFile>& packs, bool is_thrifty) const;
  std::vector<PackFile> ChoosePacks(const std::vector<PackFile>& all,
                                    std::vector<PackFile> removable, bool is_thrifty) const;
  bool AwaitsErasure();
  bool HasLastNameOfSpared(const std::vector<PackFile>& packs);
  Result<bool> HasLooseObjects();
  std::string ScratchPath(std::string_view suffix) const;
  Result<std::uint64_t> PackLooseObjects(const RepackRequest& request);
  Result<std::uint64_t> PackOneBatch(const std::vector<git::ObjectId>& ids);
  enum class RepackFor : std::uint8_t { kFewerPacks, kDropping, kNewDeltas };
  Result<std::string> RepackPacks(const std::vector<PackFile>& packs, const RepackRequest& request,
                                  RepackFor purpose);
  Result<std::string> VerifyIndexOf(const PackFile& pack);
  Result<std::string> PublishRepacked(const std::string& checksum,
                                      const std::vector<std::string>& old,
                                      const std::string& omitted);
  Result<std::vector<PackFile>> ReplaceInFamily(const std::vector<PackFile>& with_dropped,
                                                const RepackRequest& request);
  Result<std::string> LinkFromRelatives(const std::string& index, const std::string& erased,
                                        const RepackRequest& request);
  Result<std::string> RepackWithout(const std::vector<PackFile>& packs, const std::string& omitted,
                                    const RepackRequest& request);
  Result<std::optional<std::string>> RepackWithSearch(const std::vector<PackFile>& packs,
                                                      const RepackRequest& request,
                                                      RepackFor purpose);
  Status RenewDeltas(const std::string& name, const RepackRequest& request);
  Result<std::string> WritePack(const std::string& objects, const std::vector<std::string>& options,
                                const std::string& input, const RepackRequest& request);
  Result<std::string> LayOut(const std::string& checksum, const RepackRequest& request);
  Result<std::vector<PackFile>> FindDropped(const std::vector<PackFile>& packs,
                                            const RepackRequest& request);
  Result<std::vector<PackFile>> ChooseErasable(const std::vector<PackFile>& with_dropped,
                                               const RepackRequest& request);
  Result<std::vector<git::ObjectId>> FindAlsoShared(const std::vector<PackFile>& packs);
  std::string NamesToUnshare(const RepackRequest& request) const;
  Result<bool> HasAnyOf(const PackFile& pack, const std::string& names);
  Result<std::uint64_t> EstimateBytesWithout(const PackFile& pack, const std::string& omitted);
  std::string NamesOfDroppedAnd(std::vector<git::ObjectId> others) const;
  Result<std::string> NamesWithout(const std::vector<PackFile>& packs, std::string omitted);
  bool IsDropDurable(const RepackRequest& request) const;
  Status ForgetDropped(Lsn newest, const RepackRequest& request);
  Status Publish(const std::string& scratch, const std::string& name);
  Status WriteIndexes(const std::vector<PackFile>& replaced, const RepackRequest& request);
  Status RenewIndexes(const std::vector<PackFile>& packs, const RepackRequest& request);
  Result<bool> WriteMultiPackIndex(const std::vector<PackFile>& packs,
                                   const RepackRequest& request);
  Result<std::vector<PackFile>> ListWithRetired();
  Result<std::vector<PackFile>> List();

  StoreContext& context_;
  GraphWriter graph_{context_};
  // The number of objects in all packs after the last run.
  std::atomic<std::uint64_t> reviewed_objects_ = 0;
  mutable Mutex mutex_;  // Guards what follows.
  // True if all remaining loose objects are unreadable.
  bool only_damaged_loose_ QUORATE_GUARDED_BY(mutex_) = false;
  // A run has searched the packs for the objects that the log entries up to this one have dropped.
  Lsn swept_ QUORATE_GUARDED_BY(mutex_);
  // The packs in which that run left dropped objects, because they were shared.
  std::set<std::string> spared_ QUORATE_GUARDED_BY(mutex_);
  // RepackRequest::lost_by_relatives of the last run.
  std::set<std::string> lost_by_relatives_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects::internal
