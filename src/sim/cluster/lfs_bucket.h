// SimulatedBucket: the folder to which the nodes of a simulation run move their LFS files. Any of its calls may fail.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "base/testing/prng.h"
#include "env/posix/file_system.h"
#include "offload/options.h"
#include "offload/testing/failing_folder.h"
#include "txn/lfs_records.h"

namespace quorate::sim {

class SimulatedBucket {
 public:
  // `archive` is the folder of the archive, or empty.
  SimulatedBucket(const std::string& folder, const std::string& archive, std::uint64_t seed);

  const offload::Options& options() const { return options_; }
  // For one process. Nothing is written after its death.
  env::FileSystem& OpenFor(std::shared_ptr<const std::atomic<bool>> is_dead);
  std::atomic<bool> away{false};
  std::atomic<bool> steady{false};  // No single call fails.

  // These two read the folder without faults.
  bool Has(const txn::LfsFile& file);
  std::set<std::string> ListCopies() const;

 private:
  offload::FailingFolder::Fault ChooseFault(bool is_dead);

  const offload::Options options_;
  env::PosixFileSystem files_;
  std::mutex mutex_;  // Guards what follows.
  Prng prng_;
  std::list<offload::FailingFolder> opened_;  // A call may outlive its process.
};

}  // namespace quorate::sim
