#include "cluster/recovery/recovery_result.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "base/fault_point.h"
#include "cluster/recovery/recovery.h"
#include "cluster/repositories/open_now.h"
#include "cluster/rpc/wait_until_current.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kPlannedGroupTimeout(2);
constexpr std::chrono::seconds kCheckRoundMax(5);
constexpr std::size_t kWarningsOfAKind = 20;

Status RaiseNextPartition(txn::TransactionManager& meta, PartitionId at_least) {
  return txn::StatusOf(txn::RunTransaction(meta, {}, [at_least](txn::Transaction& transaction) {
    return StageNextPartition(transaction, at_least);
  }));
}

// The plan has not named folders without records, nor what a summary without `compared` omits.
Status SetStraysAside(const txn::Snapshot& meta, const DataDirectory& data,
                      const log::LogStore& logs, LocalRecords& records) {
  std::set<PartitionId> named = {kMetaPartition};
  for (const auto& [name, record] : QUORATE_TRY(ReadCatalog(meta))) {
    named.insert(record.partition);
  }
  std::vector<StorageId> storage_ids = QUORATE_TRY(logs.StorageIds());
  const std::vector<StorageId> folders = QUORATE_TRY(data.PartitionDirectories());
  storage_ids.insert(storage_ids.end(), folders.begin(), folders.end());
  const std::vector<StorageId> aside = records.SetAside();
  // Other storage ids are unfinished copies.
  std::erase_if(storage_ids, [&](StorageId storage_id) {
    const PartitionId partition = PartitionOf(storage_id);
    return named.contains(partition) || (records.StoredAs(partition) != storage_id &&
                                         !std::ranges::binary_search(aside, storage_id));
  });
  for (const StorageId storage_id : storage_ids) {
    QUORATE_TRY(records.FindUnchosen(storage_id) ? Ok() : records.SaveUnchosen(storage_id));
  }
  return Ok();
}

Result<std::string> FindMissingChange(txn::TransactionManager& group, const PlannedGroup& planned) {
  QUORATE_TRY(internal::WaitUntilCurrent(group, kPlannedGroupTimeout));
  const txn::Snapshot state = QUORATE_TRY(group.LocalSnapshot());
  const Containment has =
      QUORATE_TRY(HasApplied(state, {.lsn = planned.lsn, .hash = planned.hash}));
  return has == Containment::kNo ? fmt::format("lacks the change of entry {}", planned.lsn.value)
                                 : std::string();
}

std::string JoinSome(std::vector<std::string> items) {
  if (const std::size_t count = items.size(); count > kWarningsOfAKind) {
    items.resize(kWarningsOfAKind);
    items.push_back(fmt::format("and {} more", count - kWarningsOfAKind));
  }
  return fmt::format("{}", fmt::join(items, "; "));
}

}  // namespace

Status PrepareRecoveredNode(txn::TransactionManager& meta, DataDirectory& data,
                            const log::LogStore& logs, LocalRecords& records) {
  // Without the record of the recovery, the first start is over already.
  if (const auto next = QUORATE_TRY(records.ReadFirstStart()); next && records.recovery()) {
    // That also applies the end of the log. Any other survivor has just copied the catalog.
    QUORATE_TRY(*next == PartitionId{} ? Ok() : RaiseNextPartition(meta, *next));
    QUORATE_FAULT("cluster.recover_before_strays");
    QUORATE_TRY(SetStraysAside(QUORATE_TRY(meta.LocalSnapshot()), data, logs, records));
    QUORATE_TRY(records.ForgetFirstStart());
  }
  for (const auto& [storage_id, name] : records.Unchosen()) {
    data.MoveUnchosen(storage_id);
  }
  return Ok();
}

// Groups without a leader must not keep the others waiting, so each round begins where the last one has ended.
Status RecoveryCheck::Poll() {
  const std::map<PartitionId, PlannedGroup> planned = deps_.records.planned();
  const std::chrono::nanoseconds end = deps_.env.clock.Monotonic() + kCheckRoundMax;
  for (auto at = planned.upper_bound(std::exchange(last_, {})); at != planned.end(); ++at) {
    auto [partition, group] = std::pair<PartitionId, PlannedGroup>(*at);
    if (!group.difference.empty()) {
      continue;
    }
    Result<std::string> found = FindDifference(partition, group);
    if (!found && found.error().code() == Code::kCorruption) {
      found = "cannot be read: " + found.error().message();
    }
    if (found && found->empty()) {
      QUORATE_TRY(deps_.records.SavePlanned(partition, std::nullopt));
    } else if (found) {
      group.difference = *found;
      deps_.env.logger.Fail(
          "the result of the recovery differs from its plan",
          {{"repository",
            NameOfPartition(partition, deps_.catalog.FindName(partition).value_or(""))},
           {"partition", partition.value},
           {"reason", group.difference}});
      QUORATE_TRY(deps_.records.SavePlanned(partition, group));
    }
    if (deps_.env.clock.Monotonic() > end) {
      last_ = partition;
      break;
    }
  }
  return Ok();
}

