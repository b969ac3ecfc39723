// Decides what a push mirror may change at its target. Pure.
//
// The lease of a reference has the values that the mirror may have put there, in hexadecimal and with a space between
// them. A value joins the lease before it is sent, so the next leader knows it whether or not the push has ended.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"

namespace quorate::mirror {

// By the name of the reference.
using RefValues = std::map<std::string, std::string>;
// Empty if there is none.
std::string ValueIn(const RefValues& values, const std::string& name);

struct RefPush {
  std::string name;
  std::string theirs;  // Empty: the target lacks it.
  std::string ours;    // Empty deletes it.
  std::string lease;   // Until the target has answered.
};

struct PushPlan {
  std::vector<RefPush> pushes{};        // The deletions come first.
  RefValues settled{};                  // New leases of references that are equal on both sides.
  std::vector<std::string> diverged{};  // Others have changed them at the target.
  std::set<std::string> foreign{};      // Only the target has them, and only force deletes them.
};

struct PushSides {
  const RefValues& ours;
  const RefValues& theirs;
  const RefValues& leases;
};

using IsFastForward = std::function<Result<bool>(const std::string& from, const std::string& to)>;
// Fails like `is_fast_forward`.
Result<PushPlan> PlanPush(const PushSides& sides, bool force, const IsFastForward& is_fast_forward);

}  // namespace quorate::mirror
