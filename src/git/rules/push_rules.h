// Rules for what a push brings: the variables pushRule.* of a repository.
//
// Only commits that the repository does not have yet are validated.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/child.h"
#include "git/config/repository_config.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "git/object/parsed_object.h"
#include "git/object/tree_diff.h"
#include "git/rules/pattern_set.h"
#include "git/rules/ref_protection.h"

namespace quorate::git {

inline constexpr std::string_view kPushRuleSection = "pushrule.";
inline constexpr std::string_view kSignedRule = "pushrule.signed";
inline constexpr std::string_view kVerifiedLevel =
    "verified";  // Of kSignedRule, beside true and false.

struct PushRules {
  // A text must match one of the patterns (pattern_set.h), if there are any.
  std::vector<std::string> message{};
  std::vector<std::string> email{};   // Of the author.
  std::vector<std::string> branch{};  // Without "refs/heads/"; only of new branches.
  std::vector<std::string> forbidden_file{};
  std::uint64_t file_bytes_max = 0;  // 0: any size.
  bool signed_only = false;
  bool verified_only = false;        // Implies `signed_only`.
  RefProtection::Holders signers{};  // Their keys count, beside those of the pushing user.
  // The owner of a PushRuleValidator turns these two into PushRuleValidator::FileChecks.
  bool lfs_files = true;
  bool lfs_locks = false;

  bool validate_commits() const {
    return !message.empty() || !email.empty() || signed_only || validate_files();
  }
  bool validate_files() const { return !forbidden_file.empty() || file_bytes_max > 0; }
};
PushRules ParsePushRules(const std::vector<ConfigEntry>& entries);

// What the rules for files may read for one push. Each new commit adds a hundredth of it, so that a
// long history can be imported.
inline constexpr DiffBudget kFileRulesBudget = {
    .trees = 1'000'000, .tree_bytes = 2ULL << 30, .files = 2'000'000, .path_bytes = 512 << 20};

// Validates the commits and new branches of one push. What it cannot validate within its limits is not
// allowed. Used by one thread; blocks.
class PushRuleValidator {
 public:
  struct Objects {
    // A commit, a tag or a tree, of the push or the repository. kResourceExhausted: too large.
    std::function<Result<std::optional<Object>>(const ObjectId&)> find;
    // The size of an object that the push brings; nothing if the repository has it.
    std::function<Result<std::optional<std::uint64_t>>(const ObjectId&)> new_size;
  };
  // Rules that depend on more than the configuration. Each may be null, and returns "" or what is wrong, worded to
  // follow a path.
  struct FileChecks {
    // For a file that a commit with the tree `top` brings.
    std::function<Result<std::string>(const ObjectId& top, std::string_view path,
                                      const ObjectId& blob)>
        fault_of_content{};
    // For a path that a commit adds, changes or removes. A merge changes only what differs from all its parents.
    std::function<Result<std::string>(std::string_view path)> fault_of_change{};
  };
  // `rules` and `children` outlive it.
  PushRuleValidator(const PushRules& rules, Objects objects,
                    env::ChildLauncher& children = PatternLauncher(),
                    const DiffBudget& budget = kFileRulesBudget);

  // Before the first commit is validated.
  void CheckFilesWith(FileChecks checks) { checks_ = std::move(checks); }
  // Likewise, and required for PushRules::verified_only. `check` gets the content of a commit that has a signature, and
  // returns "" or what is wrong.
  using SignatureCheck = std::function<Result<std::string>(std::string_view commit)>;
  void CheckSignaturesWith(SignatureCheck check) { fault_of_signature_ = std::move(check); }
  // Otherwise it allows every commit and object.
  bool validates_commits() const { return rules_.validate_commits() || ValidatesFiles(); }

  // Returns why a new branch may not have this name, or "". The name is without "refs/heads/".
  std::string RefusalOfBranch(std::string_view name);

  // Whether all new commits that `tip` reaches keep the rules. Each commit is validated once, whatever
  // leads to it. After ten lines() no other new commit is allowed.
  Result<bool> Allows(const ObjectId& tip);
  // The same for any object of the pack. One that no reference reaches would not be new at the next push.
  Result<bool> AllowsObject(const ObjectId& id, ObjectType type, std::uint64_t size);
  // What is wrong, for people: a line for each fault.
  const std::string& lines() const { return lines_; }

 private:
  // A commit whose parents are being validated.
  struct Visit {
    ObjectId id;
    std::vector<ObjectId> parents;
    bool allowed = true;
    std::size_t next = 0;  // The first parent that is not validated yet.
  };
  Result<std::optional<bool>> FindVerdict(const ObjectId& id);
  Result<Visit> ValidateCommit(const ObjectId& id);
  void ValidateHeaders(const ParsedCommit& commit, const std::string& name);
  std::optional<bool> Finds(PatternSet& patterns, std::string_view text, const std::string& commit);
  Status ValidateFiles(const ParsedCommit& commit, const std::string& name);
  Status ValidateFile(const ObjectId& top, const FileChange& file, const std::string& commit);
  Result<DiffEnd> ValidateChanges(const std::vector<ObjectId>& before, const ObjectId& tree,
                                  const std::string& commit);
  bool ValidatesFiles() const {
    return rules_.validate_files() || checks_.fault_of_content || checks_.fault_of_change;
  }
  Result<std::vector<ObjectId>> TreesOfParents(const ParsedCommit& commit);
  std::string DescribeBound(DiffEnd end) const;
  void GiveUp(const std::string& commit, std::string_view why);
  void Say(const std::string& commit, std::string_view wrong);

  const PushRules& rules_;
  const Objects objects_;
  FileChecks checks_;
  SignatureCheck fault_of_signature_;
  PatternSet message_;
  PatternSet email_;
  PatternSet branch_;
  PatternSet forbidden_file_;
  const DiffBudget first_budget_;
  DiffBudget budget_;
  std::uint64_t commits_ = 0;          // Those that have added to the budget.
  bool gave_up_ = false;               // A limit was reached. No other new commit is allowed.
  std::map<ObjectId, bool> verdicts_;  // Whether the commit and all before it are allowed.
  std::string lines_;
  int count_ = 0;
};

}  // namespace quorate::git
