#include "git/rules/hidden_refs.h"

#include <algorithm>
#include <utility>

#include "git/rules/held_refs.h"

namespace quorate::git {

void HiddenRefs::Add(std::string_view value) {
  while (value.ends_with('/')) {
    value.remove_suffix(1);
  }
  Rule rule;
  if (value.starts_with('!')) {
    rule.shows = true;
    value.remove_prefix(1);
  }
  if (value.starts_with('^')) {
    value.remove_prefix(1);
  }
  if (!value.empty()) {  // An empty name matches nothing.
    rule.name = value;
    rules_.push_back(std::move(rule));
  }
}

const HiddenRefs::Rule* HiddenRefs::LastMatch(std::string_view ref) const {
  const auto matches = [ref](const Rule& rule) {
    return ref.starts_with(rule.name) &&
           (ref.size() == rule.name.size() || ref[rule.name.size()] == '/');
  };
  const auto last = std::find_if(rules_.rbegin(), rules_.rend(), matches);
  return last == rules_.rend() ? nullptr : &*last;
}

bool HiddenRefs::Hides(std::string_view ref) const {
  const Rule* const rule = LastMatch(ref);
  return IsHeldRef(ref) || (rule != nullptr && !rule->shows);
}

std::string HiddenRefs::SkipFrom(std::string_view ref) const {
  if (IsHeldRef(ref)) {
    return std::string(kHeldRefsEnd);
  }
  const Rule* const hides = LastMatch(ref);
  if (hides == nullptr || hides->shows || hides->name == ref) {
    return std::string(ref) + '\0';
  }
  std::string next = hides->name + static_cast<char>('/' + 1);  // After all names below it.
  for (const Rule& rule : rules_) {
    // Other names may lie between a name and those below it: "a", "a-b", "a/b".
    for (const std::string& shown : {rule.name, rule.name + '/'}) {
      if (rule.shows && shown > ref) {
        next = std::min(next, shown);
      }
    }
  }
  return next;
}

}  // namespace quorate::git
