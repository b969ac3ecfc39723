// Rules for what a push brings: the variables pushRule.* of a repository.
//
// Only commits that the repository does not have yet are judged.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object.h"
#include "git/object_id.h"
#include "git/parsed_object.h"
#include "git/repository_config.h"
#include "git/tree_diff.h"

namespace quorate::git {

inline constexpr std::string_view kPushRuleSection = "pushrule.";

// A POSIX extended regular expression.
class Pattern {
 public:
  // Nothing: it is none, or is empty.
  static std::optional<Pattern> Compile(const std::string& text);

  bool Finds(const std::string& text) const;
  const std::string& text() const { return text_; }

 private:
  struct Compiled;
  Pattern(std::string text, std::shared_ptr<const Compiled> compiled)
      : text_(std::move(text)), compiled_(std::move(compiled)) {}

  std::string text_;
  std::shared_ptr<const Compiled> compiled_;
};

struct PushRules {
  // A text must match one of the patterns, if there are any.
  std::vector<Pattern> message{};
  std::vector<Pattern> email{};   // Of the author.
  std::vector<Pattern> branch{};  // Without "refs/heads/"; only of new branches.
  std::vector<Pattern> forbidden_file{};
  std::uint64_t file_bytes_max = 0;  // 0: any size.
  bool signed_only = false;

  bool AllowBranch(const std::string& name) const;
  std::string BranchPatterns() const;  // For people.
  bool judge_commits() const {
    return !message.empty() || !email.empty() || signed_only || judge_files();
  }
  bool judge_files() const { return !forbidden_file.empty() || file_bytes_max > 0; }
};
PushRules ParsePushRules(const std::vector<ConfigEntry>& entries);

// What the rules for files may read for one push. Each new commit adds a hundredth of it, so that a
// long history can be imported.
inline constexpr DiffBudget kFileRulesBudget = {
    .trees = 1'000'000, .tree_bytes = 2ULL << 30, .files = 2'000'000, .path_bytes = 512 << 20};

// Judges the commits of one push. A commit that it cannot judge within its limits is not allowed.
class PushRuleJudge {
 public:
  struct Objects {
    // A commit, a tag or a tree, of the push or the repository. kResourceExhausted: too large.
    std::function<Result<std::optional<Object>>(const ObjectId&)> find;
    // The size of an object that the push brings; nothing if the repository has it.
    std::function<Result<std::optional<std::uint64_t>>(const ObjectId&)> new_size;
  };
  // `rules` outlive it.
  PushRuleJudge(const PushRules& rules, Objects objects,
                const DiffBudget& budget = kFileRulesBudget)
      : rules_(rules), objects_(std::move(objects)), first_budget_(budget), budget_(budget) {}

  // Whether all new commits that `tip` reaches keep the rules. Each commit is judged once, whatever
  // leads to it. After ten lines() no other new commit is allowed.
  Result<bool> Allows(const ObjectId& tip);
  // The same for any object of the pack. One that no reference reaches would not be new at the next push.
  Result<bool> AllowsObject(const ObjectId& id, ObjectType type, std::uint64_t size);
  // What is wrong, for people: a line for each fault.
  const std::string& lines() const { return lines_; }

 private:
  // A commit whose parents are being judged.
  struct Visit {
    ObjectId id;
    std::vector<ObjectId> parents;
    bool allowed = true;
    std::size_t next = 0;  // The first parent that is not judged yet.
  };
  Result<std::optional<bool>> FindVerdict(const ObjectId& id);
  Result<Visit> JudgeCommit(const ObjectId& id);
  Status JudgeFiles(const ParsedCommit& commit, const std::string& name);
  Status JudgeFile(const FileChange& file, const std::string& commit);
  Result<std::vector<ObjectId>> TreesOfParents(const ParsedCommit& commit);
  std::string DescribeBound(DiffEnd end) const;
  void GiveUp(const std::string& commit, std::string_view why);
  void Say(const std::string& commit, std::string_view wrong);

  const PushRules& rules_;
  const Objects objects_;
  const DiffBudget first_budget_;
  DiffBudget budget_;
  std::uint64_t commits_ = 0;          // Those that have added to the budget.
  bool gave_up_ = false;               // A limit was reached. No other new commit is allowed.
  std::map<ObjectId, bool> verdicts_;  // Whether the commit and all before it are allowed.
  std::string lines_;
  int count_ = 0;
};

}  // namespace quorate::git
