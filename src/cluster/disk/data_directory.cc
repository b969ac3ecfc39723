#include "cluster/disk/data_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <optional>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "cluster/common/versions.h"
#include "cluster/disk/disk_fault.h"
#include "cluster/disk/node_mark.h"

namespace quorate::cluster {
namespace {

constexpr std::string_view kVersionPrefix = "quorate data ";
// The numbers in VERSION. A release refuses a number that it does not know.
constexpr int kOldestRead = 2;
constexpr int kOldestWritten = 9;
constexpr int kWithRunningTime = 10;
constexpr int kNewest = kWithRunningTime;

std::string VersionText(int version) {
  return fmt::format("{}{}\n", kVersionPrefix, version);
}

// 0: this release does not know it.
int ParseVersion(std::string_view text) {
  for (int version = kOldestRead; version <= kNewest; ++version) {
    if (text == VersionText(version)) {
      return version;
    }
  }
  return 0;
}

std::string TrimmedLine(std::string_view text) {
  return Printable(text.substr(0, text.find('\n')), 80);
}

std::optional<StorageId> ParseStorageId(const std::string& name) {
  StorageId id;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), id.value);
  if (error != std::errc() || end != name.data() + name.size()) {
    return std::nullopt;
  }
  return id;
}

// A power cut must not take the name of a new data directory. A folder that this account may not read cannot be
// synced, and is not new.
void SyncFoldersAbove(const std::string& path, env::FileSystem& files) {
  std::error_code unknown;
  for (std::filesystem::path folder = std::filesystem::absolute(path, unknown);
       folder.has_relative_path();) {
    folder = folder.parent_path();
    static_cast<void>(files.Sync(folder));
  }
}

Result<std::unique_ptr<env::FileLock>> TakeLock(const std::string& path, env::FileSystem& files) {
  const std::string lock_path = path + "/LOCK";
  Result<std::unique_ptr<env::FileLock>> lock = files.Lock(lock_path);
  if (lock || lock.error().code() != Code::kAlreadyExists) {
    return lock;
  }
  const Result<std::string> owner = files.ReadFile(lock_path);
  return Error(Code::kAlreadyExists,
               fmt::format("data directory {} is in use by another process (pid {})", path,
                           owner ? TrimmedLine(*owner) : "unknown"));
}

// A node writes its marks only after VERSION.
bool WasBootstrapped(const std::string& path, env::FileSystem& files) {
  return HasNodeMark(path, files) || HasNodeMark(path + "/partitions", files) ||
         (files.Exists(path + "/scrub") && files.Exists(path + "/db/CURRENT"));
}

Error LostVersion(const std::string& path, const Error& why) {
  const DiskFault fault{
      .kind = DiskFault::Kind::kLabel,
      .what = fmt::format("data directory {} has no readable VERSION: {}", path, why.message())};
  return fault.Explain(path, /*can_rejoin=*/false);
}

}  // namespace

bool MayLieInANewDirectory(const std::string& name) {
  static const std::set<std::string> ours = {
      "LOCK", "db", "partitions", "views", "lost+found", "lost-writes", "restoring", "admin.sock"};
  return ours.contains(name) || name.starts_with("VERSION.tmp-") ||
         name.starts_with("damaged-store");
}

Result<std::unique_ptr<DataDirectory>> DataDirectory::Open(std::string path,
                                                           env::FileSystem& files) {
  QUORATE_TRY(files.CreateDirectories(path));
  auto lock = QUORATE_TRY(TakeLock(path, files));
  std::unique_ptr<DataDirectory> directory(
      new DataDirectory(std::move(path), files, std::move(lock)));
  QUORATE_TRY(directory->Check());
  QUORATE_TRY(directory->Prepare());
  if (!directory->bootstrapped()) {
    SyncFoldersAbove(directory->path(), files);
  }
  return directory;
}

Result<std::unique_ptr<DataDirectory>> DataDirectory::OpenStopped(std::string path,
                                                                  env::FileSystem& files) {
  if (!files.Exists(path + "/VERSION") && !WasBootstrapped(path, files)) {
    return Error(Code::kNotFound, fmt::format("{} is not a data directory", path));
  }
  auto lock = QUORATE_TRY(TakeLock(path, files));
  std::unique_ptr<DataDirectory> directory(
      new DataDirectory(std::move(path), files, std::move(lock)));
  QUORATE_TRY(directory->Check());
  return directory;
}

Result<std::unique_ptr<DataDirectory>> DataDirectory::OpenForRepair(std::string path,
                                                                    env::FileSystem& files) {
  const Result<std::string> text = files.ReadFile(path + "/VERSION");
  const int version = text ? ParseVersion(*text) : 0;
  if (version == 0 && !WasBootstrapped(path, files) &&
      !(files.Exists(path + "/VERSION") && files.Exists(path + "/db/CURRENT"))) {
    return Error(Code::kNotFound, fmt::format("{} is not a data directory", path));
  }
  auto lock = QUORATE_TRY(TakeLock(path, files));
  std::unique_ptr<DataDirectory> directory(
      new DataDirectory(std::move(path), files, std::move(lock)));
  directory->version_ = version;
  directory->bootstrapped_ = version != 0;
  return directory;
}

Status DataDirectory::MarkRestored(const std::string& path, env::FileSystem& files) {
  QUORATE_TRY(files.WriteFile(path + "/restored", ""));
  return files.Sync(path);
}

