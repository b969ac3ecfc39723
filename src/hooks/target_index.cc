#include "hooks/target_index.h"

#include "access/names.h"
#include "access/ownership.h"

namespace quorate::hooks {

TargetIndex::TargetIndex(const access::AccessTable& table) : table_(table) {
  for (const auto& [name, target] : targets_) {
    if (access::AwaitsAdoption(target.webhook)) {
      paused_.insert(name);
    } else {
      active_by_scope_[target.webhook.scope].push_back(name);
    }
  }
}

const Target* TargetIndex::Find(const std::string& name) const {
  const auto found = targets_.find(name);
  return found == targets_.end() ? nullptr : &found->second;
}

std::vector<std::string> TargetIndex::ListActive(std::string_view repository) const {
  std::vector<std::string> names;
  for (const std::string_view scope : access::ScopesCovering(repository)) {
    const auto found = active_by_scope_.find(scope);
    if (found == active_by_scope_.end()) {
      continue;
    }
    for (const std::string& name : found->second) {
      if (Reaches(table_, targets_.at(name), repository)) {
        names.push_back(name);
      }
    }
  }
  return names;
}

}  // namespace quorate::hooks
