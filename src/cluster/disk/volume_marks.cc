#include "cluster/disk/volume_marks.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/fault_point.h"
#include "cluster/common/may_have_replica.h"
#include "txn/lfs_records.h"
#include "txn/snapshot.h"

namespace quorate::cluster {
namespace {

using FaultKind = DiskFault::Kind;

std::optional<DiskFault> FaultOf(FaultKind kind, std::string what) {
  return DiskFault{.kind = kind, .what = std::move(what)};
}

std::optional<DiskFault> NotMounted(FaultKind kind, const std::string& folder) {
  return FaultOf(
      kind, fmt::format("{} lacks the data of this node: its disk is not mounted, or was replaced",
                        folder));
}

std::optional<DiskFault> OlderVolume(FaultKind kind, const std::string& folder) {
  return FaultOf(
      kind,
      fmt::format("{} is older than the rest of the data directory, or has lost writes", folder));
}

std::optional<DiskFault> ForeignVolume(FaultKind kind, const std::string& folder,
                                       const NodeIdentity& owner) {
  return FaultOf(
      kind,
      fmt::format(
          "{} belongs to another node than the rest of the data directory: node {} of cluster {}",
          folder, owner.node.value, HexEncode(owner.cluster)));
}

// A recovery keeps the incarnation. A node that has rejoined has marks of its former one for a while.
bool IsForeignMark(const Result<NodeMark>& mark, const NodeIdentity& identity,
                   const MarkRecord& record) {
  return mark && mark->identity.incarnation != identity.incarnation &&
         mark->identity.incarnation != record.incarnation;
}

// 0 if `text` has no number after `prefix`.
std::uint64_t NumberAfter(std::string_view prefix, std::string_view text) {
  std::uint64_t number = 0;
  if (text.starts_with(prefix)) {
    std::from_chars(text.data() + prefix.size(), text.data() + text.size(), number);
  }
  return number;
}

std::string ManifestPath(const std::string& database, std::uint64_t file) {
  return fmt::format("{}/MANIFEST-{:06}", database, file);
}

Result<ManifestEnd> ReadManifestEnd(const std::string& database, env::FileSystem& files) {
  const std::string current = QUORATE_TRY(files.ReadFile(database + "/CURRENT"));
  const std::uint64_t file = NumberAfter("MANIFEST-", current);
  if (file == 0) {
    return Error(Code::kCorruption, database + "/CURRENT names no manifest");
  }
  const std::uint64_t bytes = QUORATE_TRY(files.FileSize(ManifestPath(database, file)));
  return ManifestEnd{.file = file, .bytes = bytes};
}

// Whether the replica surely has objects or LFS files that its log cannot install again.
Result<bool> NeedsFolder(StorageId storage_id, const kv::Store& store) {
  constexpr RepositoryId kOnlyRepository{1};
  const txn::Snapshot state = QUORATE_TRY(txn::Snapshot::Take(storage_id, store));
  const Lsn durable = QUORATE_TRY(state.ObjectsDurable());
  std::string ref;
  QUORATE_TRY(state.ForEachRef(kOnlyRepository, "", [&ref](const txn::Ref& one) {
    ref = one.value.symref.empty() ? one.name : "";
    return ref.empty();
  }));
  if (!ref.empty() && QUORATE_TRY(state.FindRefAt(kOnlyRepository, ref, durable))) {
    return true;
  }
  bool has_lfs_file = false;
  QUORATE_TRY(state.ForEachKey(txn::kLfsFilePrefix, [&](std::string_view key, std::string_view) {
    const auto keeps = txn::KeepsLfsBytes(state, txn::IdOfLfsFileKey(key).value_or(Sha256Digest()));
    has_lfs_file = keeps && *keeps;
    return !has_lfs_file;
  }));
  return has_lfs_file && QUORATE_TRY(state.LfsVersion()) <= durable;
}

// A Git process that outlives its disk or its server creates the folders of its temporary files again.
bool HasStoredData(const std::string& folder, env::FileSystem& files) {
  const auto has = [&](const char* below, const auto& is_data) {
    const Result<std::vector<std::string>> names = files.List(folder + below);
    return names ? std::ranges::any_of(*names, is_data) : names.error().code() != Code::kNotFound;
  };
  const auto is_fan_out = [](const std::string& name) { return name.size() == 2; };
  return has("/objects/pack", [](const std::string& name) { return name.starts_with("pack-"); }) ||
         has("/objects", is_fan_out) || has("/lfs", is_fan_out);
}

// Validates a volume without a mark. The loss of some folders is damage to their replicas, and stops no start.
Result<bool> LacksAllFolders(const std::vector<StorageId>& folders, const MarkedStore& store) {
  bool needs_one = false;
  for (const StorageId storage_id : QUORATE_TRY(store.logs.StorageIds())) {
    if (store.records.StoredAs(PartitionOf(storage_id)) != storage_id) {
      continue;
    }
    if (const Result<bool> needs = NeedsFolder(storage_id, store.store); needs && *needs) {
      if (std::ranges::binary_search(folders, storage_id)) {
        return false;
      }
      needs_one = true;
    }
  }
  return needs_one;
}

// Leaves out the mounts whose replica is gone.
Result<MarkRecord> ReadMarkRecord(const MarkedStore& store,
                                  const std::set<StorageId>& further_mounts) {
  MarkRecord record = QUORATE_TRY(store.records.ReadMarks());
  record.mounts.insert(further_mounts.begin(), further_mounts.end());
  std::erase_if(record.mounts, [&store](StorageId storage_id) {
    return store.records.StoredAs(PartitionOf(storage_id)) != storage_id ||
           !MayHaveReplica(store.logs, storage_id);
  });
  return record;
}

}  // namespace

VolumeMarks::VolumeMarks(const DataDirectory& data, env::FileSystem& files)
    : data_(data),
      files_(files),
      of_root_(ReadNodeMark(data.path(), files)),
      of_partitions_(ReadNodeMark(data.partitions(), files)),
      known_(of_partitions_ ? *of_partitions_ : (of_root_ ? *of_root_ : NodeMark())) {
}

bool VolumeMarks::HadStore() const {
  const Result<std::vector<StorageId>> folders = data_.PartitionDirectories();
  return data_.bootstrapped() || of_root_ || of_partitions_ || (folders && !folders->empty());
}

std::optional<DiskFault> VolumeMarks::CheckStoreFiles() const {
  const Result<ManifestEnd> end = ReadManifestEnd(data_.database(), files_);
  if (end) {
    return *end < Known().manifest ? OlderVolume(FaultKind::kOlderStore, data_.database())
                                   : std::nullopt;
  }
  const Result<std::vector<std::string>> names = files_.List(data_.database());
  const auto has_data = [](const std::string& name) {
    return name.ends_with(".sst") || name.ends_with(".log");
  };
  if (names ? std::ranges::any_of(*names, has_data) : names.error().code() != Code::kNotFound) {
    return FaultOf(FaultKind::kStore, "the store is damaged: " + end.error().message());
  }
  return HadStore() ? NotMounted(FaultKind::kStore, data_.database()) : std::nullopt;
}

VolumeMarks::Finding VolumeMarks::Compare(const MarkedStore& store) const {
  const std::optional<NodeIdentity>& identity = store.records.identity();
  if (!identity) {
    return CheckStoreIsNew(store);
  }
  // The cluster has removed that node, so the store is of no use even for a rejoin.
  if (identity->incarnation == Known().former) {
    return OlderVolume(FaultKind::kStore, data_.database());
  }
  const MarkRecord record = QUORATE_TRY(ReadMarkRecord(store, {}));
  if (std::optional<DiskFault> foreign = FindForeign(*identity, record)) {
    return foreign;
  }
  // The marks may be older than the identity, if the node has lost writes and rejoined without updating them.
  if (const NodeMark known = Known(); known.identity.incarnation == identity->incarnation &&
                                      store.writes.newest() < known.written) {
    return OlderVolume(FaultKind::kOlderStore, data_.database());
  }
  std::optional<DiskFault> fault = QUORATE_TRY(CompareObjects(store, record));
  if (!fault && IsForeignMark(of_root_, *identity, record)) {
    return ForeignVolume(FaultKind::kLabel, data_.path() + "/NODE", of_root_->identity);
  }
  return fault;
}

// The store of a directory of version 2 has replicas, but no identity.
VolumeMarks::Finding VolumeMarks::CheckStoreIsNew(const MarkedStore& store) const {
  const bool is_lost =
      of_root_ || of_partitions_ || (HadStore() && QUORATE_TRY(store.logs.StorageIds()).empty());
  return is_lost ? FaultOf(FaultKind::kStore,
                           fmt::format("the store in {} has lost the records of this node",
                                       data_.database()))
                 : std::nullopt;
}

// Blames the one of the three volumes that the other two contradict.
std::optional<DiskFault> VolumeMarks::FindForeign(const NodeIdentity& identity,
                                                  const MarkRecord& record) const {
  const bool root_differs = IsForeignMark(of_root_, identity, record);
  const bool partitions_differ = IsForeignMark(of_partitions_, identity, record);
  if (root_differs && (partitions_differ || !of_partitions_)) {
    return ForeignVolume(FaultKind::kForeign, data_.database(), identity);
  }
  if (partitions_differ) {
    return ForeignVolume(FaultKind::kForeign, data_.partitions(), of_partitions_->identity);
  }
  for (const StorageId storage_id : record.mounts) {
    if (const Result<NodeMark> mark = ReadNodeMark(data_.partition(storage_id), files_);
        IsForeignMark(mark, identity, record)) {
      return ForeignVolume(FaultKind::kForeign, data_.partition(storage_id), mark->identity);
    }
  }
  return std::nullopt;
}

VolumeMarks::Finding VolumeMarks::CompareObjects(const MarkedStore& store,
                                                 const MarkRecord& record) const {
  const Result<std::vector<StorageId>> listed = data_.PartitionDirectories();
  if (!listed && listed.error().code() != Code::kNotFound) {
    return FaultOf(FaultKind::kObjects, listed.error().message());
  }
  for (const StorageId storage_id : record.mounts) {
    if (!HasNodeMark(data_.partition(storage_id), files_)) {
      return NotMounted(FaultKind::kObjects,
                        of_partitions_ ? data_.partition(storage_id) : data_.partitions());
    }
  }
  if (of_partitions_) {
    return of_partitions_->generation < record.generation
               ? OlderVolume(FaultKind::kObjects, data_.partitions())
               : std::nullopt;
  }
  const std::vector<StorageId> folders = listed ? *listed : std::vector<StorageId>();
  const bool was_marked = record.generation > 0 || of_root_;
  const bool is_absent = of_partitions_.error().code() == Code::kNotFound;
  const auto has_data = [this](StorageId storage_id) {
    return HasStoredData(data_.partition(storage_id), files_);
  };
  if ((was_marked && is_absent && std::ranges::none_of(folders, has_data)) ||
      QUORATE_TRY(LacksAllFolders(folders, store))) {
    return NotMounted(FaultKind::kObjects, data_.partitions());
  }
  return was_marked || !is_absent
             ? FaultOf(FaultKind::kLabel,
                       fmt::format("{} has no valid mark of this node: {}", data_.partitions(),
                                   of_partitions_.error().message()))
             : std::nullopt;
}

std::optional<NodeIdentity> VolumeMarks::owner() const {
  const bool is_known = of_root_ && of_partitions_
                            ? of_root_->identity.incarnation == of_partitions_->identity.incarnation
                            : of_root_ || of_partitions_;
  return is_known ? std::optional(Known().identity) : std::nullopt;
}

NodeMark VolumeMarks::Known() const {
  const MutexLock lock(mutex_);
  return known_;
}

void VolumeMarks::ForgetWrites() {
  const MutexLock lock(mutex_);
  known_.written = 0;
  known_.manifest = {};
}

std::vector<std::string> VolumeMarks::others() const {
  return Known().others;
}

bool VolumeMarks::SetOthers(std::vector<std::string> others) {
  const MutexLock lock(mutex_);
  known_.others.swap(others);
  return known_.others != others;
}

void VolumeMarks::NoteVolume(const std::string& path) {
  if (const std::uint64_t number = NumberAfter(data_.partitions() + "/", path); number != 0) {
    const MutexLock lock(writing_);
    mounts_.insert(StorageId{number});
  }
}

Result<NodeMark> VolumeMarks::NextMark(const MarkedStore& store) const {
  const std::optional<NodeIdentity>& identity = store.records.identity();
  QUORATE_CHECK(identity.has_value());
  NodeMark mark = Known();
  const bool continues = mark.identity.incarnation == identity->incarnation;
  mark.former = continues ? mark.former : mark.identity.incarnation;
  mark.identity = *identity;
  mark.written = std::max(continues ? mark.written : 0, store.writes.synced());
  // RocksDB may not have synced that end yet. While it changes to another manifest, the former end stays valid.
  if (const Result<ManifestEnd> end = ReadManifestEnd(data_.database(), files_);
      end && *end > mark.manifest) {
    QUORATE_TRY(files_.Sync(ManifestPath(data_.database(), end->file)));
    QUORATE_TRY(files_.Sync(data_.database()));
    mark.manifest = *end;
  }
  return mark;
}

Status VolumeMarks::Write(const MarkedStore& store) {
  const MutexLock writing(writing_);
  NodeMark mark = QUORATE_TRY(NextMark(store));
  const MarkRecord before = QUORATE_TRY(store.records.ReadMarks());
  MarkRecord record = QUORATE_TRY(ReadMarkRecord(store, mounts_));
  // The disk may have been unmounted since the start.
  if (written_ && !HasNodeMark(data_.partitions(), files_)) {
    return Error(Code::kCorruption, data_.partitions() + " has lost its mark");
  }
  if (written_ == mark && record.mounts == before.mounts) {
    return Ok();
  }
  mark.generation = record.generation = std::max(mark.generation, record.generation) + 1;
  record.incarnation = mark.identity.incarnation;
  // This one comes first: each of the others makes a start expect it.
  QUORATE_TRY(WriteNodeMark(data_.partitions(), mark, files_));
  QUORATE_FAULT("cluster.half_marked");
  if (!written_ || written_->identity != mark.identity || written_->others != mark.others) {
    QUORATE_TRY(WriteNodeMark(data_.path(), mark, files_));
  }
  QUORATE_TRY(WriteMounts(mark, before, record));
  QUORATE_TRY(store.records.SaveMarks(record, {.sync = record.incarnation != before.incarnation}));
  written_ = mark;
  const MutexLock lock(mutex_);
  mark.others = known_.others;  // They may have changed meanwhile.
  known_ = std::move(mark);
  return Ok();
}

Status VolumeMarks::WriteMounts(const NodeMark& mark, const MarkRecord& before,
                                const MarkRecord& after) {
  for (const StorageId storage_id : after.mounts) {
    if (!written_ || !before.mounts.contains(storage_id)) {
      QUORATE_TRY(files_.CreateDirectories(data_.partition(storage_id)));
      QUORATE_TRY(WriteNodeMark(data_.partition(storage_id), {.identity = mark.identity}, files_));
    }
  }
  return Ok();
}

}  // namespace quorate::cluster
