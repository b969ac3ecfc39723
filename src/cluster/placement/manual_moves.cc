#include "cluster/placement/manual_moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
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
  MemberMove move;
  std::chrono::seconds at;  // Since 1970.
  std::string stored;       // As it was read.
};

Status ManualMoves::ForEach(const std::function<void(PartitionId, const Record&)>& use) const {
  const txn::Snapshot snapshot = QUORATE_TRY(meta_.LocalSnapshot());
  return snapshot.ForEachKey(kKeys, [&use](std::string_view key, std::string_view value) {
    key.remove_prefix(kKeys.size());
    const PartitionId partition{TakeNumber(key)};
    std::string stored(value);
    const NodeId from{TakeNumber(value)};
    const NodeId to{TakeNumber(value)};
    use(partition, {.move = {.from = from, .to = to},
                    .at = std::chrono::seconds(TakeNumber(value)),
                    .stored = std::move(stored)});
    return true;
  });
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

// If they cannot be read now, the next round does it.
ManualMoves::Moves ManualMoves::List() const {
  Moves moves;
  static_cast<void>(ForEach([this, &moves](PartitionId partition, const Record& record) {
    if (!IsOld(record)) {
      moves.emplace(partition, record.move);
    }
  }));
  return moves;
}

void ManualMoves::Replace(PartitionId partition, const Record& record,
                          std::optional<std::string> value) {
  static_cast<void>(
      txn::RunTransaction(meta_, txn::OneAttempt(), [&](txn::Transaction& transaction) {
        return transaction.StageKey(KeyOf(partition), std::optional(record.stored),
                                    std::move(value));
      }));
}

void ManualMoves::End(const std::vector<PartitionId>& ended, const Moves& moves) {
  std::vector<std::pair<PartitionId, Record>> records;
  static_cast<void>(ForEach([&](PartitionId partition, const Record& record) {
    if (std::ranges::count(ended, partition) > 0 && moves.at(partition) == record.move) {
      records.emplace_back(partition, record);
    }
  }));
  for (const auto& [partition, record] : records) {
    Replace(partition, record, ValueOf(kEndedMove, record.at));
  }
}

void ManualMoves::Forget() {
  std::vector<std::pair<PartitionId, Record>> old;
  static_cast<void>(ForEach([this, &old](PartitionId partition, const Record& record) {
    if (IsOld(record)) {
      old.emplace_back(partition, record);
    }
  }));
  for (const auto& [partition, record] : old) {
    Replace(partition, record, std::nullopt);
  }
}

}  // namespace quorate::cluster
