#include "objects/internal/repack/repacker.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/bytes.h"
#include "base/fault_point.h"
#include "base/injected_bug.h"
#include "git/pack/zlib.h"
#include "objects/internal/common/pack_assembler.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/repack/repack_plan.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kManyPacks = 20;
constexpr std::size_t kLooseBatchObjects = 10'000;
constexpr std::size_t kLooseBatchBytes = 64 << 20;
constexpr std::uint64_t kLooseObjectBytesMax = 1 << 30;
constexpr std::string_view kScratch = "upkeep";

std::vector<PackFile> UnionOfPacks(std::vector<PackFile> packs, const std::vector<PackFile>& more) {
  for (const PackFile& pack : more) {
    if (!std::ranges::contains(packs, pack.name, &PackFile::name)) {
      packs.push_back(pack);
    }
  }
  return packs;
}

}  // namespace

Result<RepackNeed> Repacker::Need() {
  // So many new objects may have left the commit-graph far behind.
  constexpr std::uint64_t kUnreviewedObjectsMax = 2000;
  const std::vector<PackFile> packs = QUORATE_TRY(List());
  const std::vector<PackFile> to_repack = ChoosePacks(packs, packs, /*is_thrifty=*/true);
  if (to_repack.size() >= kManyPacks || AwaitsErasure() || HasLastNameOfSpared(packs) ||
      QUORATE_TRY(HasLooseObjects())) {
    return RepackNeed::kSoon;
  }
  if (IsRepackDue(to_repack, packs) || graph_.IsIncomplete() ||
      RenewsIndex(packs, /*is_thrifty=*/true)) {
    return RepackNeed::kWhenIdle;
  }
  if (to_repack.size() <= 1 && !RenewsIndex(packs, /*is_thrifty=*/false)) {
    return RepackNeed::kNone;
  }
  const MultiPackIndex index = ReadMultiPackIndex(context_.files, context_.packs());
  return TotalObjects(packs) >
                 std::max<std::uint64_t>(reviewed_objects_, index.objects) + kUnreviewedObjectsMax
             ? RepackNeed::kWhenIdle
             : RepackNeed::kLater;
}

bool Repacker::RenewsIndex(const std::vector<PackFile>& packs, bool is_thrifty) const {
  const MultiPackIndex index = ReadMultiPackIndex(context_.files, context_.packs());
  const std::uint64_t objects_min = context_.options.indexed_objects_min;
  return is_thrifty ? DoesIndexPay(packs, index, objects_min, context_.clones)
                    : IsIndexDue(packs, index, objects_min);
}

std::vector<PackFile> Repacker::ChoosePacks(const std::vector<PackFile>& all,
                                            std::vector<PackFile> removable,
                                            bool is_thrifty) const {
  if (const std::optional<PackFile> kept = FindWorthLinking(all);
      kept && context_.owner.has_absent_relative()) {
    std::erase_if(removable, [&kept](const PackFile& pack) { return pack.name == kept->name; });
  }
  return RenewsIndex(all, is_thrifty)
             ? ChooseRepack(std::move(removable))
             : ChooseRepackBeside(std::move(removable),
                                  ReadMultiPackIndex(context_.files, context_.packs()));
}

bool Repacker::AwaitsErasure() {
  const MutexLock lock(mutex_);
  return context_.dropped.any() && context_.dropped.newest() > swept_;
}

bool Repacker::HasLastNameOfSpared(const std::vector<PackFile>& packs) {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(packs, [this](const PackFile& pack) QUORATE_REQUIRES(mutex_) {
    return !pack.is_shared && spared_.contains(pack.name);
  });
}

Result<bool> Repacker::HasLooseObjects() {
  {
    const MutexLock lock(mutex_);
    if (only_damaged_loose_) {
      return false;
    }
  }
  return !QUORATE_TRY(context_.loose.List(1)).empty();
}

Result<std::vector<PackFile>> Repacker::ListWithRetired() {
  std::vector<PackFile> packs = QUORATE_TRY(ListPacks(context_.files, context_.packs()));
  const MutexLock lock(mutex_);
  for (PackFile& pack : packs) {
    pack.is_shared = pack.is_shared || lost_by_relatives_.contains(pack.name);
  }
  return packs;
}

// The packs in use. Those that only wait for the last reader to end have been replaced.
Result<std::vector<PackFile>> Repacker::List() {
  std::vector<PackFile> packs = QUORATE_TRY(ListWithRetired());
  context_.pack_table.EraseRetired(packs);
  return packs;
}

