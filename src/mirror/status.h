// What the nodes know of the runs of mirrors. It is in memory only, so that a run without news costs no entry.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "access/mirrors.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"

namespace quorate::mirror {

// Of a run that has reached its end.
struct Outcome {
  std::uint64_t refs = 0;  // That it has moved.
  std::uint64_t lfs_files = 0;
  std::string left_out{};  // Why both sides still differ.
  std::string stop{};      // Why it has moved none, and the mirror must stop.
  std::string warning{};   // Of missing LFS files.
  Lsn ref_version{};       // Of the repository, as the run has read it.
  std::string basis{};  // With `left_out`: a digest of both sides, unless another run may do more.
  std::string ref_warning{};  // Each run finds it anew.
};

struct RunStatus {
  std::int64_t ended_unix_micros = 0;  // 0: no node remembers a run.
  NodeId node{};
  std::int64_t success_unix = 0;  // When the last successful run began.
  std::int64_t next_unix = 0;     // A change of the repository brings it forward.
  std::uint32_t failures = 0;     // In a row.
  std::string problem{};          // Empty after a success.
  Outcome outcome{};              // The last one, also after a failure.
  std::uint64_t ticket = 0;       // Of the last run that a person has ordered.
};
using RunStatuses = std::map<std::uint64_t, RunStatus>;  // By the id of the mirror.

// Either may be empty.
std::string JoinReasons(const std::string& first, const std::string& second);

// The status after one more run. Removes the credential from its texts. Pure, like the next two.
RunStatus StatusAfter(RunStatus status, const access::Mirror& mirror, const Result<Outcome>& result,
                      std::int64_t began_unix, std::int64_t now_unix_micros);
// "ok", "unchecked", "late", "partial", "failing", "stopped" or "paused".
std::string_view StateOf(const access::Mirror& mirror, const RunStatus& status,
                         std::int64_t now_unix);
// Since the last known success, or else since the mirror was added.
std::int64_t SecondsWithoutSuccess(const access::Mirror& mirror, const RunStatus& status,
                                   std::int64_t now_unix);

// The newest status of each mirror. Safe from any thread.
class StatusBoard {
 public:
  void Merge(const RunStatuses& statuses);
  RunStatus Find(std::uint64_t mirror) const;
  void KeepOnly(const std::set<std::uint64_t>& mirrors);

 private:
  mutable Mutex mutex_;
  RunStatuses statuses_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::mirror
