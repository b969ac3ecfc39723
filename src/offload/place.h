// Place bundles what every part of this module needs. The references outlive all parts.
#pragma once

#include <stop_token>

#include "base/result.h"
#include "cluster/node.h"
#include "env/clock.h"
#include "env/logger.h"
#include "offload/bucket_files.h"
#include "offload/options.h"
#include "txn/blocking.h"

namespace quorate::offload {

struct Place {
  // Returns a snapshot with every committed change of the meta partition. Blocks.
  Result<txn::Snapshot> AwaitMeta() const { return txn::AwaitSnapshot(node.meta(), cancelled); }
  Status CheckRunning() const {
    return cancelled.stop_requested() ? Status(Error(Code::kCancelled, "the node is stopping"))
                                      : Ok();
  }

  const Options& options;
  BucketFiles& files;
  cluster::Node& node;
  const env::Clock& clock;
  env::Logger& logger;
  std::stop_token cancelled;
};

}  // namespace quorate::offload
