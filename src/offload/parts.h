// Parts connects the parts that a node with a bucket needs. It starts no task.
#pragma once

#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "env/metrics.h"
#include "offload/block_cache.h"
#include "offload/block_fetcher.h"
#include "offload/copy_writer.h"
#include "offload/mover.h"
#include "offload/ownership.h"
#include "offload/repairs.h"
#include "offload/rivals.h"

namespace quorate::offload {

// The references outlive the parts.
struct Deps {
  cluster::Node& node;
  env::FileSystem& files;    // It must live as long as the process (archive/storage/folder.h).
  env::StrandPool& jobs;     // It has LfsBucket::kThreads.
  env::StrandPool& fetches;  // It has BlockFetcher::kThreads.
  const env::Clock& clock;
  env::Logger& logger;
  env::Metrics& metrics;
};

struct Parts {
  // Fails with kInvalidArgument if a target or a key is malformed.
  static Result<std::unique_ptr<Parts>> Open(const Options& options, const Deps& deps, Holds& holds,
                                             const std::stop_token& cancelled);
  Parts(const Options& options, const Deps& deps, Holds& holds, std::stop_token cancelled,
        BucketFiles opened, std::optional<archive::ArchiveFiles> opened_archive);

  BucketFiles files;
  const std::optional<archive::ArchiveFiles> archived;
  const Place place;
  Ownership ownership{place};
  Rivals rivals{place};
  CopyWriter writer;
  BlockCache cache;
  Repairs repairs{place,
                  {.ownership = ownership, .writer = writer, .cache = cache, .archive = archived}};
  BlockFetcher fetcher;
  Mover mover{place, ownership, writer, repairs};
};

}  // namespace quorate::offload
