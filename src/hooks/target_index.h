// TargetIndex finds targets by name and by repository, at a cost that does not depend on their number.
//
// It is a copy of the AccessTable's webhooks and scripts at one moment, and never changes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "access/access_table.h"
#include "hooks/target.h"

namespace quorate::hooks {

class TargetIndex {
 public:
  // `table` outlives the index.
  explicit TargetIndex(const access::AccessTable& table);

  bool is_current() const { return changes_ == table_.hook_changes(); }
  // The webhooks that wait for a new owner.
  const std::set<std::string>& paused() const { return paused_; }
  bool has_active() const { return !active_by_scope_.empty(); }

  // Returns null if there is no such target.
  const Target* Find(const std::string& name) const;
  // Returns the names of the targets that hear of the repository and are not paused.
  std::vector<std::string> ListActive(std::string_view repository) const;

 private:
  const access::AccessTable& table_;
  const std::uint64_t changes_ = table_.hook_changes();  // It is read before the targets.
  const std::map<std::string, Target> targets_ = TargetsOf(table_);
  std::set<std::string> paused_;
  std::map<std::string, std::vector<std::string>, std::less<>> active_by_scope_;
};

}  // namespace quorate::hooks
