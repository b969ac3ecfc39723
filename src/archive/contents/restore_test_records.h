// The meta partition's records of restore tests. They outlast restarts and changes of leaders, and every
// node reports the same. No manifest copies these keys. Calls block.
//
//   archive/rehearsed/PARTITION   a RestoreTestRecord
//   archive/rehearse-every        the interval in seconds, unless it is the default. 0 turns restore tests off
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

// The state of the restore tests of one repository. Times are seconds since 1970.
struct RestoreTestRecord {
  enum class State : std::uint8_t { kPending, kPassed, kFailed, kNoSpace };

  // The id of the archive.
  std::string archive{};
  State state = State::kPending;
  // The time of the last passed test, or else the time at which the repository began to wait.
  std::int64_t since = 0;
  // The earliest time of the next attempt. It lies ahead while a node runs the test, and after a
  // recent attempt that did not pass.
  std::int64_t not_before = 0;
  // Explains the states kFailed and kNoSpace.
  std::string reason{};

  std::string Encode() const;
  // Returns nullopt if the record is malformed or belongs to another archive.
  static std::optional<RestoreTestRecord> Decode(std::string_view text,
                                                 std::string_view archive_id);
};

std::string RestoreTestKeyOf(PartitionId partition);
// Returns the id of the archive that the cluster writes, or an empty string if there is none yet.
Result<std::string> FindArchiveId(const txn::Snapshot& meta);
Result<std::optional<RestoreTestRecord>> FindRestoreTest(const txn::Snapshot& meta,
                                                         PartitionId partition,
                                                         std::string_view archive);

// Ends the pause that follows a failed restore test. Call it after a repair.
Status TestAgain(txn::TransactionManager& meta, PartitionId partition,
                 const std::stop_token& cancelled);
// Records the outcome of a run of expiry. It commits only if the outcome has changed.
Status RecordExpiry(txn::TransactionManager& meta, const Status& expired,
                    const std::stop_token& cancelled);

struct RestoreTestSummary {
  // Pairs of a repository's name and a reason.
  using Reasons = std::vector<std::pair<std::string, std::string>>;

  // The interval of restore tests. If it is 0, tests are off and only `not_expired` is set.
  std::chrono::seconds interval{};
  std::chrono::seconds oldest{};  // The greatest age of RestoreTestRecord::since.
  std::size_t pending = 0;        // Repositories without any verdict.
  Reasons failing{};
  Reasons without_space{};
  std::string not_expired{};
};

}  // namespace quorate::archive
