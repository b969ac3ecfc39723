#include "server/commands/repair.h"

#include "base/host_port.h"
#include "cli/common/terminal.h"
#include "cluster/recovery/disk_repair.h"
#include "env/posix/clock.h"
#include "env/posix/file_system.h"
#include "env/posix/prometheus_metrics.h"
#include "env/posix/spdlog_logger.h"
#include "env/posix/thread_pool.h"
#include "server/data/private_directory.h"
#include "server/data/restore_mark.h"

namespace quorate::server {

Status Repair(const RepairArguments& arguments) {
  for (const std::string& address : arguments.join) {
    QUORATE_TRY(ParseHostPort(address));
  }
  QUORATE_TRY(CheckIsNotHalfRestored(arguments.data));
  QUORATE_TRY(BecomeOwnerOf(arguments.data));
  env::PosixClock clock;
  env::SpdlogLogger logger(clock, {.level = env::Severity::kError, .json = false});
  env::PrometheusMetrics metrics;
  env::PosixFileSystem files;
  env::ThreadPool pool({.name = "repair", .threads = 1});
  const cluster::DiskRepairReport report = QUORATE_TRY(cluster::RepairDisks(
      {.data = arguments.data, .join = arguments.join, .accept_loss = arguments.accept_loss},
      {.files = files, .pool = pool, .logger = logger, .metrics = metrics}));
  for (const std::string& fault : report.faults) {
    cli::Print("{}\n", fault);
  }
  if (report.rejoins) {
    cli::Print(
        "Start the node. It rejoins its cluster under a new id, and copies what it lacks from the "
        "others.\n");
  } else {
    cli::Print(
        "{} Start the node. `quorate repo fsck NAME` then checks the objects of a repository.\n",
        report.faults.empty() ? "The store and the marks of the disks need no repair."
                              : "Repaired.");
  }
  return Ok();
}

}  // namespace quorate::server
