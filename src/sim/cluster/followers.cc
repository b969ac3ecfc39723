#include "sim/cluster/followers.h"

#include <chrono>

namespace quorate::sim {

SimulatedFollowers::SimulatedFollowers(NodeLife& life, ClientTargets& targets)
    : life_(life),
      archiver_(targets.archive.OpenFor(life), std::chrono::seconds(0),
                {.node = life.node(),
                 .pool = archive_pool_,
                 .timers = life.world().timers,
                 .clock = life.world().clock,
                 .random = life.world().random,
                 .logger = life.logger(),
                 .metrics = life.world().metrics}),
      scripts_({}, {.files = life.disk(), .children = life.world().children, .pool = hooks_pool_}) {
  archiver_.Start();
  const auto send = [&life, &targets](const hooks::Delivery& delivery, auto&&...) {
    return targets.receiver.Take(life, delivery);
  };
  webhooks_.emplace(hooks::WebhooksOptions{.url = "http://" + life.name(), .allowed = {}},
                    hooks::Webhooks::Deps{.node = life.node(),
                                          .scripts = scripts_,
                                          .pool = hooks_pool_,
                                          .timers = life.world().timers,
                                          .clock = life.world().clock,
                                          .logger = life.logger(),
                                          .metrics = life.world().metrics,
                                          .send = send});
  webhooks_->Start();
}

void SimulatedFollowers::Stop() {
  constexpr std::chrono::milliseconds kLastRound(300);
  webhooks_.reset();
  hooks_pool_.Stop();
  if (!life_.dead()) {
    archiver_.Finish(kLastRound);
  }
  archiver_.Stop();
  archive_pool_.Stop();
}

}  // namespace quorate::sim
