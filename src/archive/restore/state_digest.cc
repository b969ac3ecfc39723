#include "archive/restore/state_digest.h"

#include <fmt/format.h>

#include <optional>
#include <string_view>
#include <vector>

#include "archive/format/words.h"
#include "archive/restore/replay.h"
#include "base/check.h"
#include "base/digest.h"
#include "git/object/lfs_pointer.h"
#include "txn/changes.h"
#include "txn/lfs_records.h"

namespace quorate::archive {
namespace {

constexpr std::size_t kUndoneAtOnce = 1000;

void ToggleItem(std::string& sum, std::string_view name, std::string_view value) {
  const Sha256Digest digest = Sha256(fmt::format("{} {}", Word(name), value));
  for (std::size_t i = 0; i < sum.size(); ++i) {
    sum[i] = static_cast<char>(sum[i] ^ digest.view()[i]);
  }
}

void ToggleRef(StateDigest& state, std::string_view name,
               const std::optional<txn::RefValue>& value) {
  if (value) {
    ToggleItem(state.refs, name, value->symref.empty() ? value->id.ToHex() : value->symref);
  }
}

void ToggleConfig(StateDigest& state, std::string_view name,
                  const std::vector<std::string>& values) {
  for (std::size_t i = 0; i < values.size(); ++i) {
    ToggleItem(state.config, name, fmt::format("{} {}", i, values[i]));
  }
}

// The key of a file stands for its bytes.
void ToggleLfs(StateDigest& state, std::string_view key, std::optional<std::string_view> value) {
  if (value) {
    ToggleItem(state.lfs, key, key.starts_with(txn::kLfsFilePrefix) ? "" : *value);
  }
}

void UndoChange(StateDigest& state, const txn::CommittedChange& change) {
  for (const txn::CommittedChange::Move& move : change.moves) {
    ToggleRef(state, move.name, move.after);
    ToggleRef(state, move.name, move.before);
  }
  for (const txn::CommittedChange::ConfigMove& move : change.configs) {
    ToggleConfig(state, move.name, move.after);
    ToggleConfig(state, move.name, move.before);
  }
  for (const txn::CommittedChange::LfsMove& move : change.lfs) {
    ToggleLfs(state, move.key, move.after);
    ToggleLfs(state, move.key, move.before);
  }
}

Result<StateDigest> DigestOfPresent(const txn::Snapshot& snapshot, RepositoryId repository) {
  const std::string zero(Sha256Digest().view());
  StateDigest state{.refs = zero, .config = zero, .lfs = zero};
  if (const auto info = QUORATE_TRY(snapshot.FindRepository(repository))) {
    ToggleRef(state, "HEAD", info->head);
  }
  QUORATE_TRY(snapshot.ForEachRef(repository, "", [&state](const txn::Ref& ref) {
    ToggleRef(state, ref.name, ref.value);
    return true;
  }));
  QUORATE_TRY(snapshot.ForEachConfig(repository, "", [&state](const git::ConfigEntry& entry) {
    ToggleConfig(state, entry.name, entry.values);
    return true;
  }));
  QUORATE_TRY(snapshot.ForEachKey(txn::kLfsKeyPrefix,
                                  [&state](std::string_view key, std::string_view value) {
                                    ToggleLfs(state, key, value);
                                    return true;
                                  }));
  return state;
}

}  // namespace

Result<StateDigest> DigestOfState(const txn::Snapshot& snapshot, RepositoryId repository, Lsn at) {
  QUORATE_CHECK(at <= snapshot.lsn());
  StateDigest state = QUORATE_TRY(DigestOfPresent(snapshot, repository));
  for (txn::Consumer reader{.repository = repository, .name = "", .acknowledged = at};;) {
    const std::vector<txn::CommittedChange> later =
        QUORATE_TRY(txn::ReadChanges(snapshot, reader, kUndoneAtOnce));
    if (later.empty()) {
      return state;
    }
    for (const txn::CommittedChange& change : later) {
      UndoChange(state, change);
    }
    reader.acknowledged = later.back().lsn;
  }
}

Result<StateDigest> DigestOfRestored(const txn::Snapshot& snapshot, RepositoryId repository) {
  StateDigest state = QUORATE_TRY(DigestOfPresent(snapshot, repository));
  QUORATE_TRY(snapshot.ForEachKey(kLostKeys, [&state](std::string_view key, std::string_view) {
    if (const auto id = git::ParseLfsId(key.substr(kLostKeys.size()))) {
      ToggleLfs(state, txn::LfsFileKey(*id), "");
    }
    return true;
  }));
  return state;
}

Status CompareStates(const StateDigest& restored, const StateDigest& live, Lsn at) {
  const std::string_view part = restored.refs != live.refs       ? "references"
                                : restored.config != live.config ? "settings"
                                : restored.lfs != live.lfs       ? "LFS files or locks"
                                                                 : "";
  if (part.empty()) {
    return Ok();
  }
  return Error(Code::kCorruption,
               fmt::format("the restored {} differ from those that the server had at entry {}",
                           part, at.value));
}

}  // namespace quorate::archive
