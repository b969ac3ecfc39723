#include "cluster/scrubbing/damaged_packs.h"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <system_error>

#include "env/posix/hard_link.h"
#include "env/wait.h"
#include "objects/family_files.h"
#include "objects/object_store.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kRelinkCandidatesMax = 3;  // In one pass. Each is read completely.
constexpr int kPausePerFailedRelink = 10;

bool IsSameFile(const std::string& one, const std::string& other) {
  std::error_code gone;
  return std::filesystem::equivalent(one, other, gone);
}

std::string WithoutPackSuffix(const std::string& path) {
  return path.substr(0, path.rfind('.'));
}

// A pack and its index each end with their checksum. `path` names one, and this reads the end of the other.
Result<std::string> ReadEndOfCounterpart(env::FileSystem& files, const std::string& path) {
  constexpr std::uint64_t kEndBytes = 32;
  const std::string other = WithoutPackSuffix(path) + (path.ends_with(".idx") ? ".pack" : ".idx");
  const std::uint64_t size = QUORATE_TRY(files.FileSize(other));
  return files.ReadRange(other, size - std::min(size, kEndBytes), kEndBytes);
}

// The replica is closed. After a crash it has the old or the new file, and its next repack removes the temporary name.
Status ReplaceByLink(env::FileSystem& files, const std::string& damaged,
                     const std::string& intact) {
  if (!files.Exists(damaged) || IsSameFile(damaged, intact)) {
    return Ok();
  }
  const std::string own_end = QUORATE_TRY(ReadEndOfCounterpart(files, damaged));
  if (own_end != QUORATE_TRY(ReadEndOfCounterpart(files, intact))) {
    return Error(Code::kCorruption, "the pack and its index would not belong together");
  }
  const std::string folder = damaged.substr(0, damaged.rfind('/'));
  const std::string link = folder + "/tmp_relink";
  QUORATE_TRY(files.RemoveAll(link));
  QUORATE_TRY(env::MakeHardLink(intact, link));
  QUORATE_TRY(files.Sync(link));
  QUORATE_TRY(files.Rename(link, damaged));
  return files.Sync(folder);
}

}  // namespace

std::optional<std::string> DamagedPacks::FindFile(StorageId storage_id,
                                                  const std::string& name) const {
  const std::string objects = deps_.data.partition(storage_id) + "/objects/";
  const Result<std::vector<std::string>> files = deps_.env.files.List(objects + "pack");
  for (const std::string& file : files ? *files : std::vector<std::string>()) {
    if (const std::string own = "pack/" + file; objects::NameOfCopy(own) == name) {
      return objects + own;
    }
  }
  return std::nullopt;
}

std::vector<DamagedPacks::Link> DamagedPacks::Add(const Link& damaged) {
  const std::string own = "pack" + damaged.path.substr(damaged.path.rfind('/'));
  const Key key(deps_.catalog.FindFirstOrigin(PartitionOf(damaged.storage_id)),
                objects::NameOfCopy(own).value_or(own));
  std::vector<Link> found;
  const MutexLock lock(mutex_);
  File& file = files_[key];
  if (file.links.contains(damaged.storage_id)) {
    return found;
  }
  if (deps_.find_format(damaged.storage_id)) {
    file.links.emplace(damaged.storage_id, damaged.path);
    file.reported.insert(damaged.storage_id);
    found.push_back(damaged);
  }
  Trace(damaged, key.second, file, found);
  return found;
}

// The mutex keeps RelinkOne() from replacing `damaged` meanwhile.
void DamagedPacks::Trace(const Link& damaged, const std::string& name, File& file,
                         std::vector<Link>& found) {
  if (!env::HasOtherNames(damaged.path)) {
    return;
  }
  for (const StorageId storage_id : deps_.list_relatives(damaged.storage_id)) {
    const auto path =
        file.reported.contains(storage_id) ? std::nullopt : FindFile(storage_id, name);
    if (path && IsSameFile(*path, damaged.path) && deps_.find_format(storage_id)) {
      file.links.emplace(storage_id, *path);
      file.reported.insert(storage_id);
      found.push_back({.storage_id = storage_id, .path = *path});
    }
  }
}

std::vector<DamagedPacks::Link> DamagedPacks::FindNewLinks() {
  const auto is_gone = [this](const auto& link) {
    return !deps_.find_format(link.first) || !deps_.env.files.Exists(link.second);
  };
  std::vector<Link> found;
  const MutexLock lock(mutex_);
  for (auto& [key, file] : files_) {
    std::erase_if(file.links, is_gone);
    if (!file.links.empty()) {
      const auto& [storage_id, path] = *file.links.rbegin();
      Trace({.storage_id = storage_id, .path = path}, key.second, file, found);
    }
  }
  std::erase_if(files_, [](const auto& one) { return one.second.links.empty(); });
  return found;
}

void DamagedPacks::Forget(StorageId storage_id) {
  const MutexLock lock(mutex_);
  for (auto& [key, file] : files_) {
    file.links.erase(storage_id);
  }
}

bool DamagedPacks::HasOtherThan(StorageId storage_id) const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(files_, [storage_id](const auto& one) {
    return one.second.links.size() > one.second.links.count(storage_id);
  });
}

