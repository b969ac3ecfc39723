#include "git/object/fsck_levels.h"

#include <absl/strings/ascii.h>

#include <algorithm>

#include "base/bytes.h"

namespace quorate::git {
namespace {

constexpr std::array<std::string_view, 3> kLevelNames = {"ignore", "warn", "error"};

std::string_view NameOf(FsckLevel level) {
  return kLevelNames.at(static_cast<std::size_t>(level));
}

// Git's level if it checks everything.
FsckLevel StrictLevel(FsckKind kind) {
  switch (kind) {
    case FsckKind::kUnreadable:
    case FsckKind::kHarmful:
    case FsckKind::kUntidy:
      return FsckLevel::kError;
    case FsckKind::kRemark:
      return FsckLevel::kWarn;
    case FsckKind::kOptional:
      break;
  }
  return FsckLevel::kIgnore;
}

FsckLevel FirstLevel(FsckKind kind, std::optional<bool> fsck_objects) {
  if (fsck_objects.value_or(false)) {
    return StrictLevel(kind);
  }
  const bool refuses =
      kind == FsckKind::kUnreadable || (kind == FsckKind::kHarmful && !fsck_objects.has_value());
  return refuses ? FsckLevel::kError : FsckLevel::kIgnore;
}

bool IsSameWord(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, {}, absl::ascii_tolower, absl::ascii_tolower);
}

}  // namespace

FsckLevels::FsckLevels(std::optional<bool> fsck_objects) {
  std::ranges::transform(kFsckMessages, levels_.begin(), [fsck_objects](const FsckMessage& m) {
    return FirstLevel(m.kind, fsck_objects);
  });
}

Status FsckLevels::Apply(const FsckChange& change) {
  const auto* const message = std::ranges::find_if(
      kFsckMessages, [&change](const FsckMessage& m) { return IsSameWord(m.id, change.id); });
  if (message == kFsckMessages.end()) {
    return Error(Code::kInvalidArgument,
                 "git fsck has no message '" + Printable(change.id) + "'; git-fsck(1) lists them");
  }
  const auto* const level = std::ranges::find(kLevelNames, change.level);
  if (level == kLevelNames.end()) {
    return Error(Code::kInvalidArgument, "the level of " + std::string(message->id) + " is '" +
                                             Printable(change.level) +
                                             "'; it must be error, warn or ignore");
  }
  if (message->kind != FsckKind::kUnreadable) {
    levels_.at(static_cast<std::size_t>(message - kFsckMessages.begin())) =
        static_cast<FsckLevel>(level - kLevelNames.begin());
  }
  return Ok();
}

FsckLevels FsckLevels::Of(const std::vector<FsckChange>& server, const FsckRules& repository) {
  FsckLevels levels(repository.fsck_objects);
  if (!repository.fsck_objects.has_value()) {
    levels.ApplyAll(server);
  }
  levels.ApplyAll(repository.changes);
  return levels;
}

void FsckLevels::ApplyAll(const std::vector<FsckChange>& changes) {
  for (const FsckChange& change : changes) {
    // The state may have an invalid change that was never checked. Skip it.
    static_cast<void>(Apply(change));
  }
}

std::string FsckLevels::IndexPackOption() const {
  std::string option = "--strict";
  for (std::size_t i = 0; i < levels_.size(); ++i) {
    if (levels_.at(i) != StrictLevel(kFsckMessages.at(i).kind)) {
      option += (option.ends_with("--strict") ? "=" : ",") + std::string(kFsckMessages.at(i).id) +
                "=" + std::string(NameOf(levels_.at(i)));
    }
  }
  return option;
}

}  // namespace quorate::git
