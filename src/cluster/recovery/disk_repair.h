// `quorate repair`: lets a stopped node start again after a DiskFault.
//
// A node that has lost data may have acknowledged entries and given votes that it no longer has. So it never continues under
// its id while the others have a majority: its next start joins the cluster again (damaged_log.h). The repair itself
// deletes no data, and can be repeated after a crash.
//
// All of it blocks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/disk/volume_marks.h"
#include "env/file_system.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "env/strand.h"

namespace quorate::cluster {

struct DiskRepairEnv {
  env::FileSystem& files;
  env::StrandPool& pool;
  env::Logger& logger;
  env::Metrics& metrics;
};

struct DiskRepairOptions {
  std::string data;
  std::vector<std::string> join{};  // Other nodes, if the marks name none or the wrong ones.
  bool accept_loss = false;         // The node continues with what it has, and does not rejoin.
};

struct DiskRepairReport {
  std::vector<std::string> faults{};
  bool rejoins = false;
};

// kCorruption: the fault needs another remedy, which the message names.
Result<DiskRepairReport> RepairDisks(const DiskRepairOptions& options, const DiskRepairEnv& env);

// For a store that continues after it has lost writes. It would take the folders that it does not know for leftovers, or give
// their numbers to new repositories. Returns where they are now, if there were any.
Result<std::optional<std::string>> MoveUnknownFoldersAside(const DataDirectory& data,
                                                           const log::LogStore& logs,
                                                           env::FileSystem& files);

// VolumeMarks::CheckStoreFiles(), which also tells an older store from that of another node. Changes nothing.
std::optional<DiskFault> ExamineStoreFiles(const DataDirectory& data, const VolumeMarks& marks,
                                           const DiskRepairEnv& env);

}  // namespace quorate::cluster
