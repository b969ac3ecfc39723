#include "sim/cluster/followers.h"

#include <absl/cleanup/cleanup.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <utility>

namespace quorate::sim {

SimulatedFollowers::SimulatedFollowers(NodeLife& life, ClientTargets& targets)
    : life_(life),
      archiver_(targets.archive.OpenFor(life), targets.keep,
                {.node = life.node(),
                 .pool = archive_pool_,
                 .timers = life.world().timers,
                 .clock = life.world().clock,
                 .random = life.world().random,
                 .logger = life.logger(),
                 .metrics = life.world().metrics,
                 .restore_test = NewRestoreTestRunner(targets, "expiry"),
                 .read_from_bucket = life.NewLfsReader()}),
      scripts_({}, {.files = life.disk(), .children = life.world().children, .pool = hooks_pool_}) {
  archiver_.Start();
  if (targets.keep.count() > 0) {
    restore_tester_.emplace(
        targets.archive.OpenFor(life), archive::RestoreTester::Options{.has_expiry = true},
        archive::RestoreTester::Deps{.metadata = life.node().metadata(),
                                     .repositories = life.node().repositories(),
                                     .restore_test = NewRestoreTestRunner(targets, "rehearsal"),
                                     .tasks = life.node().TasksOn(archive_pool_),
                                     .cancelled = cancelled_.get_token()});
    restore_tester_->Start();
  }
  const auto send = [&life, &targets](const hooks::Delivery& delivery, auto&&...) {
    return targets.receiver.Take(life, delivery);
  };
  webhooks_.emplace(hooks::WebhooksOptions{.url = "http://" + life.name(), .allowed = {}},
                    hooks::Webhooks::Deps{.node = life.node(),
                                          .scripts = scripts_,
                                          .pool = hooks_pool_,
                                          .clock = life.world().clock,
                                          .logger = life.logger(),
                                          .metrics = life.world().metrics,
                                          .send = send});
  webhooks_->Start();
}

// A server starts a child process for the scratch node. Here it runs in this one, beside the node's data.
archive::RestoreTestRunner SimulatedFollowers::NewRestoreTestRunner(ClientTargets& targets,
                                                                    const std::string& purpose) {
  return [&life = life_, &targets, folder = life_.world().options.data_directory + "-" + purpose](
             const archive::RestoreTestRequest& request) -> Result<archive::RestoreTestReport> {
    const absl::Cleanup remove = [&folder] { std::filesystem::remove_all(folder); };
    env::PosixChildLauncher children;
    cluster::World scratch(folder, cluster::LogMode::kLocal);
    scratch.launcher = &children;
    scratch.options.open_store = [&folder] {
      std::filesystem::create_directory(folder + "/db");
      auto store = std::make_unique<kv::MemoryStore>();
      const kv::WriteNumbers* const writes = store.get();
      return cluster::OpenedStore{.store = std::move(store), .writes = writes};
    };
    QUORATE_TRY(scratch.Open());
    return archive::RunRestoreTest(targets.archive.OpenFor(life), request, *scratch.node,
                                   [](std::size_t /*bytes*/) { return Ok(); });
  };
}

void SimulatedFollowers::Stop() {
  constexpr std::chrono::milliseconds kLastRound(300);
  webhooks_.reset();
  hooks_pool_.Stop();
  if (!life_.dead()) {
    archiver_.Finish(kLastRound);
  }
  cancelled_.request_stop();
  archiver_.Stop();
  if (restore_tester_) {
    restore_tester_->Stop();
  }
  archive_pool_.Stop();
}

}  // namespace quorate::sim
