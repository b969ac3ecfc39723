#include "cluster/partition/held_objects.h"

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/partition/partition.h"
#include "git/rules/held_refs.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kReleasedAtOnce = 5000;

Status StageDeletions(std::vector<std::string> names, txn::Transaction& transaction) {
  for (std::string& name : names) {
    QUORATE_TRY(transaction.StageRef(
        {.repository = kFirstRepository, .name = std::move(name), .expected = {}, .value = {}}));
  }
  return Ok();
}

// At most kReleasedAtOnce.
Result<std::vector<std::string>> FindExpiredHolds(const txn::Snapshot& snapshot, Lsn last_old) {
  std::optional<std::set<std::string>> recent;  // Most repositories hold nothing.
  const auto note_recent = [&](const txn::RefEvent& event) {
    if (event.lsn > last_old && git::IsHeldRef(event.name)) {
      recent->insert(event.name);
    }
    return event.lsn > last_old;
  };
  Status read = Ok();
  std::vector<std::string> expired;
  QUORATE_TRY(snapshot.ForEachRef(kFirstRepository, git::kHeldRefPrefix, [&](const txn::Ref& ref) {
    if (!recent) {
      recent.emplace();
      read = snapshot.ForEachEvent(kFirstRepository, note_recent);
    }
    if (!recent->contains(ref.name)) {
      expired.push_back(ref.name);
    }
    return read && expired.size() < kReleasedAtOnce;
  }));
  QUORATE_TRY(read);
  return expired;
}

}  // namespace

Status ReleaseHeldUpTo(txn::TransactionManager& transactions, Lsn last_old) {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    std::vector<std::string> expired =
        QUORATE_TRY(FindExpiredHolds(transaction.snapshot(), last_old));
    return expired.empty() ? transaction.Abort() : StageDeletions(std::move(expired), transaction);
  };
  while (QUORATE_TRY(txn::RunTransaction(transactions, {}, stage)).lsn != Lsn{}) {
  }
  return Ok();
}

Status StageReleaseOf(const objects::DropPlan& plan, txn::Transaction& transaction) {
  std::vector<std::string> names;
  QUORATE_TRY(transaction.snapshot().ForEachRef(kFirstRepository, git::kHeldRefPrefix,
                                                [&](const txn::Ref& ref) {
                                                  if (plan.Contains(ref.value.id)) {
                                                    names.push_back(ref.name);
                                                  }
                                                  return true;
                                                }));
  return StageDeletions(std::move(names), transaction);
}

}  // namespace quorate::cluster
