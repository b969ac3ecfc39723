// How a partition measures its bytes, and corrects their counter (txn/usage.h).
#include <optional>
#include <string>
#include <vector>

#include "cluster/partition/partition.h"
#include "txn/run_transaction.h"
#include "txn/usage.h"

namespace quorate::cluster {

std::vector<txn::ByteLimit> Partition::FindByteLimits() const {
  return options_.byte_limits ? options_.byte_limits(id()) : std::vector<txn::ByteLimit>();
}

Result<std::uint64_t> Partition::MeasureBytes(const txn::Snapshot& snapshot) {
  if (end_repack_.stop_requested()) {
    return Error(Code::kUnavailable, "the repository is being closed");
  }
  const std::uint64_t packs = QUORATE_TRY(objects_->MeasureLiveBytes());
  return packs + QUORATE_TRY(txn::SumLfsBytes(snapshot));
}

bool Partition::HasUsageCounter() const {
  const Result<txn::Snapshot> snapshot = transactions_->LocalSnapshot();
  const auto counted = snapshot ? txn::ReadUsage(*snapshot) : snapshot.error();
  return counted && counted->has_value();
}

// After a failure the next repack tries again. Constant pushes can prevent a correction, but they end at the limit.
void Partition::CorrectUsage() {
  if (!HasUsageCounter() && FindByteLimits().empty()) {
    return;
  }
  const Status corrected = CommitMeasurement();
  correction_failed_ = !corrected;
  if (!corrected) {
    env_.logger.Info("usage not corrected",
                     {{"partition", id().value}, {"reason", corrected.error().ToString()}});
  }
}

// The files may have a pack of an entry after the snapshot. Such an entry writes the counter, so this conflicts with it.
Status Partition::CommitMeasurement() {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    const std::uint64_t bytes = QUORATE_TRY(MeasureBytes(transaction.snapshot()));
    return transaction.StageKey(std::string(txn::kUsageKey), std::nullopt, txn::EncodeUsage(bytes));
  };
  return txn::StatusOf(
      txn::RunTransaction(*transactions_, {.repeats_for = std::chrono::seconds(2)}, stage));
}

}  // namespace quorate::cluster
