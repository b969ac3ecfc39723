// DiskProbes writes and syncs a tiny file on each volume that DiskTimes has not measured for a second, or for
// four while the node rests. So the node also knows a volume that is idle, or that only child processes use. A probe that fails, as on a full disk, is ignored.
#pragma once

#include <atomic>
#include <set>
#include <string>
#include <string_view>

#include "cluster/common/task_group.h"
#include "cluster/disk/disk_times.h"
#include "env/file_system.h"
#include "env/strand.h"

namespace quorate::cluster {

inline constexpr std::string_view kDiskProbeName = "PROBE";

class DiskProbes {
 public:
  // The largest number of threads that hung volumes can take from the pool.
  static constexpr int kRunningMax = 4;

  // All arguments outlive the DiskProbes. `files` must not report to `times`.
  DiskProbes(DiskTimes& times, env::FileSystem& files, env::StrandPool& pool)
      : times_(times), files_(files), pool_(pool) {}

  // Starts a probe if one is due, or all due ones `at_rest`. Call it on one strand. Does not block.
  void Poll(bool at_rest);
  // Waits for the probes, and removes their files. Call it after the last Poll().
  void Stop();

 private:
  bool StartProbe(bool at_rest);
  Status Write(const std::string& path);

  DiskTimes& times_;
  env::FileSystem& files_;
  env::StrandPool& pool_;
  std::set<std::string> paths_;
  std::atomic<int> running_{0};
  TaskGroup tasks_;
};

}  // namespace quorate::cluster
