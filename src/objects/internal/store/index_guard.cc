#include "objects/internal/store/index_guard.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "env/device_error.h"
#include "objects/derived_indexes.h"
#include "objects/internal/files/pack_files.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {

std::vector<std::string> WithoutDerivedIndexes(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(),
                   {"-c", "core.commitGraph=false", "-c", "core.multiPackIndex=false"});
  return arguments;
}

bool IsUntrustedBitmap(env::FileSystem& files, const std::string& path) {
  constexpr std::size_t kFlagsAt = 7;
  constexpr int kHasNameHashes = 4;
  const Result<std::string> flags = files.ReadRange(path, kFlagsAt, 1);
  return flags && !flags->empty() && (flags->front() & kHasNameHashes) != 0;
}

// The bitmap goes last, so that the next opening repeats an interrupted removal.
Status IndexGuard::RemoveUntrusted() {
  for (const std::string& name : QUORATE_TRY(context_.files.ListIfPresent(context_.packs()))) {
    if (const std::string path = context_.packs() + "/" + name;
        name.ends_with(".bitmap") && IsUntrustedBitmap(context_.files, path)) {
      QUORATE_TRY(context_.files.RemoveAll(context_.packs() + "/multi-pack-index"));
      QUORATE_TRY(context_.files.RemoveAll(path));
    }
  }
  return Ok();
}

Status IndexGuard::Verify() {
  const MutexLock lock(mutex_);
  return VerifyLocked();
}

// Clones call it, so it takes no lock that housekeeping holds for minutes.
Status IndexGuard::VerifyOnce() {
  const MutexLock lock(first_mutex_);
  return verified_ ? Ok() : Verify();
}

Status IndexGuard::Discard(const Error& why) {
  const MutexLock lock(mutex_);
  distrusts_checksums_ = true;
  return DiscardLocked(why);
}

Status IndexGuard::Renew(const std::function<Status()>& write) {
  QUORATE_TRY(VerifyOnce());  // From now on, no clone waits for mutex_.
  const MutexLock lock(mutex_);
  QUORATE_TRY(VerifyLocked());
  return write();
}

Result<bool> IndexGuard::AreIncomplete() const {
  const std::vector<std::string> paths =
      QUORATE_TRY(ListDerivedIndexes(context_.files, context_.objects()));
  const auto has = [&paths](std::string_view suffix) {
    return std::ranges::any_of(
        paths, [suffix](const std::string& path) { return path.ends_with(suffix); });
  };
  return has("/multi-pack-index") && !(has(".bitmap") && has(".graph"));
}

Status IndexGuard::FindDamage() const {
  for (const std::string& path :
       QUORATE_TRY(ListDerivedIndexes(context_.files, context_.objects()))) {
    QUORATE_TRY(VerifyChecksum(context_.files, context_.format, path));
  }
  if (context_.graphs.HasForeignFilters()) {
    return Error(Code::kCorruption, "the commit-graph was written on another kind of processor");
  }
  // An older version of the file has a valid checksum.
  for (const std::string& pack : ReadMultiPackIndex(context_.files, context_.packs()).packs) {
    if (!context_.files.Exists(context_.packs() + "/" + pack + ".pack")) {
      return Error(Code::kCorruption, "the multi-pack index names " + pack + ", which is not here");
    }
  }
  return Ok();
}

Status IndexGuard::VerifyLocked() {
  if (const Status intact = FindDamage(); !intact) {
    QUORATE_TRY(env::IsShortage(intact) ? intact : DiscardLocked(intact.error()));
  }
  verified_ = true;
  return Ok();
}

// A running process keeps the files that it has opened, and does without the others.
Status IndexGuard::DiscardLocked(const Error& why) {
  QUORATE_TRY(context_.graphs.Remove());
  for (const std::string& path :
       QUORATE_TRY(ListDerivedIndexes(context_.files, context_.objects()))) {
    QUORATE_TRY(context_.files.RemoveAll(path));
  }
  context_.owner.on_indexes_discarded(why);
  return Ok();
}

}  // namespace quorate::objects::internal