bool DataDirectory::was_restored() const {
  return files_.Exists(path_ + "/restored");
}

std::string DataDirectory::PartitionIn(const std::string& path, StorageId id) {
  return fmt::format("{}/partitions/{}", path, id.value);
}

Status DataDirectory::Check() {
  const Result<std::string> version = files_.ReadFile(path_ + "/VERSION");
  if (!version) {
    return version.error().code() == Code::kNotFound && !WasBootstrapped(path_, files_)
               ? CheckIsNew()
               : LostVersion(path_, version.error());
  }
  bootstrapped_ = true;
  version_ = ParseVersion(*version);
  if (version_ == 0) {
    const bool ours = version->starts_with(kVersionPrefix);
    return Error(
        Code::kInvalidArgument,
        fmt::format("data directory {0} {1} '{2}'; this binary knows '{3}'. If the file is "
                    "damaged, run `quorate repair {0}` and start the node again",
                    path_, ours ? "was written by another release:" : "has a strange VERSION:",
                    TrimmedLine(*version), TrimmedLine(VersionText(kNewest))));
  }
  return Ok();
}

Status DataDirectory::CheckIsNew() const {
  for (const std::string& name : QUORATE_TRY(files_.List(path_))) {
    if (!MayLieInANewDirectory(name)) {
      return Error(Code::kInvalidArgument,
                   fmt::format("data directory {} is not empty and not a Quorate data directory: "
                               "it has '{}' but no VERSION",
                               path_, Printable(name)));
    }
  }
  return Ok();
}

Status DataDirectory::Prepare() {
  if (const Status removed = files_.RemoveAll(views()); !removed) {
    const DiskFault fault{.kind = DiskFault::Kind::kLabel, .what = removed.error().message()};
    return fault.Explain(path_, /*can_rejoin=*/false);
  }
  QUORATE_TRY(files_.CreateDirectories(views()));
  return bootstrapped_
             ? Ok()
             : files_.CreateDirectories(partitions());  // Otherwise its disk may be missing.
}

Status DataDirectory::MarkBootstrapped() {
  return RaiseVersion(kOldestWritten);
}

Status DataDirectory::MarkClusterVersion(std::uint32_t version) {
  {
    const MutexLock lock(mutex_);
    if (!bootstrapped_ || version < kVersionOfRunningTime) {
      return Ok();
    }
  }
  return RaiseVersion(kWithRunningTime);
}

Status DataDirectory::RaiseVersion(int version) {
  const MutexLock lock(mutex_);
  if (bootstrapped_ && version_ >= version) {
    return Ok();
  }
  // Synced before it gets its name: a power cut must not leave an empty VERSION.
  const std::string next = path_ + "/VERSION.tmp-next";
  QUORATE_TRY(files_.WriteFile(next, VersionText(version)));
  QUORATE_TRY(files_.Sync(next));
  QUORATE_TRY(files_.Rename(next, path_ + "/VERSION"));
  QUORATE_TRY(files_.Sync(path_));
  bootstrapped_ = true;
  version_ = version;
  return Ok();
}

Result<std::vector<StorageId>> DataDirectory::PartitionDirectories() const {
  std::vector<StorageId> ids;
  for (const std::string& name : QUORATE_TRY(files_.List(partitions()))) {
    if (const std::optional<StorageId> id = ParseStorageId(name)) {
      ids.push_back(*id);
    }
  }
  std::ranges::sort(ids);
  return ids;
}

Result<std::set<StorageId>> DataDirectory::ListStorageIds(const log::LogStore& logs) const {
  const std::vector<StorageId> with_log = QUORATE_TRY(logs.StorageIds());
  const std::vector<StorageId> with_folder = QUORATE_TRY(PartitionDirectories());
  std::set<StorageId> all(with_log.begin(), with_log.end());
  all.insert(with_folder.begin(), with_folder.end());
  return all;
}

Result<std::vector<std::string>> DataDirectory::Places() const {
  std::vector<std::string> places = {path_, partitions()};
  if (files_.Exists(database())) {
    places.push_back(database());
  }
  return places;
}

void DataDirectory::MoveUnchosen(StorageId storage_id) {
  if (files_.Exists(partition(storage_id)) &&
      !files_.Rename(partition(storage_id), unchosen(storage_id))) {
    unmoved_.insert(storage_id);
  }
}

std::string DataDirectory::unchosen(StorageId storage_id) const {
  return unmoved_.contains(storage_id)
             ? partition(storage_id)
             : fmt::format("{}/unchosen-{}", partitions(), storage_id.value);
}

Status DataDirectory::RemovePartition(StorageId id) {
  return files_.RemoveAll(partition(id));
}

Status CopyAndSync(const std::string& from, const std::string& to, env::FileSystem& files) {
  constexpr std::size_t kCopiedAtOnce = 1 << 20;
  const std::uint64_t size = QUORATE_TRY(files.FileSize(from));
  const std::unique_ptr<env::WritableFile> copy = QUORATE_TRY(files.NewFile(to));
  for (std::uint64_t at = 0; at < size; at += kCopiedAtOnce) {
    QUORATE_TRY(copy->Append(QUORATE_TRY(files.ReadRange(from, at, kCopiedAtOnce))));
  }
  QUORATE_TRY(copy->Close());
  return files.Sync(to);
}

}  // namespace quorate::cluster
