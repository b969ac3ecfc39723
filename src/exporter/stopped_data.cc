#include "exporter/stopped_data.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <system_error>
#include <utility>

#include "archive/format/words.h"
#include "base/bytes.h"
#include "cluster/common/may_have_replica.h"
#include "cluster/disk/disk_fault.h"
#include "cluster/disk/volume_marks.h"
#include "env/posix/file_descriptor.h"
#include "env/posix/system_error.h"

namespace quorate::exporter {

using cluster::DiskFault;
using cluster::LocalRecords;

// A running node has the file. A file system without locks can have no running node.
Result<std::unique_ptr<env::FileLock>> StoppedData::ReadingFiles::Lock(const std::string& path) {
  struct SharedLock final : env::FileLock {
    env::FileDescriptor file;
  };
  auto lock = std::make_unique<SharedLock>();
  lock->file = env::FileDescriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!lock->file.is_open() && errno != ENOENT) {
    return env::SystemError(errno, "open " + path);
  }
  if (lock->file.is_open() && ::flock(lock->file.fd(), LOCK_SH | LOCK_NB) != 0 &&
      errno == EWOULDBLOCK) {
    return Error(Code::kAlreadyExists, path + " is locked");
  }
  return std::unique_ptr<env::FileLock>(std::move(lock));
}

bool StoppedData::IsAt(const std::string& path, env::FileSystem& files) {
  return !files.Exists(path + "/quorate-archive") &&
         (files.Exists(path + "/VERSION") || files.Exists(path + "/db/CURRENT") ||
          files.Exists(path + "/partitions"));
}

Status StoppedData::Open(const std::string& path, Reporter& reporter) {
  std::error_code error;
  path_ = std::filesystem::canonical(path, error).string();
  QUORATE_TRY(error ? Status(env::SystemError(error.value(), "open " + path)) : Lock());
  QUORATE_TRY(OpenStore(reporter));
  CompareVolumes(reporter);
  ListNumbers(reporter);
  ListSetAside(reporter);
  if (files_.Exists(path_ + "/restoring")) {
    reporter.OnDamage(
        "the restore into this directory has not ended, so it lacks repositories; export the "
        "archive instead");
  }
  if (files_.Exists(directory_->lost_writes())) {
    has_lost_writes_ = true;
    reporter.OnDamage("the node has lost data, and has not yet copied it from the others");
  }
  return Ok();
}

// A lost VERSION does not matter, but that of another release does.
Status StoppedData::Lock() {
  const Result<std::string> version = files_.ReadFile(path_ + "/VERSION");
  auto opened = version && version->starts_with("quorate data ")
                    ? cluster::DataDirectory::OpenStopped(path_, files_)
                    : cluster::DataDirectory::OpenForRepair(path_, files_);
  if (!opened && opened.error().code() == Code::kAlreadyExists) {
    return Error(Code::kAlreadyExists,
                 opened.error().message() + "; stop the node, or export its archive");
  }
  directory_ = QUORATE_TRY(std::move(opened));
  return Ok();
}

Status StoppedData::OpenStore(Reporter& reporter) {
  const std::string path = directory_->database();
  if (const auto names = files_.List(path);
      !names && DiskFault{.kind = {}, .what = names.error().message()}.IsOfProcess()) {
    return names.error();
  }
  auto opened = kv::RocksDbStore::Open(path, {.read_only = true}, logger_);
  if (!opened) {
    const std::string why = opened.error().message();
    if (DiskFault{.kind = {}, .what = why}.IsOfProcess()) {
      return opened.error();
    }
    has_lost_writes_ = true;
    opened = kv::RocksDbStore::Open(
        path, {.read_only = true, .accept_damaged_wal = true, .accept_damaged_tables = true},
        logger_);
    reporter.OnDamage((opened
                           ? "the store is damaged, so any repository may lack its last changes: "
                           : "the store cannot be opened, so all names and references are lost: ") +
                      why);
  }
  if (!opened) {
    return Ok();
  }
  store_ = *std::move(opened);
  if (store_->was_torn()) {
    reporter.OnWarning(
        "the newest db/*.log ends within a write, which is left out. A crash does that and loses "
        "no acknowledged push. If this directory is a copy, it may be cut off and lack the last "
        "pushes");
  }
  logs_ = std::make_unique<log::LogStore>(*store_, pool_.NewStrand(), log::LogStoreOptions{},
                                          logger_, metrics_);
  records_ = std::make_unique<LocalRecords>(*store_);
  if (const Status loaded = records_->Load(); !loaded) {
    reporter.OnDamage("the node's own records cannot be read: " + loaded.error().message());
    records_.reset();
  }
  return Ok();
}

void StoppedData::CompareVolumes(Reporter& reporter) {
  const cluster::VolumeMarks marks(*directory_, files_);
  const auto identity =
      records_ != nullptr && records_->identity() ? records_->identity() : marks.owner();
  cluster_ = identity ? HexEncode(identity->cluster) : "";
  node_ = identity ? identity->node : NodeId{};
  if (records_ == nullptr || has_lost_writes_) {
    return;
  }
  std::optional<DiskFault> fault = marks.CheckStoreFiles();
  if (const auto compared = marks.Compare(
          {.store = *store_, .writes = *store_, .logs = *logs_, .records = *records_});
      compared && !fault) {
    fault = *compared;
  }
  if (fault && fault->kind != DiskFault::Kind::kLabel) {
    has_lost_writes_ =
        fault->kind == DiskFault::Kind::kOlderStore || fault->kind == DiskFault::Kind::kStore;
    reporter.OnDamage(fault->what);
  }
}