Result<RepackReport> Repacker::Run(const RepackRequest& request) {
  {
    const MutexLock lock(mutex_);
    lost_by_relatives_ = request.lost_by_relatives;
  }
  QUORATE_TRY(context_.Prepare());
  QUORATE_TRY(RemoveLeftovers());  // Of a process that was killed.
  Result<RepackReport> report = RunSteps(request);
  context_.bitmaps.CloseIfOutdated();
  if (!report) {
    static_cast<void>(RemoveLeftovers());  // The disk may be full. The next run tries again.
  }
  return report;
}

Result<RepackReport> Repacker::RunSteps(const RepackRequest& request) {
  RepackReport report;
  QUORATE_TRY(context_.pack_table.RemoveRetired());
  // The tips were read before: the packs on the disk have all that they reach.
  QUORATE_TRY(context_.flush.Run());
  report.loose_packed = QUORATE_TRY(PackLooseObjects(request));
  std::vector<PackFile> packs = QUORATE_TRY(List());
  context_.pack_table.EraseNamedByLog(packs, request.durable);
  const Lsn newest_drop = context_.dropped.newest();
  const std::vector<PackFile> with_dropped = QUORATE_TRY(FindDropped(packs, request));
  std::string repacked;
  if (auto replaced = QUORATE_TRY(ReplaceInFamily(with_dropped, request)); !replaced.empty()) {
    packs = std::move(replaced);  // The next run takes the others.
    report.packs_repacked = packs.size();
    report.objects = TotalObjects(packs);
  } else {
    repacked = QUORATE_TRY(RepackChosen(with_dropped, request, packs, report));
  }
  QUORATE_TRY(IndexAndRetire(packs, !with_dropped.empty(), request));
  QUORATE_TRY(ForgetDropped(newest_drop, request));
  QUORATE_TRY(request.everything ? RenewDeltas(repacked, request) : Ok());
  QUORATE_TRY(graph_.CompleteFilters(request));
  reviewed_objects_ = TotalObjects(QUORATE_TRY(List()));
  return report;
}

// A stop cancels the work on the indexes. The `replaced` packs go all the same if no index needs them, or the store would
// keep its objects twice, and pass both on to its copies.
Status Repacker::IndexAndRetire(const std::vector<PackFile>& replaced, bool has_erased,
                                const RepackRequest& request) {
  const MultiPackIndex before = ReadMultiPackIndex(context_.files, context_.packs());
  const Status indexed = WriteIndexes(replaced, request);
  Status updated = indexed ? graph_.Update(request, has_erased) : indexed;
  const bool is_named = !indexed && std::ranges::any_of(replaced, [&before](const PackFile& pack) {
    return std::ranges::count(before.packs, pack.name) > 0;
  });
  if (updated || (updated.error().code() == Code::kCancelled && !has_erased && !is_named)) {
    QUORATE_TRY(context_.pack_table.Retire(replaced));
    QUORATE_TRY(context_.pack_table.RemoveRetired());
  }
  return updated;
}

// Returns those of `packs` whose objects are all in the largest one. An interrupted run has left them, and removing them
// needs no space.
Result<std::vector<PackFile>> Repacker::FindRedundant(const std::vector<PackFile>& packs) {
  // A start may remove a pack from small pushes, so such a pack cannot replace others.
  const PackFile& largest = *std::ranges::max_element(packs, {}, [](const PackFile& pack) {
    return std::pair(NewestEntryOf(pack.name) ? 0 : pack.objects, pack.bytes);
  });
  std::vector<PackFile> redundant;
  if (NewestEntryOf(largest.name)) {
    return redundant;
  }
  const std::string kept = QUORATE_TRY(VerifyIndexOf(largest));
  for (const PackFile& pack : packs) {
    if (pack.name != largest.name &&
        CheckKeepsAll(context_.files, context_.format, kept, {QUORATE_TRY(VerifyIndexOf(pack))})) {
      redundant.push_back(pack);
    }
  }
  if (!redundant.empty()) {
    const std::string path = context_.packs() + "/" + largest.name + ".pack";
    QUORATE_TRY(context_.damage.Reported(VerifyChecksum(context_.files, context_.format, path)));
    QUORATE_TRY(SyncStoreFolders(context_.files, context_.packs()));
    // The interrupted run may not have saved the inventory, which must name the pack that stays.
    context_.inventory.AdoptPack(largest.name);
  }
  return redundant;
}