Result<std::string> RecoveryCheck::FindDifference(PartitionId partition,
                                                  const PlannedGroup& planned) {
  if (partition == kMetaPartition) {
    return FindMissingChange(deps_.meta, planned);
  }
  // The catalog is checked too. If it has its planned changes, only a later deletion can have removed the name.
  auto named = deps_.catalog.FindNamed(partition);
  if (!named) {
    QUORATE_TRY(internal::WaitUntilCurrent(deps_.meta, kPlannedGroupTimeout));
    named = deps_.catalog.FindNamed(partition);
  }
  if (!named) {
    return std::string();
  }
  if (planned.identity != 0 &&
      planned.identity != DigestOfIdentity(named->second.identity, named->first)) {
    return std::string("has the partition of another repository");
  }
  // A replica leaves only after its group has copied it.
  if (!deps_.repositories.HasReplica(partition)) {
    return std::string();
  }
  deps_.repositories.WakeAndCampaign(partition);
  const std::shared_ptr<Repository> repository =
      QUORATE_TRY(internal::OpenNow(deps_.repositories, partition));
  return FindMissingChange(repository->transactions(), planned);
}

RecoveryReport ReportRecovery(const LocalRecords& records, const DataDirectory& data,
                              const Catalog& catalog) {
  const auto present_name = [&catalog](PartitionId partition) {
    return NameOfPartition(partition, catalog.FindName(partition).value_or(""));
  };
  RecoveryReport report;
  for (const StorageId storage_id : records.SetAside()) {
    const PartitionId partition = PartitionOf(storage_id);
    if (records.StoredAs(partition) == storage_id) {
      continue;  // It has moved away, and hands its LFS files over.
    }
    const std::optional<std::string> unchosen = records.FindUnchosen(storage_id);
    const std::string folder = unchosen ? data.unchosen(storage_id) : data.partition(storage_id);
    report.set_aside.push_back(
        {.partition = partition,
         .repository = unchosen ? NameOfPartition(partition, *unchosen) : present_name(partition),
         .path = partition == kMetaPartition ? std::string() : folder,
         .unchosen = unchosen.has_value()});
  }
  for (const auto& [partition, group] : records.planned()) {
    if (group.difference.empty()) {
      ++report.unchecked;
    } else {
      report.differences.push_back({.partition = partition,
                                    .repository = present_name(partition),
                                    .what = group.difference});
    }
  }
  return report;
}

void CheckRecovery(const RecoveryReport& report, NodeId node, Conditions& conditions) {
  std::vector<std::string> differences;
  differences.reserve(report.differences.size());
  for (const RecoveryReport::Difference& one : report.differences) {
    differences.push_back(one.repository + " " + one.what);
  }
  if (!differences.empty()) {
    const std::string text = fmt::format(
        "finds that the result of the recovery differs from its plan: {}. Keep all data "
        "directories, and restore or push what is missing. Then run `quorate cluster discard {}`",
        JoinSome(std::move(differences)), node.value);
    // `recovery_differs`: A node finds that the result of a recovery differs from its plan.
    conditions.push_back(
        {"recovery_differs", Severity::kError, text,
         "Keep all data directories. Compare each named repository with a recent clone or the "
         "archive, and push or restore what it lacks. Run `quorate cluster discard` last, because "
         "it also deletes what the node has set aside."});
  }
  std::vector<std::string> unchosen;
  for (const RecoveryReport::SetAside& one : report.set_aside) {
    if (one.unchosen) {
      unchosen.push_back(one.repository + (one.path.empty() ? "" : " in " + one.path));
    }
  }
  if (!unchosen.empty()) {
    const std::string text = fmt::format(
        "has set aside what a recovery did not choose: {}. `git clone` reads each folder, and `git "
        "lfs fetch --all` then gets its LFS files. They stay until `quorate cluster discard {}` "
        "deletes them",
        JoinSome(std::move(unchosen)), node.value);
    // `recovery_set_aside`: A node has set aside data that a recovery did not choose.
    conditions.push_back(
        {"recovery_set_aside", Severity::kWarning, text,
         "Save each folder with `git clone --mirror` and `git lfs fetch --all`, and push the "
         "branches that you need. Then run `quorate cluster discard`, which deletes the folders."});
  }
}

}  // namespace quorate::cluster
