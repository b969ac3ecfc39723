#include "service/push/default_branch.h"

#include <optional>

#include "cluster/common/head_choice.h"

namespace quorate::service {

Status StageHeadIsChosen(txn::Transaction& transaction) {
  return transaction.StageKey(std::string(cluster::kHeadChoiceKey), std::nullopt,
                              std::string(cluster::kHeadIsChosen));
}

Result<bool> IsHeadChosen(const txn::Snapshot& snapshot) {
  return QUORATE_TRY(snapshot.FindKey(cluster::kHeadChoiceKey)) == cluster::kHeadIsChosen;
}

Result<bool> IsHeadRecentGuess(const txn::Snapshot& snapshot, RepositoryId repository,
                               std::chrono::microseconds now) {
  if (QUORATE_TRY(snapshot.FindKey(cluster::kHeadChoiceKey)) != cluster::kHeadIsOpen) {
    return false;
  }
  // Imports and restores move HEAD and leave the key, so the history decides.
  std::optional<Lsn> last_move;
  Lsn first_branch;
  bool is_recent = true;
  QUORATE_TRY(snapshot.ForEachEvent(repository, [&](const txn::RefEvent& event) {
    if (event.name == "HEAD" && !last_move) {
      last_move = event.lsn;
    } else if (event.name.starts_with("refs/heads/")) {
      first_branch = event.lsn;
    }
    is_recent = std::chrono::abs(now - std::chrono::microseconds(event.time_unix_micros)) <
                std::chrono::days(1);
    return is_recent;
  }));
  return is_recent && last_move == first_branch;
}

Result<bool> HasBranches(const txn::Snapshot& snapshot, RepositoryId repository) {
  bool any = false;
  QUORATE_TRY(snapshot.ForEachRef(repository, "refs/heads/", [&any](const txn::Ref&) {
    any = true;
    return false;
  }));
  return any;
}

std::string FullBranchName(std::string_view name) {
  return std::string(name.starts_with("refs/") ? "" : "refs/heads/").append(name);
}

}  // namespace quorate::service
