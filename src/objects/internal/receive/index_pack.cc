#include "objects/internal/receive/index_pack.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "env/posix/mapped_file.h"
#include "git/object/lfs_pointer.h"
#include "git/pack/pack_indexing.h"
#include "objects/internal/receive/buffered_sink.h"
#include "objects/internal/receive/repeated_objects.h"
#include "objects/internal/receive/special_files.h"
#include "objects/internal/receive/thin_bases.h"
#include "objects/object_cache.h"

namespace quorate::objects::internal {
namespace {

// No larger object can be the base of a delta, whose offsets have 32 bits.
constexpr std::uint64_t kHeldBytesMax = 4ULL << 30;
// A thread uses half of its memory for bases. The other half holds four contents: a delta, its
// result, and two on the way to an object of the store.
constexpr std::uint64_t kObjectsPerShare = 8;
// The tables for so many objects fit into the memory that admission reserves for a push.
constexpr std::uint64_t kUnchargedObjects = 4096;
// Less work than this does not pay for a second thread.
constexpr std::uint32_t kSharedDeltasMin = 500;
constexpr std::uint64_t kSharedPackBytesMin = 4 << 20;

git::PackLimits LimitsOf(const StoreContext& context, IndexPack::Checks checks) {
  git::PackLimits limits{
      .buffered_bytes_max = context.cache->indexing.bytes_per_push / kObjectsPerShare,
      .padding = git::Padding::kAccepted};
  if (checks == IndexPack::Checks::kStrict) {
    limits.object_bytes_max = context.options.object_bytes_max;
    limits.held_bytes_max = std::min(context.options.allocation_bytes_max, kHeldBytesMax);
    limits.padding = git::Padding::kRefused;
  }
  return limits;
}

// Replaces the error of a damaged store, whose text may show the client a path of the server.
Status WithoutDetailsOfDamage(Status status) {
  if (!status && status.error().code() == Code::kCorruption) {
    return Error(Code::kCorruption,
                 "an object that this node has stored is damaged; `quorate repo fsck` names it");
  }
  return status;
}

std::vector<git::PackIndexRow> SortedRows(const git::ScannedPack& pack) {
  std::vector<git::PackIndexRow> rows;
  rows.reserve(pack.entries.size());
  for (const git::ScannedEntry& entry : pack.entries) {
    rows.emplace_back(entry.id, git::PackIndexEntry{.offset = entry.offset, .crc = entry.crc});
  }
  std::ranges::sort(rows, {}, &git::PackIndexRow::first);
  return rows;
}

}  // namespace

IndexPack::IndexPack(StoreContext& context, Request request, std::unique_ptr<Quarantine> quarantine)
    : context_(context),
      request_(std::move(request)),
      limits_(LimitsOf(context, request_.checks)),
      objects_(context.cache->indexing.objects),
      quarantine_(std::move(quarantine)),
      // A committed entry must be applied, and a restore must succeed, even within the reserve.
      scratch_(context.files, quarantine_->directory(),
               request_.checks == Checks::kStrict ? context.options.free_bytes_min : 0),
      memory_{.bytes_max = limits_.buffered_bytes_max,
              .spill = std::bind_front(&ScratchFiles::Spill, &scratch_)},
      stored_(context, limits_, memory_),
      scan_(context.format, limits_, std::bind_front(&IndexPack::Visit, this)) {
  if (request_.checks != Checks::kNone) {
    check_.emplace(context, request_.levels, request_.objects, warnings_);
  }
}

Result<std::unique_ptr<IndexPack>> IndexPack::Start(StoreContext& context, Request request) {
  if (const std::uint64_t most = context.cache->indexing.objects.size;
      request.checks == Checks::kStrict && request.objects > std::max(most, kUnchargedObjects)) {
    return Error(Code::kResourceExhausted,
                 fmt::format("the pack has {} objects, and this node has memory for {}; push the "
                             "history in parts, or raise limits.memory_bytes",
                             request.objects, most));
  }
  std::unique_ptr<Quarantine> quarantine = QUORATE_TRY(ForClient(Quarantine::Create(context)));
  std::unique_ptr<IndexPack> self(
      new IndexPack(context, std::move(request), std::move(quarantine)));
  self->file_ = QUORATE_TRY(ForClient(context.files.NewFile(self->quarantine_->pack_path())));
  return self;
}

Result<std::unique_ptr<Quarantine>> IndexPack::Run(StoreContext& context, Request request,
                                                   std::string_view pack) {
  const std::unique_ptr<IndexPack> indexing = QUORATE_TRY(Start(context, std::move(request)));
  QUORATE_TRY(indexing->Write(pack));
  return indexing->Finish();
}

Status IndexPack::Write(std::string_view bytes) {
  constexpr std::size_t kScannedBytesAtOnce = 256 << 10;
  for (std::size_t at = 0; at < bytes.size(); at += kScannedBytesAtOnce) {
    QUORATE_TRY(WithoutDetailsOfDamage(Scan(bytes.substr(at, kScannedBytesAtOnce))));
  }
  return ForClient(file_->Append(bytes));
}

Status IndexPack::Scan(std::string_view bytes) {
  if (request_.cancelled.stop_requested()) {
    return Error(Code::kCancelled, "the push was cancelled");
  }
  QUORATE_TRY(scan_.Add(bytes));
  // The objects count as they arrive, so that a header alone keeps no other push out.
  const std::uint64_t known = std::max(scan_.entries(), check_ ? check_->ids() : 0);
  const std::uint64_t charged =
      std::min(known - std::min(known, kUnchargedObjects), context_.cache->indexing.objects.size);
  if (objects_.GrowTo(charged) < charged && request_.checks == Checks::kStrict) {
    return Error(Code::kResourceExhausted,
                 "other large pushes take the memory of this node; try again later");
  }
  if (scan_.entries() < request_.objects) {
    ReportProgress("Receiving objects", scan_.entries(), request_.objects);
  }
  return Ok();
}

Status IndexPack::Visit(const git::PackObject& object) {
  if (!check_) {
    return Ok();
  }
  QUORATE_TRY(check_->Add(object));
  if (!object.content) {
    if (stored_.MayHave(object.id)) {
      streamed_again_.push_back(object);
    }
    return Ok();
  }
  if (object.type == git::ObjectType::kBlob) {
    if (const std::optional<git::LfsPointer> pointer = git::ParseLfsPointer(*object.content)) {
      const MutexLock lock(mutex_);
      contents_.lfs_pointers.emplace_back(object.id, *pointer);
    }
  }
  return stored_.Compare(object.id, object.type, *object.content);
}

Result<std::unique_ptr<Quarantine>> IndexPack::Finish() {
  QUORATE_TRY(WithoutDetailsOfDamage(Complete()));
  return std::move(quarantine_);
}

Status IndexPack::Complete() {
  git::ScannedPack pack = QUORATE_TRY(scan_.Finish());
  QUORATE_TRY(ForClient(file_->Close()));
  ReportProgress("Receiving objects", request_.objects, request_.objects);

  ThinBases bases(context_, stored_, pack, quarantine_->pack_path());
  QUORATE_TRY(Resolve(pack, bases));
  const PackCheck::Remaining remaining =
      check_ ? QUORATE_TRY(check_->Finish()) : PackCheck::Remaining();
  check_.reset();
  if (remaining.lacks_empty_tree) {
    constexpr git::ObjectType kTree = git::ObjectType::kTree;
    QUORATE_TRY(bases.Add(git::EmptyObject(context_.format, kTree), {.type = kTree}));
  }
  QUORATE_TRY(bases.Finish());
  QUORATE_TRY(WriteIndex(pack));
  OpenQuarantine(std::move(pack));
  return CheckSpecialFiles(context_, *quarantine_, remaining.special_files,
                           {.levels = request_.levels,
                            .object_bytes_max = std::min(
                                {limits_.object_bytes_max, limits_.held_bytes_max, kHeldBytesMax}),
                            .cancelled = request_.cancelled,
                            .warnings = warnings_});
}

Status IndexPack::Resolve(git::ScannedPack& pack, ThinBases& bases) {
  IndexingBudget& budget = context_.cache->indexing;
  IndexingBudget::Share threads(budget.threads);
  const bool is_much =
      pack.deltas >= kSharedDeltasMin || (pack.deltas > 1 && pack.end >= kSharedPackBytesMin);
  const std::uint64_t granted = threads.GrowTo(is_much ? budget.threads_of_one_max : 1);
  const std::uint64_t share = granted > 0 ? budget.bytes_per_thread : budget.bytes_per_push;
  memory_.bytes_max = share / kObjectsPerShare;
  const git::DeltaWork work{.visit = std::bind_front(&IndexPack::Visit, this),
                            .find_base =
                                [&](const git::ObjectId& id) {
                                  return check_ ? bases.Find(id)
                                                : std::optional<git::OutsideBase>();
                                },
                            .memory = memory_,
                            .bases_bytes_max = share / 2,
                            .threads = std::max<std::uint64_t>(granted, 1),
                            .cancelled = request_.cancelled,
                            .on_progress =
                                [&](std::uint32_t resolved) {
                                  if (resolved < pack.deltas) {
                                    ReportProgress("Resolving deltas", resolved, pack.deltas);
                                  }
                                }};

  const auto file = QUORATE_TRY(env::MappedFile::Open(quarantine_->pack_path()));
  Status resolved = git::ResolveDeltas(pack, file->bytes(), work);
  for (auto blob = streamed_again_.begin(); resolved && blob != streamed_again_.end(); ++blob) {
    resolved = stored_.CompareStream(
        blob->id, file->bytes().substr(blob->stored.offset, blob->stored.length), blob->size);
  }
  if (file->failed() || scratch_.has_failed()) {
    return Error(Code::kInternal, "the disk cannot deliver a part of the pack");
  }
  QUORATE_TRY(resolved);
  ReportProgress("Resolving deltas", pack.deltas, pack.deltas);
  return Ok();
}

Status IndexPack::WriteIndex(git::ScannedPack& pack) {
  std::vector<git::PackIndexRow> rows = SortedRows(pack);
  // A pack of the log must keep the bytes that its digest covers.
  if (request_.checks != Checks::kNone &&
      std::ranges::adjacent_find(rows, {}, &git::PackIndexRow::first) != rows.end()) {
    rows = std::vector<git::PackIndexRow>();
    QUORATE_TRY(RemoveRepeats(context_.files, quarantine_->pack_path(), pack));
    rows = SortedRows(pack);
  }
  const std::string checksum = QUORATE_TRY(
      context_.files.ReadRange(quarantine_->pack_path(), pack.end, git::RawSize(context_.format)));
  return ForClient(context_.files.WriteFile(quarantine_->index_path(),
                                            git::WritePackIndex(context_.format, rows, checksum)));
}

void IndexPack::OpenQuarantine(git::ScannedPack pack) {
  const MutexLock lock(mutex_);
  contents_.objects.reserve(pack.entries.size());
  for (; !pack.entries.empty(); pack.entries.pop_front()) {
    const git::ScannedEntry& entry = pack.entries.front();
    contents_.objects.push_back({.id = entry.id, .type = entry.type, .size = entry.size});
  }
  // The threads have found the pointers in any order.
  std::ranges::sort(contents_.lfs_pointers, {}, [](const auto& one) { return one.first; });
  quarantine_->Open(std::move(contents_));
}

// The lines have Git's form.
void IndexPack::ReportProgress(std::string_view what, std::uint64_t done, std::uint64_t total) {
  if (!request_.on_progress || total == 0) {
    return;
  }
  const std::uint64_t percent = 100 * done / total;
  if (std::exchange(percent_, percent) != percent || done == total) {
    request_.on_progress(fmt::format("{}: {:3}% ({}/{}){}", what, percent, done, total,
                                     done == total ? ", done.\n" : "\r"));
  }
}

}  // namespace quorate::objects::internal
