// DropPlan holds a set of objects that no reference needs, and watches new pushes until a log entry removes those
// objects.
//
//   ObjectStore::PlanDrop() ─► StillHolds() ─► the entry is committed ─► ObjectStore::Drop() on every replica
//
// Pushes continue meanwhile. If one needs an object of the plan, StillHolds() returns false, and the caller makes a new
// plan.
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/fork_start.h"

namespace quorate::objects {

struct DropRequest {
  // The plan keeps every object that `references` or `tips` reach. Planning fails with kCorruption if one of
  // `references` does not exist.
  std::vector<git::ObjectId> references{};
  // Unlike `references`, tips that do not exist are skipped.
  std::vector<git::ObjectId> tips{};
  // If `named` is not empty, the plan removes only its unreachable objects and the objects that need those. Otherwise
  // it removes all unreachable objects.
  std::vector<git::ObjectId> named{};
  std::stop_token cancelled{};
  std::function<void(std::string_view line)> on_step{};
  ForkStart fork{};
};

// One thread at a time may use a DropPlan. Destroying the plan ends the watch.
class DropPlan {
 public:
  virtual ~DropPlan() = default;

  // Returns the raw ids of the objects to remove, sorted and concatenated.
  virtual const std::string& names() const = 0;
  // Returns the objects of DropRequest::named that are still reachable. The plan does not remove them.
  virtual const std::vector<git::ObjectId>& still_reached() const = 0;

  // Returns true if no pack that was installed since the planning needs an object of the plan. A reference may still
  // have been moved to such an object, so the caller must test the new values of references with Contains(). Blocks.
  virtual Result<bool> StillHolds() = 0;
  virtual bool Contains(const git::ObjectId& id) const = 0;
};

}  // namespace quorate::objects