// Retires the `redundant` packs, and erases them from `packs`. Returns `request` with the space that this has freed.
Result<RepackRequest> Repacker::RemoveRedundant(const std::vector<PackFile>& redundant,
                                                RepackRequest request,
                                                std::vector<PackFile>& packs) {
  QUORATE_TRY(IndexAndRetire(redundant, /*has_erased=*/false, request));
  for (const PackFile& gone : redundant) {
    std::erase_if(packs, [&gone](const PackFile& pack) { return pack.name == gone.name; });
    // A relative or a running reader keeps the bytes on the disk.
    if (!gone.is_shared && !context_.files.Exists(context_.packs() + "/" + gone.name + ".pack")) {
      request.bytes_max += gone.bytes;
    }
  }
  request.bytes_max_in_need = std::max(request.bytes_max_in_need, request.bytes_max);
  return request;
}

// Merges some of the removable `packs`, and leaves there those that it has replaced. Returns the name of the repacked pack.
Result<std::string> Repacker::RepackChosen(const std::vector<PackFile>& with_dropped,
                                           const RepackRequest& request,
                                           std::vector<PackFile>& packs, RepackReport& report) {
  const bool without_dropped = !with_dropped.empty();
  if (!request.everything) {
    const std::vector<PackFile> all = QUORATE_TRY(List());
    packs = without_dropped ? with_dropped : ChoosePacks(all, packs, request.is_thrifty);
    // The erasure waits for the log. A repack that failed for space would put off the next run.
    if (!without_dropped && CountBytes(packs) > request.bytes_max && AwaitsErasure()) {
      packs.clear();
    }
  } else if (!request.unshares) {
    packs = UnionOfPacks(WithoutShared(std::move(packs)), with_dropped);
  }
  std::string repacked = packs.empty() ? "" : packs.front().name;
  if (!packs.empty() && (packs.size() > 1 || without_dropped || NewestEntryOf(packs.front().name) ||
                         (request.everything && request.unshares && packs.front().is_shared))) {
    if (CountBytes(packs) > request.bytes_max && without_dropped) {
      packs = QUORATE_TRY(ChooseErasable(with_dropped, request));
    } else if (CountBytes(packs) > request.bytes_max) {
      if (const auto redundant = QUORATE_TRY(FindRedundant(packs)); !redundant.empty()) {
        report.packs_repacked += redundant.size();
        const RepackRequest rest = QUORATE_TRY(RemoveRedundant(redundant, request, packs));
        return RepackChosen(with_dropped, rest, packs, report);
      }
      return Error(Code::kResourceExhausted,
                   "the repack needs " + std::to_string(CountBytes(packs) >> 20) +
                       " MiB, and the disk has " + std::to_string(request.bytes_max >> 20) +
                       " to spare");
    }
    report.packs_repacked += packs.size();
    report.objects = TotalObjects(packs);
    request.on_step("joining " + std::to_string(packs.size()) + " packs with " +
                    std::to_string(report.objects) + " objects");
    repacked = QUORATE_TRY(RepackPacks(
        packs, request, without_dropped ? RepackFor::kDropping : RepackFor::kFewerPacks));
    std::erase_if(packs, [&repacked](const PackFile& pack) { return pack.name == repacked; });
  } else {
    packs.clear();
  }
  return repacked;
}

// Of a run that was killed. Nothing else writes into these directories under such names.
Status Repacker::RemoveLeftovers() {
  if (QUORATE_INJECTED(context_.options.testing, keep_leftovers)) {
    return Ok();
  }
  const std::string graphs = context_.objects() + "/info/commit-graphs";
  for (const std::string& directory : {context_.packs(), graphs, context_.incoming()}) {
    Result<std::vector<std::string>> names = context_.files.List(directory);
    if (!names && names.error().code() == Code::kNotFound) {
      continue;
    }
    for (const std::string& name : QUORATE_TRY(names)) {
      if (name.starts_with("tmp_") || name.starts_with(".tmp-") || name.starts_with(kScratch) ||
          name.ends_with(".lock")) {
        QUORATE_TRY(context_.files.RemoveAll(directory + "/" + name));
      } else if (name.ends_with(kArriving)) {
        const std::string path = directory + "/" + name.substr(0, name.size() - kArriving.size());
        if (!context_.files.Exists(path + ".idx")) {
          QUORATE_TRY(context_.files.RemoveAll(path + ".pack"));
        }
        QUORATE_TRY(context_.files.RemoveAll(directory + "/" + name));
      } else if (name.ends_with(kReplaced)) {
        QUORATE_TRY(context_.pack_table.FinishRemoval(
            directory, name.substr(0, name.size() - kReplaced.size())));
      }
    }
  }
  return Ok();
}

