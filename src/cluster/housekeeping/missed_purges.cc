#include "cluster/housekeeping/missed_purges.h"

#include <fmt/format.h>

#include <charconv>
#include <map>
#include <string_view>
#include <utility>

#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

std::string ErasureKeysOf(NodeId node) {
  return fmt::format("erase/{}/", node.value);
}

// Holds no snapshot afterwards, for which an erasure would wait.
Result<std::map<PartitionId, Lsn>> ListErasures(const txn::TransactionManager& meta, NodeId node) {
  const std::string prefix = ErasureKeysOf(node);
  std::map<PartitionId, Lsn> erasures;
  const txn::Snapshot snapshot = QUORATE_TRY(meta.LocalSnapshot());
  QUORATE_TRY(snapshot.ForEachKey(prefix, [&](std::string_view key, std::string_view value) {
    PartitionId partition;
    std::from_chars(key.data() + prefix.size(), key.data() + key.size(), partition.value);
    std::from_chars(value.data(), value.data() + value.size(), erasures[partition].value);
    return true;
  }));
  return erasures;
}

}  // namespace

// After a failure the command still names the node, and a repeat erases there.
void MissedPurges::Note(PartitionId partition, Lsn entry, const std::vector<NodeId>& missed) {
  for (const NodeId node : missed) {
    const std::string key = ErasureKeysOf(node) + std::to_string(partition.value);
    if (const Status noted = deps_.nodes.IsReadReplica(node)
                                 ? Store(key, std::nullopt, std::to_string(entry.value))
                                 : Ok();
        !noted) {
      deps_.env.logger.Warn("missed purge not noted",
                            {{"node", node.value}, {"reason", noted.error().ToString()}});
    }
  }
}

Status MissedPurges::Poll() {
  for (const auto& [node, record] : deps_.nodes.List()) {
    const bool forgets = record.state == NodeRecord::State::kRemoved && deps_.meta.status().leading;
    if (record.role != NodeRecord::Role::kFull && (node == deps_.self || forgets)) {
      QUORATE_TRY(Finish(node));
    }
  }
  return Ok();
}

// A purge that is noted meanwhile has another entry, so its key stays.
Status MissedPurges::Finish(NodeId node) {
  Status failure = Ok();
  for (const auto& [partition, entry] : QUORATE_TRY(ListErasures(deps_.meta, node))) {
    Status done = node == deps_.self ? deps_.tasks.EraseHere(partition, entry) : Ok();
    if (done) {
      done = Store(ErasureKeysOf(node) + std::to_string(partition.value),
                   std::optional(std::to_string(entry.value)), std::nullopt);
    }
    if (!done) {
      deps_.env.logger.Warn("missed purge not erased yet",
                            {{"partition", partition.value}, {"reason", done.error().ToString()}});
      failure = std::move(done);
    } else if (node == deps_.self) {
      deps_.env.logger.Info("missed purge erased", {{"partition", partition.value}});
    }
  }
  return failure;
}

Status MissedPurges::Store(const std::string& key,
                           const std::optional<std::optional<std::string>>& expected,
                           const std::optional<std::string>& value) {
  return txn::StatusOf(txn::RunTransaction(deps_.meta, {}, [&](txn::Transaction& transaction) {
    return transaction.StageKey(key, expected, value);
  }));
}

}  // namespace quorate::cluster
