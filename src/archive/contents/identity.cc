#include "archive/contents/identity.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "archive/contents/positions.h"
#include "archive/format/words.h"
#include "txn/blocking.h"

namespace quorate::archive {
namespace {

constexpr const char* kIdKey = cluster::kArchiveIdKey;

std::string KnownKeyOf(const std::string& id) {
  return "archive/known/" + id;
}

// One word for all spellings of an address.
std::string PlaceOf(const std::string& address) {
  return Word((std::filesystem::path(address) / "").lexically_normal().string());
}

bool HasPlace(const std::optional<std::string>& places, const std::string& address) {
  return places && std::ranges::count(WordsOf(*places), PlaceOf(address)) > 0;
}

}  // namespace

std::string ArchiveIdentity::id() const {
  const MutexLock lock(mutex_);
  return id_;
}

Result<ArchiveIdentity::Recorded> ArchiveIdentity::ReadRecorded(const txn::Snapshot& meta) {
  Recorded recorded{.text = QUORATE_TRY(meta.FindKey(kIdKey))};
  const std::string text = recorded.text.value_or("");
  if (const std::vector<std::string_view> words = WordsOf(text); words.size() >= 3) {
    recorded.begins = words[0] == "begins";
    recorded.id = words[1];
    recorded.address = text.substr(words[0].size() + words[1].size() + 2);
  }
  return recorded;
}

Status ArchiveIdentity::CheckIsOwn(const ArchiveFiles& files, const cluster::Metadata& metadata) {
  const std::string found = QUORATE_TRY(files.ReadId());
  const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(metadata.meta));
  return !found.empty() && QUORATE_TRY(ReadRecorded(meta)).id == found
             ? Ok()
             : Status(
                   Error(Code::kInvalidArgument,
                         fmt::format("{} is not the archive of this cluster; is its disk mounted?",
                                     files.address())));
}

Status ArchiveIdentity::Check() {
  std::string found = QUORATE_TRY(deps_.files.ReadId());
  if (const std::string own = id(); !own.empty()) {
    const Recorded recorded =
        QUORATE_TRY(ReadRecorded(QUORATE_TRY(deps_.metadata.meta.LocalSnapshot())));
    if (found == own && recorded.id != own) {
      return Error(Code::kInvalidArgument,
                   fmt::format("another node writes to {}; give every node the same [backup] "
                               "target, and start it again",
                               recorded.address));
    }
    return found == own ? Ok() : Status(NotThere());
  }
  if (found.empty()) {
    const txn::Snapshot meta =
        QUORATE_TRY(txn::AwaitSnapshot(deps_.metadata.meta, deps_.cancelled));
    const Recorded recorded = QUORATE_TRY(ReadRecorded(meta));
    found = QUORATE_TRY(Begin(meta, recorded));
  }
  QUORATE_TRY(Adopt(found));
  QUORATE_TRY(txn::AwaitSnapshot(deps_.metadata.meta, deps_.cancelled));  // For the next check.
  const MutexLock lock(mutex_);
  id_ = found;
  return Ok();
}

// Returns the id that is there afterwards. Another cluster may have begun its own archive at the same time.
Result<std::string> ArchiveIdentity::Begin(const txn::Snapshot& meta, const Recorded& recorded) {
  const std::string& address = deps_.files.address();
  const std::optional<std::string> places = QUORATE_TRY(meta.FindKey(KnownKeyOf(recorded.id)));
  const bool is_here =
      recorded.text && (PlaceOf(recorded.address) == PlaceOf(address) || HasPlace(places, address));
  if (is_here && !recorded.begins) {
    const std::string found =
        QUORATE_TRY(deps_.files.ReadId());  // Another node may have begun it just now.
    return found.empty() ? Result<std::string>(NotThere()) : found;
  }
  std::string id = recorded.id;
  if (!is_here) {
    id = fmt::format("{:016x}{:016x}", deps_.random.Next(), deps_.random.Next());
    KeyValues values = {{kIdKey, fmt::format("begins {} {}", id, address)}};
    if (recorded.text && !places) {
      values[KnownKeyOf(recorded.id)] = PlaceOf(recorded.address);
    }
    QUORATE_TRY(
        CommitKeys(deps_.metadata.meta, values, deps_.cancelled, {{kIdKey, recorded.text}}));
  }
  QUORATE_TRY(deps_.files.WriteId(id));
  deps_.logger.Info("archive begun", {{"archive", address}});
  return deps_.files.ReadId();
}

Status ArchiveIdentity::Adopt(const std::string& found) {
  const std::string& address = deps_.files.address();
  const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(deps_.metadata.meta, deps_.cancelled));
  const Recorded recorded = QUORATE_TRY(ReadRecorded(meta));
  const std::optional<std::string> places = QUORATE_TRY(meta.FindKey(KnownKeyOf(found)));
  if (found.empty() || (recorded.id != found && !places)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{} has the archive of another cluster, or an earlier one; a new "
                             "archive needs an empty location",
                             address));
  }
  KeyValues values;
  if (recorded.id != found || recorded.begins) {
    values[kIdKey] = fmt::format("has {} {}", found, address);
  }
  if (!HasPlace(places, address)) {
    values[KnownKeyOf(found)] = places ? *places + " " + PlaceOf(address) : PlaceOf(address);
  }
  return values.empty() ? Ok()
                        : CommitKeys(deps_.metadata.meta, values, deps_.cancelled,
                                     {{kIdKey, recorded.text}, {KnownKeyOf(found), places}});
}

Status ArchiveIdentity::CheckMounted() const {
  if (IsBucket(deps_.files.address())) {
    return Ok();
  }
  const Result<std::string> found = deps_.files.ReadId();
  return found && *found == id() ? Ok() : Status(NotThere());
}

Error ArchiveIdentity::NotThere() const {
  const std::string& address = deps_.files.address();
  return IsBucket(address)
             ? Error(Code::kInvalidArgument,
                     fmt::format("{} does not have the archive of this cluster any more; choose "
                                 "another location",
                                 address))
             : Error(Code::kUnavailable,
                     fmt::format("{} is not the archive of this cluster; is its disk mounted?",
                                 address));
}

}  // namespace quorate::archive
