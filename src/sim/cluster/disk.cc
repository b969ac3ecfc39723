#include "sim/cluster/disk.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <array>
#include <chrono>
#include <filesystem>

#include "sim/runtime/synced_files.h"

namespace quorate::sim {
namespace {

namespace fs = std::filesystem;

bool IsAtOrBelow(std::string_view path, std::string_view folder) {
  return path.starts_with(folder) && (path.size() == folder.size() || path[folder.size()] == '/');
}

// Git prefers newer packs, so the times of files must be those of the simulation run.
void SetTime(const std::string& path) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const timespec time{.tv_sec = std::chrono::duration_cast<std::chrono::seconds>(now).count(),
                      .tv_nsec = 0};
  const std::array times{time, time};
  static_cast<void>(::utimensat(AT_FDCWD, path.c_str(), times.data(), 0));  // It may be gone again.
}

void CopyTorn(const fs::path& from, const fs::path& to, std::uint64_t synced, Prng& prng) {
  fs::copy_file(from, to);
  fs::permissions(to, fs::perms::owner_write, fs::perm_options::add);
  if (const std::uint64_t size = fs::file_size(to); size > synced) {
    fs::resize_file(to, synced + prng.Below(size - synced + 1));
  }
}

// Only RocksDB and the lock change files in place, so others need no more than a second name.
void CopyTree(const fs::path& from, const fs::path& to, const std::set<std::string>& unsynced,
              const SyncedFiles& synced, Prng& prng) {
  fs::create_directory(to);
  const fs::directory_iterator entries(from);
  // The seed's numbers go to the same files.
  const std::set<fs::directory_entry> sorted(begin(entries), end(entries));
  for (const fs::directory_entry& entry : sorted) {
    const fs::path& one = entry.path();
    const fs::path target = to / one.filename();
    if (entry.is_directory()) {
      CopyTree(one, target, unsynced, synced, prng);
    } else if (one.extension() == ".log") {
      CopyTorn(one, target, synced.BytesOf(one), prng);
    } else if (unsynced.contains(one) && prng.OneIn(2)) {
      CopyTorn(one, target, 0, prng);
    } else if (from.filename() == "db" || one.filename() == "LOCK") {
      fs::copy_file(one, target);
    } else if (entry.is_regular_file()) {
      fs::create_hard_link(one, target);
    }
  }
}

}  // namespace

void SimulatedDisk::CopyAsAfterPowerCut(const std::string& from, const std::string& to,
                                        Prng& prng) const {
  const std::lock_guard lock(mutex_);
  // RocksDB must not continue meanwhile: its manifest could name a file that the listing lacks.
  CopyTree(from, to, unsynced_bytes_, SyncedFiles(), prng);
  const auto in_copy = [&](const std::string& path) { return to + path.substr(from.size()); };
  const std::size_t kept = prng.Below(unsynced_names_.size() + 1);
  for (std::size_t i = unsynced_names_.size(); i-- > kept;) {
    const NewName& name = unsynced_names_[i];
    std::error_code gone;
    if (name.before.empty()) {
      fs::remove_all(in_copy(name.path), gone);
    } else {
      fs::rename(in_copy(name.path), in_copy(name.before), gone);
    }
  }
}

const SimulatedVolume& SimulatedDisk::VolumeOf(const std::string& path) const {
  return path.ends_with("/db") || path.contains("/db/") ? log_volume_ : object_volume_;
}

Status SimulatedDisk::CreateDirectories(const std::string& path) {
  VolumeOf(path).Write();
  const std::shared_lock changes(changing_);
  const std::lock_guard lock(mutex_);
  const auto at = static_cast<std::ptrdiff_t>(unsynced_names_.size());
  for (fs::path missing = path; !below().Exists(missing); missing = missing.parent_path()) {
    unsynced_names_.insert(unsynced_names_.begin() + at, {.path = missing, .before = {}});
  }
  return below().CreateDirectories(path);
}

Status SimulatedDisk::RemoveAll(const std::string& path) {
  before_removal_();
  VolumeOf(path).Write();
  const std::shared_lock changes(changing_);
  const std::lock_guard lock(mutex_);
  std::erase_if(unsynced_names_, [&](const NewName& name) { return IsAtOrBelow(name.path, path); });
  std::erase_if(unsynced_bytes_, [&](const std::string& file) { return IsAtOrBelow(file, path); });
  return below().RemoveAll(path);
}

Status SimulatedDisk::WriteFile(const std::string& path, std::string_view contents) {
  VolumeOf(path).Write();
  const std::shared_lock changes(changing_);
  const std::lock_guard lock(mutex_);
  const bool is_new = !below().Exists(path);
  QUORATE_TRY(below().WriteFile(path, contents));
  SetTime(path);
  unsynced_bytes_.insert(path);
  if (is_new) {
    unsynced_names_.push_back({.path = path, .before = {}});
  }
  return Ok();
}

Status SimulatedDisk::Rename(const std::string& from, const std::string& to) {
  VolumeOf(from).Write();
  const std::shared_lock changes(changing_);
  const std::lock_guard lock(mutex_);
  const bool is_new = !below().Exists(to);
  QUORATE_TRY(below().Rename(from, to));
  SetTime(to);
  unsynced_bytes_.erase(to);
  if (unsynced_bytes_.erase(from) > 0) {
    unsynced_bytes_.insert(to);
  }
  if (is_new) {
    unsynced_names_.push_back({.path = to, .before = from});
  }
  return Ok();
}

Status SimulatedDisk::Sync(const std::string& path) {
  VolumeOf(path).Sync();
  const std::shared_lock changes(changing_);
  const std::lock_guard lock(mutex_);
  unsynced_bytes_.erase(path);
  std::erase_if(unsynced_names_, [&path](const NewName& name) {
    return std::string_view(name.path).substr(0, name.path.rfind('/')) == path;
  });
  return Ok();
}

Status SimulatedDisk::SyncFileSystem(const std::string& path) {
  VolumeOf(path).Sync();
  const std::shared_lock changes(changing_);
  const std::lock_guard lock(mutex_);
  unsynced_names_.clear();
  unsynced_bytes_.clear();
  return Ok();
}

}  // namespace quorate::sim
