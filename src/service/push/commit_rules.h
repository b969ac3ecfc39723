// CommitRules validates the new commits and branches of one write by the pushRule.* of the repository's prefixes, and of
// the repository itself. Each of these sets judges alone, so none can loosen another.
//
// Used by one thread; blocks.
#pragma once

#include <list>
#include <string>
#include <string_view>
#include <vector>

#include "access/access_table.h"
#include "base/result.h"
#include "git/rules/push_rules.h"
#include "objects/object_store.h"
#include "service/push/commit_signatures.h"

namespace quorate::service {

class CommitRules {
 public:
  // For the objects of a checked pack, which outlives it. Null: there are no new objects.
  CommitRules(access::InheritedRules inherited, Signers signers, objects::PackReceiver* pack);
  // For a history that is in the store, except for what `pack` adds. All of its objects count as new. Both outlive it.
  CommitRules(access::InheritedRules inherited, Signers signers, objects::ObjectStore& store,
              objects::PackReceiver* pack = nullptr);

  // Adds those of the repository, which outlive it.
  void AddOwn(const git::PushRules& rules, git::PushRuleValidator::FileChecks checks);

  // Returns why this reference may not be created, or "".
  std::string RefusalOfNewRef(std::string_view ref);
  // Returns a line for each fault in the new objects that `tips` reach, and in the others of the pack.
  Result<std::string> FindFaults(const std::vector<git::ObjectId>& tips);

 private:
  struct Layer {
    Layer(std::string_view of, const git::PushRules& rules,
          const git::PushRuleValidator::Objects& objects)
        : prefix(of), validator(rules, objects) {}

    std::string_view prefix;  // Empty for the repository's own rules.
    git::PushRuleValidator validator;
  };

  CommitRules(access::InheritedRules inherited, Signers signers,
              git::PushRuleValidator::Objects objects, objects::PackReceiver* pack);
  Layer& AddLayer(std::string_view prefix, const git::PushRules& rules);
  Result<bool> Allows(git::PushRuleValidator& validator, const std::vector<git::ObjectId>& tips);

  const access::InheritedRules inherited_;
  const Signers signers_;
  const git::PushRuleValidator::Objects objects_;
  objects::PackReceiver* const pack_;
  std::list<Layer> layers_;
};

bool ValidatesCommits(const access::InheritedRules& inherited);

// Joins the lines of FindFaults(), for the message of an error.
std::string FaultsInOneLine(std::string_view faults);

// Only `lfs_files` and `lfs_locks`, each set if the repository or a prefix sets it.
git::PushRules LfsRulesOf(const git::PushRules& own, const access::InheritedRules& inherited);

}  // namespace quorate::service
