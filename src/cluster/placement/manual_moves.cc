#include "cluster/placement/manual_moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

constexpr std::string_view kKeys = "move/";
constexpr std::chrono::hours kRemembered(24);

std::string KeyOf(PartitionId partition) {
  return fmt::format("{}{}", kKeys, partition.value);
}

std::string ValueOf(const MemberMove& move, std::chrono::seconds at) {
  return fmt::format("{} {} {}", move.from.value, move.to.value, at.count());
}

// Removes a number and the space after it from `text`. 0: there is none.
std::uint64_t TakeNumber(std::string_view& text) {
  std::uint64_t number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  text.remove_prefix(static_cast<std::size_t>(parsed.ptr - text.data()));
  text.remove_prefix(text.starts_with(' ') ? 1 : 0);
  return number;
}

}  // namespace

struct ManualMoves::Record {
  PartitionId partition;
  MemberMove move;
  std::chrono::seconds at;  // Since 1970.
  std::string stored;       // As it was read.
};

// If the records cannot be read now, the next round reads them.
std::vector<ManualMoves::Record> ManualMoves::Read() const {
  std::vector<Record> records;
  const auto add = [&records](std::string_view key, std::string_view value) {
    key.remove_prefix(kKeys.size());
    Record& record = records.emplace_back();
    record.stored = value;
    record.partition = PartitionId{TakeNumber(key)};
    record.move.from = NodeId{TakeNumber(value)};
    record.move.to = NodeId{TakeNumber(value)};
    record.at = std::chrono::seconds(TakeNumber(value));
    return true;
  };
  const Result<txn::Snapshot> snapshot = meta_.LocalSnapshot();
  static_cast<void>(snapshot && snapshot->ForEachKey(kKeys, add));
  return records;
}

bool ManualMoves::IsOld(const Record& record) const {
  return clock_.HasPassed(record.at, kRemembered) && !clock_.Warning();
}

Status ManualMoves::Order(PartitionId partition, const MemberMove& move) {
  const auto now = std::chrono::duration_cast<std::chrono::seconds>(clock_.Now());
  return txn::StatusOf(txn::RunTransaction(meta_, {}, [&](txn::Transaction& transaction) {
    return transaction.StageKey(KeyOf(partition), std::nullopt, ValueOf(move, now));
  }));
}

ManualMoves::Moves ManualMoves::List() const {
  Moves moves;
  for (const Record& record : Read()) {
    if (!IsOld(record)) {
      moves.emplace(record.partition, record.move);
    }
  }
  return moves;
}

void ManualMoves::Replace(const Record& record, std::optional<std::string> value) {
  static_cast<void>(
      txn::RunTransaction(meta_, txn::OneAttempt(), [&](txn::Transaction& transaction) {
        return transaction.StageKey(KeyOf(record.partition), std::optional(record.stored),
                                    std::move(value));
      }));
}

void ManualMoves::End(const std::vector<PartitionId>& ended, const Moves& moves) {
  for (const Record& record : Read()) {
    if (std::ranges::count(ended, record.partition) > 0 &&
        moves.at(record.partition) == record.move) {
      Replace(record, ValueOf(kEndedMove, record.at));
    }
  }
}

void ManualMoves::Forget() {
  for (const Record& record : Read()) {
    if (IsOld(record)) {
      Replace(record, std::nullopt);
    }
  }
}

}  // namespace quorate::cluster
