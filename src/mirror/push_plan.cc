#include "mirror/push_plan.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "query/common/repo.h"

namespace quorate::mirror {
namespace {

// The oldest values go if a target refuses a reference for long.
std::string WidenLease(std::string_view lease, const RefPush& push) {
  constexpr std::size_t kValuesMax = 8;
  std::string wider = push.ours;
  const auto add = [&wider](std::string_view value) {
    if (!wider.contains(value)) {
      wider.append(wider.empty() ? "" : " ").append(value);
    }
  };
  if (lease.contains(push.theirs)) {
    add(push.theirs);
  }
  while (!lease.empty() &&
         static_cast<std::size_t>(std::ranges::count(wider, ' ')) + 1 < kValuesMax) {
    add(TakeLine(lease, ' '));
  }
  return wider;
}

// A creation or a fast-forward loses nothing.
Result<bool> MayPush(const RefPush& push, const IsFastForward& is_fast_forward) {
  if (push.theirs.empty() || push.lease.contains(push.theirs)) {
    return true;
  }
  if (push.ours.empty() || !push.name.starts_with("refs/heads/")) {
    return false;
  }
  return is_fast_forward(push.theirs, push.ours);
}

}  // namespace

std::string ValueIn(const RefValues& values, const std::string& name) {
  const auto found = values.find(name);
  return found == values.end() ? "" : found->second;
}

Result<PushPlan> PlanPush(const PushSides& sides, bool force,
                          const IsFastForward& is_fast_forward) {
  std::set<std::string> names;
  for (const RefValues* side : {&sides.ours, &sides.theirs, &sides.leases}) {
    for (const auto& [name, value] : *side) {
      names.insert(name);
    }
  }
  PushPlan plan;
  for (const std::string& name : names) {
    RefPush push{.name = name,
                 .theirs = ValueIn(sides.theirs, name),
                 .ours = ValueIn(sides.ours, name),
                 .lease = ValueIn(sides.leases, name)};
    if (push.ours.empty() && !QUORATE_TRY(MayPush(push, is_fast_forward))) {
      plan.foreign.insert(name);
    }
    if (push.theirs == push.ours) {
      if (push.lease != push.ours) {
        plan.settled.emplace(name, push.ours);
      }
    } else if (force || QUORATE_TRY(MayPush(push, is_fast_forward))) {
      push.lease = WidenLease(push.lease, push);
      plan.pushes.push_back(std::move(push));
    } else if (!push.ours.empty() || !push.lease.empty()) {
      plan.diverged.push_back(name);
    }
  }
  std::stable_partition(plan.pushes.begin(), plan.pushes.end(),
                        [](const RefPush& push) { return push.ours.empty(); });
  return plan;
}

}  // namespace quorate::mirror
