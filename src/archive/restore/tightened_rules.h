// Finds the rights that hideRefs, protect.*, pushRule.signers, receive.deny* and
// uploadpack.allow*SHA1InWant have taken away since a moment.
// docs/decisions/0081-a-restore-repeats-revocations.md.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace quorate::archive {

// The configuration values of a repository or a prefix, by canonical variable name.
using Variables = std::map<std::string, std::vector<std::string>>;

struct TightenedRules {
  Variables changes{};  // A variable without values is removed.
  // Descriptions of the rights that were taken away.
  std::vector<std::string> rights{};
};

// Returns the changes after which `moment` allows only what both states allow. Users and groups are
// compared by name, not by members.
TightenedRules FindTightenedRules(const Variables& moment, const Variables& later);

}  // namespace quorate::archive
