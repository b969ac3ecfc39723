#include "objects/object_store.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "base/catch_exceptions.h"
#include "git/object/parsed_object.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/fetch/store_fetch_source.h"
#include "objects/internal/fetch/thin_pack.h"
#include "objects/internal/prune/connectivity_check.h"
#include "objects/internal/prune/drop_planner.h"
#include "objects/internal/prune/find_lfs_pointers.h"
#include "objects/internal/prune/find_references.h"
#include "objects/internal/prune/fork_memory.h"
#include "objects/internal/read/ancestry.h"
#include "objects/internal/receive/install.h"
#include "objects/internal/receive/quarantined.h"
#include "objects/internal/receive/receiver.h"
#include "objects/internal/receive/side_packs.h"
#include "objects/internal/repack/repacker.h"
#include "objects/internal/repack/share_packs.h"
#include "objects/internal/store/fsck.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects {

class ObjectStore::Impl : public internal::StoreContext {
 public:
  using StoreContext::StoreContext;

  internal::Repacker repack{*this};
};

ObjectStore::ObjectStore(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {
}
ObjectStore::~ObjectStore() = default;

Result<std::unique_ptr<ObjectStore>> ObjectStore::Open(std::string root, git::ObjectFormat format,
                                                       env::FileSystem& files,
                                                       env::ChildLauncher& children,
                                                       env::Random& random,
                                                       const ObjectStoreOptions& options,
                                                       StoreOwner owner) {
  auto impl = std::make_unique<Impl>(std::move(root), format, files, children, random, options,
                                     std::move(owner));
  // Pushes and flushes of an earlier process.
  Status emptied = impl->files.RemoveAll(impl->incoming());
  if (!emptied) {
    return std::move(emptied).error().Wrap("open object store " + impl->root);
  }
  QUORATE_TRY(impl->indexes.RemoveUntrusted());
  QUORATE_TRY(impl->dropped.Load());
  QUORATE_TRY(impl->origin.Load());
  QUORATE_TRY(impl->owner.inventory ? Ok() : impl->inventory.AdoptInfoFiles());
  return std::unique_ptr<ObjectStore>(new ObjectStore(std::move(impl)));
}

git::ObjectFormat ObjectStore::format() const {
  return impl_->format;
}

LfsStore& ObjectStore::lfs() {
  return impl_->lfs;
}

DamageWatch& ObjectStore::damage() {
  return impl_->damage;
}

std::string ObjectStore::objects_directory() const {
  return impl_->objects();
}

Result<ObjectStore::GitHold> ObjectStore::PrepareForGit() {
  QUORATE_TRY(impl_->indexes.VerifyOnce());
  return QUORATE_TRY(impl_->ForGit()).hold;
}

std::unique_ptr<PackReceiver> ObjectStore::NewReceiver(std::stop_token cancelled,
                                                       const git::FsckRules& rules) {
  return std::make_unique<internal::Receiver>(
      *impl_, git::FsckLevels::Of(impl_->options.fsck, rules), std::move(cancelled));
}

Result<bool> ObjectStore::Contains(const git::ObjectId& id) {
  return QUORATE_TRY(impl_->reader.FindHead(id)).has_value();
}

Result<std::optional<git::Object>> ObjectStore::Find(const git::ObjectId& id,
                                                     std::uint64_t size_max) {
  return impl_->reader.Find(id, size_max);
}

std::unique_ptr<FetchSource> ObjectStore::NewFetchSource() {
  return NewQuerySource();
}

std::unique_ptr<QuerySource> ObjectStore::NewQuerySource() {
  return internal::NewQuerySource(*impl_);
}

Result<PackReceiver::Target> ObjectStore::Resolve(const git::ObjectId& id) {
  const internal::ObjectSource source{
      .find_head = [this](const git::ObjectId& at) { return impl_->reader.FindHead(at); },
      .find = [this](const git::ObjectId& at) { return Find(at, git::kParsedObjectBytesMax); }};
  internal::PeeledTags known;
  const internal::ResolvedTarget target =
      QUORATE_TRY(damage().Examined(internal::ResolveTarget(id, source, known)));
  return PackReceiver::Target{target.type, target.peeled};
}

std::optional<bool> ObjectStore::IsAncestorNearby(const git::ObjectId& ancestor,
                                                  const git::ObjectId& descendant) {
  constexpr std::uint32_t kCommitsMax = 256;
  constexpr std::uint64_t kCommitBytesMax = 64 << 10;
  const auto find = [this](const git::ObjectId& id) { return Find(id, kCommitBytesMax); };
  const Result<bool> found = internal::IsAncestorNearby(ancestor, descendant, find, kCommitsMax);
  return found ? std::optional(*found) : std::nullopt;
}

Status ObjectStore::BeginRedo(Lsn durable) {
  impl_->inventory.ForgetAfter(durable);
  Status hidden = impl_->unsynced.SetAside(durable);
  impl_->packed.OnAllChanged();
  return hidden;
}

Result<Lsn> ObjectStore::Flush() {
  const Lsn flushed = QUORATE_TRY(impl_->flush.Run());
  if (impl_->dropped.any()) {
    QUORATE_TRY(impl_->Prepare());
  }
  QUORATE_TRY(impl_->dropped.Save());
  QUORATE_TRY(impl_->origin.Save());
  QUORATE_TRY(impl_->inventory.Save(/*sync=*/false));
  return flushed;
}

Status ObjectStore::Drop(Lsn lsn, std::string_view names) {
  impl_->dropped.Add(lsn, names);
  impl_->origin.SetClean();
  return Ok();
}

void ObjectStore::DropLfsFile(Lsn lsn, const Sha256Digest& id) {
  impl_->lfs.Drop(lsn, id);
}

Status ObjectStore::CheckOrigin(PartitionId partition, Lsn lsn) {
  return impl_->origin.Is(partition, lsn)
             ? Ok()
             : Status(Error(Code::kCorruption,
                            "this replica lacks the objects with which the repository began"));
}

Status ObjectStore::ShareWith(ObjectStore& other, PartitionId partition, Lsn lsn) {
  const Status shared = internal::SharePacks(*other.impl_, *impl_);
  impl_->packed.OnAllChanged();
  impl_->graphs.OnChanged();
  QUORATE_TRY(shared);
  if (other.newest_drop() > lsn) {
    return Error(Code::kUnavailable, "objects were removed meanwhile; try again");
  }
  return impl_->origin.Set(partition, lsn);
}

bool ObjectStore::has_inherited_objects() const {
  return impl_->origin.has_inherited_objects();
}

Result<std::unique_ptr<DropPlan>> ObjectStore::PlanDrop(const DropRequest& request) {
  QUORATE_TRY(CompareInventory());
  return damage().Examined(internal::PlanDrop(*impl_, request));
}

std::unique_ptr<UnusedLfsFiles> ObjectStore::NewUnusedLfsFiles(std::stop_token cancelled) {
  return internal::NewUnusedLfsFiles(*impl_, std::move(cancelled));
}

Status ObjectStore::ForEachLfsPointer(const std::vector<git::ObjectId>& tips,
                                      const OnLfsPointer& visit, const std::stop_token& cancelled) {
  return damage().Examined(internal::ForEachLfsPointer(*impl_, tips, visit, cancelled));
}

Status ObjectStore::ForEachLfsPointerAmong(std::string_view names, const OnLfsPointerBlob& visit,
                                           const std::stop_token& cancelled) {
  return internal::ForEachLfsPointerAmong(*impl_, names, visit, cancelled);
}

bool ObjectStore::has_dropped() const {
  return impl_->dropped.any();
}

Lsn ObjectStore::newest_drop() const {
  return impl_->dropped.newest();
}

bool ObjectStore::IsDropped(const git::ObjectId& id) const {
  return impl_->dropped.Contains(id);
}

Status ObjectStore::Install(Lsn lsn, const PackRecord& record,
                            std::unique_ptr<QuarantinedPack> local) {
  if (record.kind == PackKind::kLfsFile) {
    return impl_->lfs.Install(lsn, record);
  }
  QUORATE_TRY(internal::InstallPack(*impl_, lsn, record, local.get()));
  if (auto* indexed = dynamic_cast<internal::IndexedPack*>(local.get()); indexed != nullptr) {
    indexed->OnInstalled();
  }
  impl_->staged_packs.Forget(record.digest);
  return Ok();
}

void ObjectStore::KeepFor(const NamedPack& pack) {
  if (pack.kind == PackKind::kLfsFile) {
    impl_->lfs.KeepFor(pack);
  } else {
    impl_->staged_packs.Keep(pack);
    impl_->pack_table.NoteInstalled(internal::InstalledName(pack.digest), pack.entry);
  }
}

std::shared_ptr<const void> ObjectStore::HoldSidePack(const NamedPack& pack) {
  if (pack.kind == PackKind::kLfsFile) {
    return impl_->lfs.HoldOne(pack.digest);
  }
  impl_->staged_packs.Hold(pack.digest);
  return {&impl_->staged_packs,
          [digest = pack.digest](internal::StagedPacks* packs) { packs->Release(digest); }};
}

bool ObjectStore::KeepSidePack(const NamedPack& pack) {
  return pack.kind == PackKind::kLfsFile ? impl_->lfs.Keep(pack)
                                         : internal::KeepSidePack(*impl_, pack);
}

Result<std::string> ObjectStore::ReadSidePack(const Sha256Digest& digest, PackPart part,
                                              std::uint64_t offset, std::size_t size_max) const {
  return part == PackPart::kLfsFile
             ? impl_->lfs.ReadForCopy(digest, offset, size_max)
             : internal::ReadSidePack(*impl_, digest, part, offset, size_max);
}

Status ObjectStore::DropRefusedPacks(Lsn applied) {
  return impl_->staged_packs.ForgetOld(applied, [this](const Sha256Digest& digest) -> Status {
    QUORATE_TRY(impl_->files.RemoveAll(impl_->StagedPath(digest, ".idx")));
    return impl_->files.RemoveAll(impl_->StagedPath(digest, ".pack"));
  });
}

Status ObjectStore::CopySidePack(const NamedPack& pack, const ReadPiece& read) {
  if (KeepSidePack(pack)) {
    return Ok();
  }
  if (pack.kind == PackKind::kLfsFile) {
    return impl_->lfs.Copy(
        pack, [&read](std::uint64_t offset) { return read(PackPart::kLfsFile, offset); });
  }
  return internal::CopySidePack(*impl_, pack, read);
}

Result<std::vector<StoredFile>> ObjectStore::ListFiles() const {
  return internal::ListObjectFiles(*impl_);
}

Result<RepackReport> ObjectStore::Repack(const RepackRequest& request) {
  return damage().Examined(impl_->repack.Run(request));
}

Result<bool> ObjectStore::SharesAnyOf(const std::vector<git::ObjectId>& ids) {
  std::set<std::string_view> sorted;
  for (const git::ObjectId& id : ids) {
    if (id.format() == impl_->format) {
      sorted.insert(id.raw());
    }
  }
  std::string names;
  for (const std::string_view name : sorted) {
    names += name;
  }
  return impl_->repack.HasAnyOf(names, /*shared=*/true);
}

Result<bool> ObjectStore::HasDroppedInOwnPacks() {
  return impl_->repack.HasAnyOf(impl_->dropped.Names(), /*shared=*/false);
}

ReplacedPacks ObjectStore::replaced_packs() const {
  return impl_->git_readers.DescribeRetired();
}

Status ObjectStore::RemoveReplacedPacks() {
  return impl_->pack_table.RemoveRetired();
}

Result<RepackNeed> ObjectStore::NeedsRepack() {
  return impl_->repack.Need();
}

Result<bool> ObjectStore::HasLooseObjects() const {
  return !QUORATE_TRY(impl_->loose.List(1)).empty();
}

Result<std::uint64_t> ObjectStore::MeasureLiveBytes() {
  return impl_->repack.MeasureLiveBytes();
}

Result<StoreFigures> ObjectStore::Measure() {
  return impl_->repack.Measure();
}

Status ObjectStore::WritePack(const std::vector<git::ObjectId>& tips,
                              const std::vector<git::ObjectId>& known,
                              const std::function<Status(std::string_view)>& sink,
                              const std::stop_token& cancelled) {
  QUORATE_TRY(CompareInventory());
  return internal::WriteThinPack(*impl_, tips, known, sink, cancelled);
}

Result<std::vector<std::string>> ObjectStore::FindReferencesTo(const git::ObjectId& id,
                                                               const std::string& view,
                                                               std::size_t names_max) {
  return damage().Examined(internal::FindReferencesTo(*impl_, view, id, names_max));
}

Result<FsckReport> ObjectStore::Fsck(const FsckRequest& request) {
  impl_->packed.OnAllChanged();  // An operator may have put files back.
  return CatchExceptions([&] { return internal::Fsck(*impl_, request).Run(); });
}

Status ObjectStore::CompareInventory() {
  return impl_->inventory.Compare();
}

bool ObjectStore::is_verified() const {
  return impl_->inventory.is_verified();
}

Status ObjectStore::AdoptPacks() {
  QUORATE_TRY(impl_->pack_table.AdoptPacks());
  return impl_->inventory.Save(/*sync=*/false);
}

Status ObjectStore::MarkVerified() {
  impl_->inventory.SetVerified(true);
  return impl_->inventory.Save(/*sync=*/false);
}

Status ObjectStore::AcceptLoss(const ConnectivityRequest& request) {
  impl_->packed.OnAllChanged();  // Open packs stay readable without their files.
  QUORATE_TRY(internal::CheckConnectivity(*impl_, request));
  impl_->inventory.ForgetMissingPacks();
  QUORATE_TRY(impl_->inventory.AdoptInfoFiles());
  return MarkVerified();
}

Status ObjectStore::CheckConnectivity(const ConnectivityRequest& request) {
  QUORATE_TRY(CompareInventory());
  return CatchExceptions([&] { return internal::CheckConnectivity(*impl_, request); });
}

Status ObjectStore::VerifyIndexes() {
  return impl_->indexes.Verify();
}

Status ObjectStore::DiscardIndexes(const Error& why) {
  internal::ForgetForks(*impl_, internal::ForkMemory::Of::kPlan);
  return impl_->indexes.Discard(why);
}

Status ObjectStore::DropStagedExcept(const std::vector<NamedPack>& named) {
  QUORATE_TRY(impl_->unsynced.Remove());
  QUORATE_TRY(impl_->repack.RemoveLeftovers());
  QUORATE_TRY(impl_->owner.inventory ? Ok() : impl_->pack_table.AdoptPacks());
  std::map<std::string, Lsn> keep;
  for (const NamedPack& pack : named) {
    if (pack.kind == PackKind::kLfsFile) {
      impl_->lfs.KeepFor(pack);
      continue;
    }
    Lsn& newest = keep[pack.digest.ToHex()];
    newest = std::max(newest, pack.entry);
    // The redo may have installed it for an earlier entry that names it, too.
    impl_->pack_table.KeepFor(internal::InstalledName(pack.digest), pack.entry);
  }
  for (const std::string& name : QUORATE_TRY(impl_->files.ListIfPresent(impl_->staged()))) {
    const std::string hex = name.substr(0, name.find('.'));
    const std::optional<std::string> raw = HexDecode(hex);
    Sha256Digest digest;
    if (raw && raw->size() == digest.bytes.size()) {
      std::ranges::copy(*raw, digest.bytes.begin());
      if (keep.contains(hex)) {
        impl_->staged_packs.Keep({.digest = digest, .entry = keep.at(hex)});
      } else {
        impl_->staged_packs.Forget(digest);
      }
      if (impl_->staged_packs.IsNeeded(digest)) {
        continue;
      }
    }
    QUORATE_TRY(impl_->files.RemoveAll(impl_->staged() + "/" + name));
  }
  return Ok();
}

}  // namespace quorate::objects