std::vector<StorageId> DamagedPacks::Relink(const std::stop_token& cancelled) {
  MutexLock lock(mutex_);
  if (files_.empty() || deps_.env.clock.Monotonic() < relink_due_) {
    return {};
  }
  const std::map<Key, File> files = files_;
  lock.Unlock();
  const std::chrono::nanoseconds begun = deps_.env.clock.Monotonic();
  std::set<StorageId> relinked;
  for (const auto& [key, file] : files) {
    RelinkFile(key, file.links, cancelled, relinked);
  }
  if (const std::chrono::nanoseconds now = deps_.env.clock.Monotonic(); relinked.empty()) {
    relink_due_ = now + kPausePerFailedRelink * (now - begun);
  }
  lock.Lock();
  for (const auto& [key, file] : files_) {
    std::erase_if(relinked,
                  [&links = file.links](auto storage_id) { return links.contains(storage_id); });
  }
  return {relinked.begin(), relinked.end()};
}

// Returns distinct files of this name in the relatives that have no damaged link.
std::vector<DamagedPacks::Link> DamagedPacks::ListCandidates(const std::string& name,
                                                             const Paths& links) const {
  std::vector<Link> candidates;
  const StorageId first = links.begin()->first;
  std::vector<StorageId> storage_ids = deps_.list_relatives(first);
  // The replica may have been replaced by a copy under another storage id.
  storage_ids.push_back(deps_.records.StoredAs(PartitionOf(first)));
  for (const StorageId storage_id : storage_ids) {
    const auto path = links.contains(storage_id) ? std::nullopt : FindFile(storage_id, name);
    const auto is_same = [&path](const Link& other) { return IsSameFile(*path, other.path); };
    if (path && std::ranges::none_of(candidates, is_same)) {
      candidates.push_back({.storage_id = storage_id, .path = *path});
    }
    if (candidates.size() == kRelinkCandidatesMax) {
      break;
    }
  }
  return candidates;
}

// The relative keeps running, so its file is verified under a name of its own. Its next opening removes what is left.
void DamagedPacks::RelinkFile(const Key& key, const Paths& links, const std::stop_token& cancelled,
                              std::set<StorageId>& relinked) {
  const std::string& name = key.second;
  for (const Link& candidate : links.empty() ? std::vector<Link>() : ListCandidates(name, links)) {
    const std::optional<git::ObjectFormat> format = deps_.find_format(candidate.storage_id);
    if (!format) {
      continue;
    }
    const std::string scratch = deps_.data.partition(candidate.storage_id) + "/incoming/" +
                                std::string(kRelinkFolder) + "/";
    objects::FamilyFiles family(
        {.relatives = {}, .to = scratch, .format = *format, .cancelled = env::OnStop(cancelled)},
        deps_.env.files);
    const Result<bool> intact = family.Link(
        {.name = WithoutPackSuffix(name), .paths = {WithoutPackSuffix(candidate.path)}});
    if (intact && *intact) {
      RelinkAll(key, links, scratch + name, cancelled, relinked);
    }
    static_cast<void>(deps_.env.files.RemoveAll(scratch));
    if (!intact || *intact) {
      return;
    }
  }
}

void DamagedPacks::RelinkAll(const Key& key, const Paths& links, const std::string& intact,
                             const std::stop_token& cancelled, std::set<StorageId>& relinked) {
  // Their copies are under way, and closing one would lift its fence.
  const std::vector<PartitionId> fenced = deps_.repositories.ListDamaged();
  std::uint64_t count = 0;
  for (const auto& [storage_id, path] : links) {
    if (cancelled.stop_requested() || !deps_.find_format(storage_id) ||
        std::ranges::count(fenced, PartitionOf(storage_id)) > 0) {
      continue;
    }
    // After a failure, a check and a copy repair the replica.
    if (RelinkOne(key, {.storage_id = storage_id, .path = path}, intact)) {
      relinked.insert(storage_id);
      ++count;
    }
  }
  if (count > 0) {
    deps_.env.logger.Info("damaged file replaced", {{"file", key.second}, {"replicas", count}});
  }
}

// An open replica is closed meanwhile, because it has mapped the damaged file, and its housekeeping may remove it.
Status DamagedPacks::RelinkOne(const Key& key, const Link& link, const std::string& intact) {
  const auto replace = [&]() -> Status {
    const MutexLock lock(mutex_);
    ++generation_;
    Status replaced = ReplaceByLink(deps_.env.files, link.path, intact);
    ++generation_;
    if (const auto file = files_.find(key); replaced && file != files_.end()) {
      file->second.links.erase(link.storage_id);
    }
    return replaced;
  };
  const PartitionId partition = PartitionOf(link.storage_id);
  const bool was_open = deps_.repositories.IsServing(partition);
  Status replaced = env::Await<Status>(
      [&](auto done) { deps_.repositories.Replace(partition, replace, std::move(done)); });
  if (was_open) {
    deps_.repositories.WakeAndCampaign(partition);
  }
  return replaced;
}

}  // namespace quorate::cluster
