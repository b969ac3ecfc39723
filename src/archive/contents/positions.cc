#include "archive/contents/positions.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "cluster/common/versions.h"
#include "env/wait.h"
#include "hooks/target.h"
#include "hooks/webhook_state.h"
#include "txn/consumer.h"
#include "txn/run_transaction.h"

namespace quorate::archive {

std::string ArchivedPosition::Encode() const {
  std::string text =
      fmt::format("{} {} {}", Word(archive), segment.ToString(), HexEncode(transaction_id));
  for (const auto* readers : {&consumers, &hooks}) {
    for (const auto& [name, acknowledged] : *readers) {
      text += fmt::format(" {} {}", Word(name), acknowledged.value);
    }
  }
  return text;
}

std::optional<ArchivedPosition> ArchivedPosition::Decode(std::string_view text) {
  const std::vector<std::string_view> words = WordsOf(text);
  if (words.size() < 3 || words.size() % 2 == 0) {
    return std::nullopt;
  }
  const auto archive = TextOfWord(words[0]);
  const auto segment = SegmentName::Parse(words[1]);
  const auto transaction_id = HexDecode(words[2]);
  if (!archive || !segment || !transaction_id) {
    return std::nullopt;
  }
  ArchivedPosition position{
      .archive = *archive, .segment = *segment, .transaction_id = *transaction_id};
  for (std::size_t i = 3; i < words.size(); i += 2) {
    const auto name = TextOfWord(words[i]);
    const auto acknowledged = ParseNumber<std::uint64_t>(words[i + 1]);
    if (!name || !acknowledged) {
      return std::nullopt;
    }
    // The name of a consumer has no slash.
    const bool is_hook = name->starts_with(quorate::hooks::kTargetIdPrefix);
    (is_hook ? position.hooks : position.consumers)[*name] = Lsn{*acknowledged};
  }
  return position;
}

std::string PositionKeyOf(PartitionId partition) {
  return fmt::format("{}{}", kPositionKeys, partition.value);
}

std::string PurgeKeysOf(PartitionId partition) {
  return fmt::format("{}{}/", kPurgeKeys, partition.value);
}

Result<std::optional<ArchivedPosition>> FindPosition(const txn::Snapshot& meta,
                                                     PartitionId partition,
                                                     std::string_view archive) {
  const std::optional<std::string> text = QUORATE_TRY(meta.FindKey(PositionKeyOf(partition)));
  const std::optional<ArchivedPosition> position = ArchivedPosition::Decode(text.value_or(""));
  return position && position->archive == archive ? position : std::nullopt;
}

Result<std::int64_t> FindLastPurge(const txn::Snapshot& meta, PartitionId partition) {
  std::int64_t last = 0;
  QUORATE_TRY(
      meta.ForEachKey(PurgeKeysOf(partition), [&last](std::string_view, std::string_view time) {
        last = std::max(last, ParseNumber<std::int64_t>(time).value_or(0) / 1'000'000);
        return true;
      }));
  return last;
}

Status CommitKeys(txn::TransactionManager& meta, const KeyValues& values,
                  const std::stop_token& cancelled, const KeyValues& expected) {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    for (const auto& [key, value] : values) {
      std::optional<std::optional<std::string>> before;
      if (const auto found = expected.find(key); found != expected.end()) {
        before.emplace(found->second);
      }
      QUORATE_TRY(transaction.StageKey(key, std::move(before), value));
    }
    return Ok();
  };
  txn::RunOptions options = txn::OneAttempt();
  options.awaits_apply = true;
  options.cancelled = env::OnStop(cancelled);
  return txn::StatusOf(txn::RunTransaction(meta, std::move(options), stage));
}

Result<std::map<std::string, Lsn>> FindConsumers(const txn::Snapshot& snapshot,
                                                 RepositoryId repository, Lsn archived) {
  std::map<std::string, Lsn> consumers;
  for (const txn::Consumer& consumer : QUORATE_TRY(txn::ListConsumers(snapshot, repository))) {
    // The entry of an acknowledgement is no change, so it must not look like a new position.
    consumers[consumer.name] = std::min(consumer.acknowledged, archived);
  }
  return consumers;
}

Result<std::map<std::string, Lsn>> FindWaitingHooks(const cluster::Metadata& metadata,
                                                    const cluster::StoredRepository& stored,
                                                    Lsn archived) {
  if (metadata.version.in_use() < cluster::kVersionOfEventStarts) {
    return hooks::Positions();
  }
  return hooks::FindWaiting(metadata.access, stored, archived, metadata.wall_clock);
}

Status RecordPositions(txn::TransactionManager& meta,
                       const std::map<PartitionId, ArchivedPosition>& positions,
                       const std::stop_token& cancelled) {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    bool changes = false;
    for (const auto& [partition, position] : positions) {
      const std::string key = PositionKeyOf(partition);
      const std::optional<std::string> before = QUORATE_TRY(transaction.FindKey(key));
      const std::optional<ArchivedPosition> recorded =
          ArchivedPosition::Decode(before.value_or(""));
      // A later leader may have got further.
      const bool is_stale = recorded && recorded->archive == position.archive &&
                            std::pair(recorded->segment.timeline, recorded->lsn()) >
                                std::pair(position.segment.timeline, position.lsn());
      if (!is_stale && before != position.Encode()) {
        QUORATE_TRY(transaction.StageKey(key, std::nullopt, position.Encode()));
        changes = true;
      }
    }
    return changes ? Ok() : transaction.Abort();
  };
  return txn::StatusOf(txn::RunTransaction(meta, {.cancelled = env::OnStop(cancelled)}, stage));
}

Status RecordPurge(txn::TransactionManager& meta, PartitionId partition,
                   const std::vector<git::ObjectId>& objects, std::chrono::microseconds now,
                   const std::stop_token& cancelled) {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    for (const git::ObjectId& id : objects) {
      QUORATE_TRY(transaction.StageKey(PurgeKeysOf(partition) + id.ToHex(), std::nullopt,
                                       std::to_string(now.count())));
    }
    return Ok();
  };
  return txn::StatusOf(txn::RunTransaction(meta, {.cancelled = env::OnStop(cancelled)}, stage));
}

}  // namespace quorate::archive
