// DropPlan finds objects that nobody needs, and watches until an entry of the log removes them.
//
//   ObjectStore::PlanDrop() ─► StillHolds() ─► the entry is committed ─► ObjectStore::Drop() on every replica
//
// Pushes continue meanwhile. One may need an object of the plan: then StillHolds() says so, and the plan is made again.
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
  // What these and `tips` reach stays. kCorruption: one of these does not exist.
  std::vector<git::ObjectId> references{};
  // Those that do not exist are left out.
  std::vector<git::ObjectId> tips{};
  // If there are any: only these and what cannot do without them. Otherwise whatever `tips` do not reach.
  std::vector<git::ObjectId> named{};
  std::stop_token cancelled{};
  std::function<void(std::string_view line)> on_step{};
  ForkStart fork{};
};

// One thread at a time. Destroying it ends the watch.
class DropPlan {
 public:
  virtual ~DropPlan() = default;

  // Raw names, in order: those to remove.
  virtual const std::string& names() const = 0;
  // Those of DropRequest::named that the tips reach. They are not removed.
  virtual const std::vector<git::ObjectId>& still_reached() const = 0;

  // Whether no pack that was installed since needs an object of the plan. A reference may point at one all the same:
  // its new value is for the caller to compare, with Contains(). Blocks.
  virtual Result<bool> StillHolds() = 0;
  virtual bool Contains(const git::ObjectId& id) const = 0;
};

}  // namespace quorate::objects
