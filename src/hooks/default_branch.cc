#include "hooks/default_branch.h"

#include <algorithm>
#include <utility>

namespace quorate::hooks {
namespace {

// Undoes the events after `lsn`. They are few unless a receiver is behind, whereas Snapshot::FindRefAt() would read the
// whole history for a HEAD that never changed.
Result<std::optional<txn::RefValue>> Rewind(const txn::Snapshot& snapshot, RepositoryId repository,
                                            const std::string& name,
                                            std::optional<txn::RefValue> value, Lsn lsn) {
  QUORATE_TRY(snapshot.ForEachEvent(repository, [&](const txn::RefEvent& event) {
    if (event.lsn > lsn && event.name == name) {
      value = event.before;
    }
    return event.lsn > lsn;
  }));
  return value;
}

Result<DefaultBranch> ReadDefaultBranch(const txn::Snapshot& snapshot, RepositoryId repository,
                                        Lsn lsn) {
  const auto info = QUORATE_TRY(snapshot.FindRepository(repository));
  if (!info) {
    return DefaultBranch{};
  }
  const auto head = QUORATE_TRY(Rewind(snapshot, repository, "HEAD", info->head, lsn));
  if (!head || head->symref.empty()) {
    return DefaultBranch{};
  }
  const auto now = QUORATE_TRY(snapshot.FindRef(repository, head->symref));
  const auto then = QUORATE_TRY(Rewind(snapshot, repository, head->symref, now, lsn));
  return DefaultBranch{.name = head->symref, .tip = TipOf(then)};
}

}  // namespace

std::optional<git::ObjectId> TipOf(const std::optional<txn::RefValue>& value) {
  return value && value->symref.empty() ? std::optional(value->id) : std::nullopt;
}

Result<DefaultBranch> DefaultBranchAfter(const txn::Snapshot& snapshot, RepositoryId repository,
                                         const txn::CommittedChange& change,
                                         std::optional<DefaultBranch> previous) {
  const auto moves_head = [](const txn::CommittedChange::Move& move) {
    return move.name == "HEAD";
  };
  if (!previous || std::ranges::any_of(change.moves, moves_head)) {
    return ReadDefaultBranch(snapshot, repository, change.lsn);
  }
  for (const txn::CommittedChange::Move& move : change.moves) {
    if (move.name == previous->name) {
      previous->tip = TipOf(move.after);
    }
  }
  return *std::move(previous);
}

}  // namespace quorate::hooks