void StoppedData::ListNumbers(Reporter& reporter) {
  const auto add = [&](const Result<std::vector<StorageId>>& listed) {
    if (listed) {
      storage_ids_.insert(storage_ids_.end(), listed->begin(), listed->end());
    } else if (listed.error().code() != Code::kNotFound) {
      reporter.OnDamage("the replicas cannot be listed: " + listed.error().message());
    }
  };
  add(directory_->PartitionDirectories());
  if (logs_ != nullptr) {
    add(logs_->StorageIds());
  }
  if (records_ != nullptr) {
    set_aside_ = records_->SetAside();
    for (const auto& [storage_id, name] : records_->Unchosen()) {
      std::erase(storage_ids_, storage_id);
    }
  }
  std::ranges::sort(storage_ids_, {}, [](StorageId storage_id) {
    return std::pair(PartitionOf(storage_id), storage_id);
  });
}

void StoppedData::ListSetAside(Reporter& reporter) {
  const std::string top = directory_->partitions() + "/";
  for (const StorageId storage_id : set_aside_) {
    // The first start after a recovery renames the folder, unless it is a mount.
    const std::optional<std::string> name = records_->FindUnchosen(storage_id);
    const bool is_renamed = name && files_.Exists(directory_->unchosen(storage_id));
    const std::string folder = is_renamed ? directory_->unchosen(storage_id) : FolderOf(storage_id);
    if (PartitionOf(storage_id) != kMetaPartition) {
      former_.push_back(
          {.replica = {.storage_id = storage_id, .is_set_aside = true, .folder = folder},
           .place = folder.substr(top.size()),
           .name = name});
    }
  }
  const auto list = [&](const std::string& folder) {
    Result<std::vector<std::string>> names = files_.List(top + folder);
    if (!names && names.error().code() != Code::kNotFound) {
      reporter.OnDamage("what is set aside cannot be listed: " + names.error().message());
    }
    return names ? *std::move(names) : std::vector<std::string>();
  };
  constexpr std::string_view kUnchosen = "unchosen-";
  for (const std::string& name : list("")) {
    if (name.starts_with(kUnchosen) && std::ranges::count(former_, name, &SetAside::place) == 0) {
      AddUnrecorded(name, std::string_view(name).substr(kUnchosen.size()));
    }
  }
  // cluster::MoveUnknownFoldersAside()
  for (const std::string& repair : list("set-aside")) {
    for (const std::string& name : list("set-aside/" + repair)) {
      AddUnrecorded(fmt::format("set-aside/{}/{}", repair, name), name);
    }
  }
}

void StoppedData::AddUnrecorded(const std::string& place, std::string_view number) {
  const std::optional<std::uint64_t> parsed = ParseNumber<std::uint64_t>(number);
  if (parsed && PartitionOf(StorageId{*parsed}) != kMetaPartition) {
    former_.push_back({.replica = {.storage_id = StorageId{*parsed},
                                   .is_set_aside = true,
                                   .folder = directory_->partitions() + "/" + place,
                                   .has_records = false},
                       .place = place});
  }
}

std::vector<std::string> StoppedData::ListFolders() const {
  std::vector<std::string> folders = {path_, directory_->database(), directory_->partitions()};
  for (const StorageId storage_id : storage_ids_) {
    if (std::error_code unknown; std::filesystem::is_symlink(FolderOf(storage_id), unknown)) {
      folders.push_back(FolderOf(storage_id));
    }
  }
  for (const SetAside& one : former_) {
    if (std::error_code unknown; std::filesystem::is_symlink(one.replica.folder, unknown)) {
      folders.push_back(one.replica.folder);
    }
  }
  return folders;
}

std::string StoppedData::FolderOf(StorageId storage_id) const {
  return directory_->partition(storage_id);
}

std::vector<PartitionId> StoppedData::ListPartitions() const {
  std::vector<PartitionId> partitions;
  std::ranges::transform(storage_ids_, std::back_inserter(partitions), PartitionOf);
  partitions.erase(std::unique(partitions.begin(), partitions.end()), partitions.end());
  return partitions;
}

std::optional<StoppedData::Replica> StoppedData::FindReplica(PartitionId partition) const {
  if (records_ != nullptr) {
    // A member that waits for its first copy has a log that ends at 0.
    const StorageId storage_id = records_->StoredAs(partition);
    const Result<Position> begin = logs_->FindTruncated(storage_id);
    if (cluster::MayHaveReplica(*logs_, storage_id) && (!begin || begin->lsn != Lsn{})) {
      return Replica{.storage_id = storage_id, .folder = FolderOf(storage_id)};
    }
  }
  // The last one is the newest. If the store is intact, others than those set aside are leftovers.
  auto at = std::ranges::upper_bound(storage_ids_, partition, {}, PartitionOf);
  while (at != storage_ids_.begin() && PartitionOf(*--at) == partition) {
    const bool is_set_aside = std::ranges::binary_search(set_aside_, *at);
    if (is_set_aside || records_ == nullptr || has_lost_writes_) {
      return Replica{.storage_id = *at, .is_set_aside = is_set_aside, .folder = FolderOf(*at)};
    }
  }
  return std::nullopt;
}

Result<txn::Snapshot> StoppedData::ReadState(StorageId storage_id) const {
  if (store_ == nullptr) {
    return Error(Code::kCorruption, "the store cannot be opened");
  }
  return txn::Snapshot::Take(storage_id, *store_);
}

bool StoppedData::IsFenced(const txn::Snapshot& state) const {
  const Result<bool> fenced =
      records_ == nullptr ? false : records_->IsFenced(state.storage_id(), state.lsn());
  return fenced && *fenced;
}

}  // namespace quorate::exporter
