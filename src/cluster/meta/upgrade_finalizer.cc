#include "cluster/meta/upgrade_finalizer.h"

#include <utility>

namespace quorate::cluster {

static_assert(kProtections.back().version <= peer::Versions().max);

bool UpgradeFinalizer::IsPending() const {
  return version_.in_use() < version_.own();
}

Status UpgradeFinalizer::Poll() {
  Status done = RaiseIfDue();
  std::string failure = done ? std::string() : done.error().message();
  if (!done && failure != logged_) {
    env_.logger.Info("cluster version not raised yet", {{"reason", failure}});
  }
  logged_ = std::move(failure);
  return done;
}

Status UpgradeFinalizer::RaiseIfDue() {
  QUORATE_TRY(version_.RaiseToOldest());
  if (!IsPending() || !meta_.status().leading) {
    return Ok();
  }
  QUORATE_TRY(version_.AnnounceAlone());
  const auto passed = QUORATE_TRY(version_.FindTimeSinceUpgrade());
  if (!passed || *passed < may_go_back_for_) {
    return Ok();
  }
  return version_.Require(version_.own());
}

Result<std::optional<FinalizationDescription>> UpgradeFinalizer::Describe() const {
  if (!IsPending()) {
    return std::optional<FinalizationDescription>();
  }
  FinalizationDescription finalization{.to = version_.own()};
  finalization.held_back_by = QUORATE_TRY(version_.FindNodesBehind(finalization.to));
  if (finalization.held_back_by.empty()) {
    // A node that answers and has not announced itself is about to.
    const auto passed = QUORATE_TRY(version_.FindTimeSinceUpgrade());
    finalization.time =
        (env_.wall.Now() + may_go_back_for_ - passed.value_or(std::chrono::microseconds(0)))
            .count();
  }
  for (const Protection& protection : kProtections) {
    if (protection.version > version_.in_use()) {
      finalization.waiting.emplace_back(protection.what);
    }
  }
  return std::optional(std::move(finalization));
}

}  // namespace quorate::cluster
