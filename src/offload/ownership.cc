#include "offload/ownership.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "cluster/common/versions.h"
#include "offload/records.h"

namespace quorate::offload {
namespace {

constexpr const char* kMarkerName = "quorate-lfs";
constexpr std::string_view kMarkerHeading = "quorate lfs 1 ";
constexpr std::chrono::seconds kHangsAfter(30);

// Until the claim is complete, the number of the claiming node follows the id.
bool IsClaimed(const std::optional<std::string>& record) {
  return record && !record->contains(' ');
}

std::string IdIn(const std::string& record) {
  return record.substr(0, record.find(' '));
}

}  // namespace

std::string Ownership::MarkerFor(const std::string& id) const {
  return fmt::format("{}{} {}\n", kMarkerHeading, id, place_.files.FingerprintFor(id));
}

Status Ownership::Establish() {
  MutexLock lock(mutex_);
  establishing_since_ = place_.clock.Monotonic();
  lock.Unlock();
  const auto establish = [this]() -> Status {
    QUORATE_TRY(Claim());
    QUORATE_TRY(Compare());
    // No write begins before the first success.
    QUORATE_TRY(has_tidied_ ? Ok() : archive::RemoveUnfinishedLfsCopies(place_.files.plain()));
    has_tidied_ = true;
    return Ok();
  };
  const Status established = establish();
  lock.Lock();
  establishing_since_.reset();
  return *(last_ = established);
}

Status Ownership::Check() {
  Status compared = Compare();
  if (!compared) {
    const MutexLock lock(mutex_);
    last_ = compared;
  }
  return compared;
}

Status Ownership::Claim() {
  cluster::Node& node = place_.node;
  if (IsClaimed(QUORATE_TRY(QUORATE_TRY(node.meta().LocalSnapshot()).FindKey(kIdKey))) ||
      !node.meta().status().leading) {
    return Ok();
  }
  std::optional<std::string> record = QUORATE_TRY(QUORATE_TRY(place_.AwaitMeta()).FindKey(kIdKey));
  const auto commit = [&](const std::string& value) -> Status {
    return archive::CommitKeys(node.meta(), {{kIdKey, value}}, place_.cancelled,
                               {{kIdKey, std::exchange(record, value)}});
  };
  if (IsClaimed(record)) {
    return Ok();
  }
  if (!record || QUORATE_TRY(place_.files.ReadPlain(kMarkerName)) != MarkerFor(IdIn(*record))) {
    QUORATE_TRY(CheckIsEmpty());
    if (const Status raised = node.version().Require(cluster::kVersionOfLfsBucket); !raised) {
      return Error(Code::kConflict, raised.error().message());
    }
    // An earlier leader may have written its id into a folder that only it can see.
    if (const std::string claimant = fmt::format(" {}", node.id().value);
        !record || !record->ends_with(claimant)) {
      env::Random& random = node.metadata().random;
      QUORATE_TRY(commit(fmt::format("{:016x}{:016x}{}", random.Next(), random.Next(), claimant)));
    }
    const std::string marker = MarkerFor(IdIn(record.value_or("")));
    QUORATE_TRY(place_.files.plain().Write(kMarkerName, marker));
    if (QUORATE_TRY(place_.files.ReadPlain(kMarkerName)) != marker) {
      return Error(Code::kConflict, "another cluster has just claimed " + place_.files.address());
    }
  }
  return commit(IdIn(record.value_or("")));
}

Status Ownership::CheckIsEmpty() {
  const std::vector<archive::ListedFile> names = QUORATE_TRY(place_.files.plain().List(""));
  if (std::ranges::all_of(
          names, [](const archive::ListedFile& file) { return file.name == "lost+found"; })) {
    return Ok();
  }
  const bool is_claimed =
      std::ranges::contains(names, std::string_view(kMarkerName), &archive::ListedFile::name);
  return Error(
      Code::kInvalidArgument,
      fmt::format("{} {}; lfs.target needs an empty prefix or folder", place_.files.address(),
                  is_claimed ? "belongs to another cluster or another lfs.key_file, or to the "
                               "cluster from which this one was restored"
                             : "has other files"));
}

Status Ownership::Compare() {
  const std::optional<std::string> record =
      QUORATE_TRY(QUORATE_TRY(place_.node.meta().LocalSnapshot()).FindKey(kIdKey));
  if (!record || !IsClaimed(record)) {
    return Error(Code::kConflict, "the leader of partition 1 has yet to claim it");
  }
  const std::optional<std::string> marker = QUORATE_TRY(place_.files.ReadPlain(kMarkerName));
  if (marker == MarkerFor(*record)) {
    const MutexLock lock(mutex_);
    id_ = *record;
    return Ok();
  }
  const char* const why = !marker ? "lacks the file quorate-lfs, so it is not mounted, not shared "
                                    "by all nodes, or the wrong place"
                          : marker->starts_with(std::string(kMarkerHeading) + *record)
                              ? "was written with another lfs.key_file"
                              : "belongs to another cluster";
  return Error(Code::kInvalidArgument, fmt::format("{} {}", place_.files.address(), why));
}

std::optional<Status> Ownership::last() const {
  const MutexLock lock(mutex_);
  if (establishing_since_ && place_.clock.Monotonic() - *establishing_since_ > kHangsAfter) {
    return Error(Code::kUnavailable, place_.files.address() + " does not answer");
  }
  return last_;
}

Status Ownership::CheckLast() const {
  return last().value_or(Error(Code::kConflict, "the node is starting"));
}

std::string Ownership::id() const {
  const MutexLock lock(mutex_);
  return id_;
}

Status Ownership::Adopt() {
  const txn::Snapshot meta = QUORATE_TRY(place_.AwaitMeta());
  if (Compare()) {
    return Ok();
  }
  const std::optional<std::string> present = QUORATE_TRY(meta.FindKey(kIdKey));
  archive::KeyValues values = {{kIdKey, std::nullopt}};
  if (present && IsClaimed(present)) {
    values[std::string(kFormerIdKeys) + *present] = "1";
  }
  const std::optional<std::string> marker = QUORATE_TRY(place_.files.ReadPlain(kMarkerName));
  QUORATE_TRY(ForEachRecord(meta, kFormerIdKeys, [&](std::string_view id, std::string_view) {
    if (marker == MarkerFor(std::string(id))) {
      values[kIdKey] = id;
    }
    return Ok();
  }));
  QUORATE_TRY(values[kIdKey] ? Ok() : CheckIsEmpty());
  return archive::CommitKeys(place_.node.meta(), values, place_.cancelled, {{kIdKey, present}});
}

}  // namespace quorate::offload
