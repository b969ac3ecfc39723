// Implements `quorate repair`, which lets a stopped node start again after a DiskFault.
//
// A node that has lost data may have acknowledged entries and given votes that it no longer has. So
// it never continues under its id while the others have a majority: its next start joins the
// cluster again (damaged_log.h). The repair itself deletes no data, and can be repeated after a
// crash.
//
// All calls block.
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
  // The addresses of other nodes, for the case that the volume marks name none or the wrong ones.
  std::vector<std::string> join{};
  // If true, the node continues with the data that it has, and does not rejoin.
  bool accept_loss = false;
};

struct DiskRepairReport {
  std::vector<std::string> faults{};
  bool rejoins = false;
};

// Fails with kCorruption if the fault needs another remedy, which the message names.
Result<DiskRepairReport> RepairDisks(const DiskRepairOptions& options, const DiskRepairEnv& env);

// Moves aside the replica folders that the store does not know, before a store that has lost writes
// continues. The node would otherwise take them for leftovers, or give their storage ids to new
// repositories. Returns their new location, if there were any.
Result<std::optional<std::string>> MoveUnknownFoldersAside(const DataDirectory& data,
                                                           const log::LogStore& logs,
                                                           env::FileSystem& files);

// Works like VolumeMarks::CheckStoreFiles(), but also distinguishes an older store from the store
// of another node. Changes nothing.
std::optional<DiskFault> ExamineStoreFiles(const DataDirectory& data, const VolumeMarks& marks,
                                           const DiskRepairEnv& env);

}  // namespace quorate::cluster
