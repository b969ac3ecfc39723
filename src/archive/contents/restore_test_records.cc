#include "archive/contents/restore_test_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "archive/contents/positions.h"
#include "archive/format/words.h"

namespace quorate::archive {
namespace {

// In the order of RestoreTestRecord::State.
constexpr std::array<std::string_view, 4> kRestoreTestStates = {"pending", "passed", "failed",
                                                                "no-room"};

}  // namespace

std::string RestoreTestRecord::Encode() const {
  return fmt::format("{} {} {} {} {}", Word(archive),
                     kRestoreTestStates.at(static_cast<std::size_t>(state)), since, not_before,
                     Word(reason));
}

std::optional<RestoreTestRecord> RestoreTestRecord::Decode(std::string_view text,
                                                           std::string_view archive_id) {
  const std::vector<std::string_view> words = WordsOf(text);
  if (words.size() < 5 || words[0] != Word(archive_id)) {
    return std::nullopt;
  }
  const auto* const found = std::ranges::find(kRestoreTestStates, words[1]);
  if (found == kRestoreTestStates.end()) {
    return std::nullopt;
  }
  return RestoreTestRecord{.archive = std::string(archive_id),
                           .state = static_cast<State>(found - kRestoreTestStates.begin()),
                           .since = ParseNumber<std::int64_t>(words[2]).value_or(0),
                           .not_before = ParseNumber<std::int64_t>(words[3]).value_or(0),
                           .reason = TextOfWord(words[4]).value_or("")};
}

std::string RestoreTestKeyOf(PartitionId partition) {
  return fmt::format("{}{}", kRestoreTestKeys, partition.value);
}

Result<std::string> FindArchiveId(const txn::Snapshot& meta) {
  const std::string text = QUORATE_TRY(meta.FindKey(cluster::kArchiveIdKey)).value_or("");
  const std::vector<std::string_view> words = WordsOf(text);
  return std::string(words.size() > 1 ? words[1] : "");
}

Result<std::optional<RestoreTestRecord>> FindRestoreTest(const txn::Snapshot& meta,
                                                         PartitionId partition,
                                                         std::string_view archive) {
  const std::optional<std::string> text = QUORATE_TRY(meta.FindKey(RestoreTestKeyOf(partition)));
  return RestoreTestRecord::Decode(text.value_or(""), archive);
}

Status TestAgain(txn::TransactionManager& meta, PartitionId partition,
                 const std::stop_token& cancelled) {
  const txn::Snapshot snapshot = QUORATE_TRY(meta.LocalSnapshot());
  const std::string archive = QUORATE_TRY(FindArchiveId(snapshot));
  std::optional<RestoreTestRecord> record =
      QUORATE_TRY(FindRestoreTest(snapshot, partition, archive));
  if (!record || record->state != RestoreTestRecord::State::kFailed) {
    return Ok();
  }
  record->not_before = 0;
  return CommitKeys(meta, {{RestoreTestKeyOf(partition), record->Encode()}}, cancelled);
}

Status RecordExpiry(txn::TransactionManager& meta, const Status& expired,
                    const std::stop_token& cancelled) {
  const std::optional<std::string> reason =
      expired ? std::nullopt : std::optional(expired.error().message());
  const txn::Snapshot snapshot = QUORATE_TRY(meta.LocalSnapshot());
  return QUORATE_TRY(snapshot.FindKey(kNotExpiredKey)) == reason
             ? Ok()
             : CommitKeys(meta, {{kNotExpiredKey, reason}}, cancelled);
}

}  // namespace quorate::archive
