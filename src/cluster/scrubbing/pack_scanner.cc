#include "cluster/scrubbing/pack_scanner.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <utility>
#include <vector>

#include "env/device_error.h"
#include "env/posix/hard_link.h"
#include "objects/derived_indexes.h"
#include "objects/lfs_doubt.h"
#include "objects/lfs_store.h"
#include "objects/object_store.h"
#include "objects/store_folders.h"
#include "txn/lfs_records.h"
#include "txn/snapshot.h"

namespace quorate::cluster {
namespace {

using std::chrono::microseconds;

constexpr std::size_t kPieceBytes = 1 << 20;
// A small file or a folder costs the disk as much as so many bytes.
constexpr std::uint64_t kStepBytesMin = 32 << 10;
// The regular pass is in no hurry, and counts the processor time of a step too.
constexpr std::uint64_t kRegularStepBytesMin = 128 << 10;
constexpr std::chrono::minutes kSaveEvery(1);

bool IsPartOfPack(std::string_view name) {
  return name.ends_with(".pack") || name.ends_with(".idx");
}

Error DiffersFromChecksum(const std::string& path) {
  return {Code::kCorruption, path + " does not match its checksum"};
}

// Only a pack that the log can restore has an LSN in its name. A crash may also leave a pack without an index.
bool MayBeTorn(env::FileSystem& files, const std::string& path) {
  const std::string name = "pack" + path.substr(path.rfind('/'));
  return objects::NameOfCopy(name) != name ||
         !files.Exists(path.substr(0, path.rfind('.')) + ".idx");
}

}  // namespace

// Without a readable file a pass begins, which does no harm.
PackScanner::PackScanner(Deps deps) : deps_(std::move(deps)) {
  if (deps_.is_wanted) {
    return;
  }
  const Result<std::string> text = deps_.env.files.ReadFile(deps_.data.scrub());
  std::int64_t last_pass = 0;
  std::int64_t this_pass = 0;
  StorageId storage_id;
  if (std::istringstream words(text ? *text : "");
      words >> last_pass >> this_pass >> storage_id.value) {
    last_pass_ = microseconds(last_pass);
    this_pass_ = microseconds(this_pass);
    storage_id_ = storage_id;
  }
}

std::optional<microseconds> PackScanner::checked_since() const {
  const microseconds since = last_pass_;
  return since.count() == 0 ? std::nullopt : std::optional(since);
}

microseconds PackScanner::counted_since() const {
  const microseconds begun = this_pass_;
  return checked_since().value_or(begun.count() == 0 ? started_ : begun);
}

bool PackScanner::IsDue() const {
  if (deps_.is_wanted) {
    return listed_ || deps_.is_wanted();
  }
  return this_pass_.load().count() != 0 || !checked_since() ||
         deps_.env.wall.HasPassed(last_pass_, deps_.interval);
}

Status PackScanner::Continue(std::uint64_t bytes_max) {
  if (!IsDue()) {
    return Ok();
  }
  deps_.env.rest->Disturb();
  if (!listed_) {
    BeginPass();
  }
  const std::uint64_t step_min = deps_.is_wanted ? kStepBytesMin : kRegularStepBytesMin;
  for (std::uint64_t bytes = 0; bytes < bytes_max;) {
    if (!files_.empty()) {
      bytes += std::max(step_min, QUORATE_TRY(ReadPiece()));
    } else if (!lfs_files_.empty()) {
      bytes += std::max(step_min, QUORATE_TRY(ReadLfsPiece()));
    } else if (lfs_ranges_left_ > 0) {
      QUORATE_TRY(ListNextLfsFiles());
    } else if (!storage_ids_.empty()) {
      bytes += step_min;
      const Status listed = ListNextReplica();
      if (env::IsShortage(listed)) {
        storage_ids_.push_front(storage_id_);
        lfs_ranges_left_ = 0;
      }
      QUORATE_TRY(listed);
    } else {
      last_pass_ = this_pass_.load();
      this_pass_ = microseconds(0);
      storage_id_ = {};
      listed_ = false;
      shared_.clear();
      return Save();
    }
  }
  return deps_.env.clock.Monotonic() - saved_at_ < kSaveEvery ? Ok() : Save();
}

// A replica that is copied here later is checked while it arrives.
void PackScanner::BeginPass() {
  const std::vector<StorageId> storage_ids = deps_.list_replicas();
  storage_ids_.assign(std::ranges::lower_bound(storage_ids, storage_id_), storage_ids.end());
  listed_ = true;
  if (this_pass_.load().count() == 0) {
    this_pass_ = deps_.env.wall.Now();
  }
}

Status PackScanner::ListNextReplica() {
  storage_id_ = storage_ids_.front();
  storage_ids_.pop_front();
  const std::optional<git::ObjectFormat> format = deps_.find_format(storage_id_);
  if (!format) {
    return Ok();
  }
  format_ = *format;
  if (deps_.reads_only_packs) {
    return ListPacks();
  }
  const txn::Snapshot snapshot = QUORATE_TRY(txn::Snapshot::Take(storage_id_, deps_.store));
  lfs_ranges_left_ = QUORATE_TRY(snapshot.HasHadLfsFiles()) ? 256 : 0;
  if (Status listed = objects::CheckFolders(deps_.env.files, deps_.data.partition(storage_id_));
      !listed) {
    if (!env::IsShortage(listed)) {
      deps_.on_suspicion(storage_id_, listed.error());
    }
    return listed;
  }
  QUORATE_TRY(ListPacks());
  const std::string objects = deps_.data.partition(storage_id_) + "/objects";
  if (!deps_.env.files.Exists(objects + "/pack")) {
    return Ok();
  }
  if (const auto indexes = objects::ListDerivedIndexes(deps_.env.files, objects)) {
    files_.insert(files_.end(), indexes->begin(), indexes->end());
  } else {
    deps_.on_damaged_index(storage_id_);
  }
  return Ok();
}

Status PackScanner::ListPacks() {
  const std::string folder = deps_.data.partition(storage_id_) + "/objects/pack";
  Result<std::vector<std::string>> names = deps_.env.files.List(folder);
  if (!names && names.error().code() == Code::kNotFound) {
    return Ok();
  }
  for (const std::string& name : QUORATE_TRY(names)) {
    if (name.starts_with("pack-") && IsPartOfPack(name)) {
      files_.push_back(fmt::format("{}/{}", folder, name));
    }
  }
  return Ok();
}

// What was read under a name says nothing about the file that has taken it.
void PackScanner::ForgetReplacedFiles() {
  if (const std::uint64_t now = deps_.generation(); std::exchange(generation_, now) != now) {
    std::erase_if(shared_, [](const auto& one) { return !one.second.intact; });
    check_.reset();
  }
}

// Returns the bytes that it has read. After a shortage the next call reads the same piece.
Result<std::uint64_t> PackScanner::ReadPiece() {
  ForgetReplacedFiles();
  if (!check_) {
    if (const std::optional<bool> intact = RecallIntact(files_.front())) {
      EndFile(*intact);
      return std::uint64_t{0};
    }
    check_.emplace(format_);
    offset_ = 0;
  }
  const Result<std::string> piece = deps_.env.files.ReadRange(files_.front(), offset_, kPieceBytes);
  if (env::IsShortage(piece)) {
    return piece.error();
  }
  const std::size_t size = piece ? piece->size() : 0;
  if (piece) {
    check_->Update(*piece);
    offset_ += size;
  }
  if (size == kPieceBytes) {
    return size;
  }
  const bool intact = piece && check_->Finish();
  if (piece) {
    Remember(files_.front(), intact);
  }
  EndFile(piece ? Result<bool>(intact) : piece.error());
  return size;
}

void PackScanner::EndFile(const Result<bool>& intact) {
  const std::string& path = files_.front();
  const bool differs = intact && !*intact;
  const bool is_lost = differs || (!intact && env::IsDeviceError(intact.error()));
  if (!(intact && *intact) && !IsPartOfPack(path)) {
    deps_.on_damaged_index(storage_id_);
  } else if ((is_lost && env::HasOtherNames(path)) ||
             (differs && !MayBeTorn(deps_.env.files, path))) {
    deps_.on_damaged_pack(storage_id_, path, differs ? DiffersFromChecksum(path) : intact.error());
  } else if (differs) {
    deps_.on_suspicion(storage_id_, DiffersFromChecksum(path));
  } else if (!intact && intact.error().code() != Code::kNotFound) {  // Else its inventory decides.
    deps_.on_suspicion(storage_id_, intact.error());
  }
  check_.reset();
  files_.pop_front();
}

PackScanner::NameAndSize PackScanner::KeyOf(const std::string& path) const {
  const Result<std::uint64_t> size = deps_.env.files.FileSize(path);
  return {path.substr(path.rfind('/') + 1), size ? *size : 0};
}

// Nothing: this pass has not read the file under another name.
std::optional<bool> PackScanner::RecallIntact(const std::string& path) const {
  const auto found = shared_.empty() ? shared_.end() : shared_.find(KeyOf(path));
  std::error_code gone;
  if (found == shared_.end() || !std::filesystem::equivalent(path, found->second.path, gone)) {
    return std::nullopt;
  }
  return found->second.intact;
}

void PackScanner::Remember(const std::string& path, bool intact) {
  constexpr std::size_t kRememberedMax = 50'000;  // Further files are read under each name.
  if (shared_.size() < kRememberedMax && env::HasOtherNames(path)) {
    shared_.insert_or_assign(KeyOf(path), SharedFile{.path = path, .intact = intact});
  }
}

// From the records, so that a lost file is noticed.
Status PackScanner::ListNextLfsFiles() {
  const std::string prefix = fmt::format("{}{:02x}", txn::kLfsFilePrefix, --lfs_ranges_left_);
  const txn::Snapshot snapshot = QUORATE_TRY(txn::Snapshot::Take(storage_id_, deps_.store));
  return snapshot.ForEachKey(prefix, [&](std::string_view key, std::string_view) {
    const auto id = txn::IdOfLfsFileKey(key);
    if (const Result<bool> keeps = id ? txn::KeepsLfsBytes(snapshot, *id) : false;
        !keeps || *keeps) {
      lfs_files_.push_back(*id);
    }
    return true;
  });
}

Result<std::uint64_t> PackScanner::ReadLfsPiece() {
  const Sha256Digest id = lfs_files_.front();
  const std::string path = deps_.data.partition(storage_id_) + "/" + objects::NameOfLfsFile(id);
  if (!lfs_hasher_) {
    if (const std::optional<bool> intact = RecallIntact(path)) {
      EndLfsFile(path, *intact);
      return std::uint64_t{0};
    }
    lfs_hasher_.emplace();
    offset_ = 0;
  }
  const Result<std::string> piece = deps_.env.files.ReadRange(path, offset_, kPieceBytes);
  if (env::IsShortage(piece)) {
    return piece.error();
  }
  const std::size_t size = piece ? piece->size() : 0;
  lfs_hasher_->Update(piece ? std::string_view(*piece) : "");
  offset_ += size;
  if (size == kPieceBytes) {
    return size;
  }
  const bool intact = piece && lfs_hasher_->Finish() == id;
  if (piece) {
    Remember(path, intact);
  }
  EndLfsFile(path, piece ? Result<bool>(intact) : piece.error());
  return size;
}

void PackScanner::EndLfsFile(const std::string& path, const Result<bool>& intact) {
  if (!intact || !*intact) {
    // It may have been pruned or moved to a bucket since it was listed.
    const Result<txn::Snapshot> now = txn::Snapshot::Take(storage_id_, deps_.store);
    const auto file = now ? txn::KeepsLfsBytes(*now, lfs_files_.front()) : now.error();
    if (intact && (!file || *file)) {
      objects::DoubtLfsFile(path);
      deps_.on_damaged_lfs_file(storage_id_,
                                Error(Code::kCorruption, path + " does not match its id"));
    } else if (!file || *file) {
      deps_.on_suspicion(storage_id_, intact.error());
    }
  }
  lfs_hasher_.reset();
  lfs_files_.pop_front();
}

// Not synced: after a power cut some files are read once more.
Status PackScanner::Save() {
  if (deps_.is_wanted) {
    return Ok();
  }
  saved_at_ = deps_.env.clock.Monotonic();
  return deps_.env.files.WriteFile(deps_.data.scrub(),
                                   fmt::format("{} {} {}\n", last_pass_.load().count(),
                                               this_pass_.load().count(), storage_id_.value));
}

}  // namespace quorate::cluster
