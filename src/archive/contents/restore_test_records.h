// What the meta partition records about trial restores, so that it outlasts restarts and changes of leaders, and every
// node reports the same. No manifest copies these keys. Calls block.
//
//   archive/rehearsed/PARTITION   a RestoreTestRecord
//   archive/rehearse-every        the interval in seconds, unless it is the default. 0: there are no rehearsals
//   archive/not-expired           why the last run of expiry kept files that were old enough
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "txn/snapshot.h"
#include "txn/transaction_manager.h"

namespace quorate::archive {

inline constexpr std::string_view kRestoreTestKeys = "archive/rehearsed/";
inline constexpr const char* kRestoreTestIntervalKey = "archive/rehearse-every";
inline constexpr const char* kNotExpiredKey = "archive/not-expired";
inline constexpr std::chrono::seconds kDefaultRestoreTestInterval = std::chrono::days(30);

// Of one repository. Times are seconds since 1970.
struct RestoreTestRecord {
  enum class State : std::uint8_t { kPending, kPassed, kFailed, kNoSpace };

  std::string archive{};  // Its id.
  State state = State::kPending;
  std::int64_t since = 0;       // When it last passed, or else when it began to wait.
  std::int64_t not_before = 0;  // A node works on it, or the last attempt was recent.
  std::string reason{};         // Of kFailed and kNoSpace.

  std::string Encode() const;
  // Nothing, too, if it is that of another archive.
  static std::optional<RestoreTestRecord> Decode(std::string_view text,
                                                 std::string_view archive_id);
};

std::string RestoreTestKeyOf(PartitionId partition);
// Of the archive that the cluster writes. Empty: there is none yet.
Result<std::string> FindArchiveId(const txn::Snapshot& meta);
Result<std::optional<RestoreTestRecord>> FindRestoreTest(const txn::Snapshot& meta,
                                                         PartitionId partition,
                                                         std::string_view archive);

// After a repair: ends the pause that follows a failed rehearsal.
Status TestAgain(txn::TransactionManager& meta, PartitionId partition,
                 const std::stop_token& cancelled);
// Commits only if the verdict has changed.
Status RecordExpiry(txn::TransactionManager& meta, const Status& expired,
                    const std::stop_token& cancelled);

struct RestoreTestSummary {
  using Reasons =
      std::vector<std::pair<std::string, std::string>>;  // With the repository's name first.

  std::chrono::seconds interval{};  // 0: there are no rehearsals, and only `not_expired` is set.
  std::chrono::seconds oldest{};    // The greatest age of RestoreTestRecord::since.
  std::size_t pending = 0;          // Repositories without any verdict.
  Reasons failing{};
  Reasons without_space{};
  std::string not_expired{};
};

}  // namespace quorate::archive
