// SimulatedFollowers: the archiver, the rehearser and the webhooks of one process, as a server has them beside its node.
#pragma once

#include <chrono>
#include <optional>
#include <stop_token>

#include "archive/restore/restore_tester.h"
#include "archive/write/archiver.h"
#include "env/posix/thread_pool.h"
#include "hooks/webhooks.h"
#include "sim/cluster/archive.h"
#include "sim/cluster/receiver.h"

namespace quorate::sim {

// What outlives all nodes.
struct ClientTargets {
  explicit ClientTargets(std::string folder) : archive(std::move(folder)) {}

  SimulatedArchive archive;
  SimulatedReceiver receiver;
  // The archive's retention time. 0: nothing expires, and there are no rehearsals.
  std::chrono::seconds keep{};
};

class SimulatedFollowers {
 public:
  // Both outlive it, and the node is open.
  SimulatedFollowers(NodeLife& life, ClientTargets& targets);

  cluster::ArchiveDescription DescribeArchive() const { return archiver_.Describe(); }
  // Before the node stops. It must live until then.
  void Stop();

 private:
  archive::RestoreTestRunner NewRestoreTestRunner(ClientTargets& targets,
                                                  const std::string& purpose);

  NodeLife& life_;
  env::ThreadPool archive_pool_{
      {.name = "archive",
       .threads = archive::Archiver::kThreads + archive::RestoreTester::kThreads}};
  env::ThreadPool hooks_pool_{{.name = "hooks", .threads = 3}};
  archive::Archiver archiver_;
  std::stop_source cancelled_;
  std::optional<archive::RestoreTester> restore_tester_;
  hooks::Scripts scripts_;
  std::optional<hooks::Webhooks> webhooks_;
};

}  // namespace quorate::sim
