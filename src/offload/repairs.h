// Repairs marks the copies that are missing or damaged, and writes them again. Every node offers what its cache has. The
// leader of the meta partition also tries the archive, and notices a copy that an operator has put back.
//
// One thread at a time calls Run(). The rest is safe from any thread. Calls block, except for Suspect(), Glance() and ListSuspects().
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <utility>

#include "archive/format/archive_files.h"
#include "base/mutex.h"
#include "base/result.h"
#include "offload/block_cache.h"
#include "offload/copy_writer.h"

namespace quorate::offload {

class Repairs {
 public:
  // Further copies get their marks when these are repaired.
  static constexpr std::size_t kMarksMax = 10'000;

  // The references outlive this object.
  struct Deps {
    Ownership& ownership;
    CopyWriter& writer;
    BlockCache& cache;
    const std::optional<archive::ArchiveFiles>& archive;
  };
  Repairs(Place place, const Deps& deps) : place_(std::move(place)), deps_(deps) {}

  // Reads a copy, and returns whether it is intact. Marks it otherwise, unless it was deleted on purpose.
  Result<bool> Examine(const txn::LfsFile& file, const std::stop_token& cancelled = {});
  // Lets Run() examine the copy. It drops a suspect if many wait, because the collector finds it too.
  void Suspect(const txn::LfsFile& file);
  // Works like Suspect(), but Run() first reads only the last byte. It is for a download that this node does not see.
  void Glance(const txn::LfsFile& file);
  // Returns the ids of the suspects that Run() has yet to finish examining.
  std::set<Sha256Digest> ListSuspects();
  // Repairs a copy that has a mark. Fails with kCorruption if neither the bucket nor the archive has the file intact.
  Status RepairFromArchive(const txn::LfsFile& file);
  // Examines the suspects, and makes the repairs that are due.
  Status Run();

 private:
  struct Attempts {
    std::chrono::nanoseconds next{0};
    std::chrono::seconds pause{1};
  };

  using Files = std::map<std::string, txn::LfsFile>;

  void Add(const txn::LfsFile& file, Files& files) const;
  Status ExamineSuspects(const Files& marked);
  Status ExamineAll(Files suspects, const Files& glances, const Files& marked);
  Status Repair(const txn::LfsFile& file);
  Status RepairFromCache(const txn::LfsFile& file, PartitionId family);

  const Place place_;
  const Deps deps_;
  std::map<std::string, Attempts> attempts_;  // By the name of the copy. Only Run() uses it.
  Mutex mutex_;
  Files suspects_ QUORATE_GUARDED_BY(mutex_);
  Files glances_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::offload