// No push writes loose objects, but a store may still have some (docs/formats/objects.md).
Result<std::uint64_t> Repacker::PackLooseObjects(const RepackRequest& request) {
  std::uint64_t packed = 0;
  while (true) {
    const std::vector<git::ObjectId> ids = QUORATE_TRY(context_.loose.List(kLooseBatchObjects));
    if (ids.empty()) {
      return packed;
    }
    if (request.cancelled.stop_requested()) {
      return Error(Code::kCancelled, "the repack was cancelled");
    }
    request.on_step("moving loose objects into a pack: " + std::to_string(packed) + " done");
    const std::uint64_t moved = QUORATE_TRY(PackOneBatch(ids));
    if (moved == 0) {
      const MutexLock lock(mutex_);
      only_damaged_loose_ = true;
      return packed;
    }
    packed += moved;
  }
}

// Returns how many files are gone. A damaged one stays, unless a pack has its object.
Result<std::uint64_t> Repacker::PackOneBatch(const std::vector<git::ObjectId>& ids) {
  PackAssembler assembler(context_.format);
  std::vector<std::string> done;
  for (const git::ObjectId& id : ids) {
    const Result<std::optional<git::Object>> object =
        context_.reader.Find(id, kLooseObjectBytesMax);
    if (!object || !object->has_value()) {
      continue;
    }
    assembler.AddWhole(id, (*object)->type, (*object)->content.size(),
                       git::Deflate((*object)->content));
    done.push_back(context_.loose.Path(id));
    if (assembler.bytes() >= kLooseBatchBytes) {
      break;
    }
  }
  if (assembler.objects() > 0) {
    const PackAssembler::Files files = assembler.Finish();
    const std::string scratch = ScratchPath("-loose");
    QUORATE_TRY(context_.files.WriteFile(scratch + ".pack", files.pack));
    QUORATE_TRY(context_.files.WriteFile(scratch + ".idx", files.index));
    QUORATE_TRY(Publish(scratch, "pack-" + HexEncode(files.checksum)));
  }
  for (const std::string& path : done) {
    QUORATE_TRY(context_.files.RemoveAll(path));
  }
  return done.size();
}

std::string Repacker::ScratchPath(std::string_view suffix) const {
  return context_.incoming() + "/" + std::string(kScratch) + std::string(suffix);
}

// Git finds a pack by its index, so the pack must be there first.
Status Repacker::Publish(const std::string& scratch, const std::string& name) {
  const std::string path = context_.packs() + "/" + name;
  context_.pack_table.Revive(name);
  if (QUORATE_INJECTED(context_.options.testing, publish_index_first)) {
    QUORATE_TRY(context_.files.Rename(scratch + ".idx", path + ".idx"));
    QUORATE_TRY(context_.files.Sync(context_.packs()));
    return context_.files.Rename(scratch + ".pack", path + ".pack");
  }
  if (!QUORATE_INJECTED(context_.options.testing, skip_pack_sync)) {
    QUORATE_TRY(context_.files.Sync(scratch + ".pack"));
    QUORATE_TRY(context_.files.Sync(scratch + ".idx"));
  }
  const std::string arriving = path + std::string(kArriving);
  QUORATE_TRY(context_.files.WriteFile(arriving, ""));
  QUORATE_TRY(context_.files.Rename(scratch + ".pack", path + ".pack"));
  QUORATE_FAULT("git.upkeep_between_files");
  QUORATE_TRY(context_.files.Rename(scratch + ".idx", path + ".idx"));
  context_.packed.OnChanged(name);
  QUORATE_TRY(context_.files.RemoveAll(arriving));
  QUORATE_TRY(SyncStoreFolders(context_.files, context_.packs()));
  return context_.inventory.AddPack(name, Lsn{});
}

Result<StoreFigures> Repacker::Measure() {
  StoreFigures figures;
  const std::vector<PackFile> packs = QUORATE_TRY(List());
  figures.packs = packs.size();
  figures.objects = TotalObjects(packs);
  const std::size_t to_repack = ChoosePacks(packs, packs, /*is_thrifty=*/false).size();
  figures.repackable = to_repack > 1 ? to_repack : 0;
  figures.indexed = ReadMultiPackIndex(context_.files, context_.packs()).objects;
  figures.loose_objects =
      QUORATE_TRY(context_.loose.List(std::numeric_limits<std::size_t>::max())).size();
  for (const std::string& directory : {context_.packs(), context_.staged()}) {
    Result<std::vector<std::string>> names = context_.files.List(directory);
    if (!names && names.error().code() == Code::kNotFound) {
      continue;
    }
    for (const std::string& name : QUORATE_TRY(names)) {
      const Result<std::uint64_t> bytes = context_.files.FileSize(directory + "/" + name);
      figures.files += bytes ? 1 : 0;  // Others may be removed meanwhile.
      figures.bytes += bytes ? *bytes : 0;
    }
  }
  figures.files += figures.loose_objects;
  return figures;
}

}  // namespace quorate::objects::internal
