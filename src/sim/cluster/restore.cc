// The archive and the webhooks of a simulation run, and the restores with which it ends.
#include <fmt/format.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <thread>

#include "sim/cluster/followers.h"
#include "sim/cluster/simulation_run.h"

namespace quorate::sim {

void SimulationRun::AddWebhook() {
  const Status added = AnyNode().life()->node().metadata().ChangeAccess("story").AddWebhook(
      "receiver", {.url = "http://receiver.invalid/"});
  if (!added) {
    place_.Fail("the webhook is not added: " + added.error().ToString());
  }
}

void SimulationRun::LoseArchive() {
  if (targets_ != nullptr) {
    Tell("the archive is away");
    targets_->archive.away = true;
  }
}

// The restores begin as soon as all nodes say that the archive has everything.
void SimulationRun::CheckTargets() {
  constexpr std::chrono::seconds kUntilManifest(3);
  for (const auto& repository : place_.repositories()) {
    if (repository->state == State::kThere && !repository->forgiven) {
      Eventually([&] { return targets_->receiver.FindUndelivered(*repository); });
    }
  }
  Result<SimulatedArchive::Moment> end = SimulatedArchive::Moment();
  Eventually([&] {
    end = SimulatedArchive::End(place_);
    return end ? "" : end.error().ToString();
  });
  Eventually([this] { return FindLag(place_); });
  if (place_.failure()) {
    return;
  }
  // The clocks are right and the archive has everything, so this moment may fail only shortly before a time that a clock showed.
  const std::size_t events = moments_.size();
  if (targets_->archive.has_had_wrong_clock()) {
    std::this_thread::sleep_for(kUntilManifest);
  }
  moments_.push_back(SimulatedArchive::Now(place_));
  Tell("all nodes are lost");
  for (const auto& node : place_.nodes()) {
    node->CutPower(prng_);
  }
  Restore(*end, "the end");
  if (const std::string damage = targets_->archive.FindDamage(); !damage.empty()) {
    place_.Fail("the archive is damaged: " + damage);
  }
  if (events > 0) {
    const std::size_t event = prng_.Below(events);
    Restore(targets_->archive.AllowForClocks(moments_, event), fmt::format("moment {}", event + 1));
  }
  if (targets_->archive.has_had_wrong_clock()) {
    Restore(targets_->archive.AllowForClocks(moments_, events),
            "the moment after the last correction");
  }
}

void SimulationRun::Restore(const SimulatedArchive::Moment& moment, const std::string& when) {
  const std::string name = fmt::format("node-{}", ++last_node_);
  Tell(fmt::format("{} is restored to {}", name, when));
  std::filesystem::create_directories(options_.folder + "/" + name);
  SimulatedNode node(
      name, options_.folder + "/" + name, SimulatedNode::Store::kMemory, network_, log_,
      [](cluster::NodeOptions&) {}, nullptr);
  const Status started = node.Start({});
  const std::string wrong = started ? targets_->archive.FindWrongRestore(moment, *node.life())
                                    : started.error().ToString();
  if (!wrong.empty()) {
    place_.Fail(fmt::format("the restore to {}: {}", when, wrong));
  }
}

}  // namespace quorate::sim
