#include "git/rules/push_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/utf8.h"
#include "git/config/config_value.h"

namespace quorate::git {
namespace {

constexpr int kLinesMax = 10;
constexpr std::string_view kCannotValidate = "the rules of this repository cannot check it";
// Further parents of a merge count as empty, so that more files are validated.
constexpr std::size_t kComparedParentsMax = 100;
// Of all commits on the way from a tip to the commit under way.
constexpr std::size_t kOpenParentsMax = 4'000'000;
constexpr std::uint64_t kCommitsPerBudget = 100;

std::string_view MessageOf(const ParsedCommit& commit) {
  std::string_view message = commit.Message().substr(0, kMatchedTextBytesMax);
  while (message.ends_with('\n')) {
    message.remove_suffix(1);
  }
  return message;
}

std::string ShortId(const ObjectId& id) {
  return id.ToHex().substr(0, 10);
}

bool IsTooLarge(const Result<std::optional<Object>>& found) {
  return !found && found.error().code() == Code::kResourceExhausted;
}

// The object check allows further author headers after the committer, and `git log` shows the last one.
std::set<std::string_view> AuthorAddresses(const ParsedCommit& commit) {
  const ParsedPerson first = ParsePerson(FindHeader(commit.rest, "author ").value_or(""));
  return {first.email.value_or(""), commit.Author().value_or(first).email.value_or("")};
}

bool HasSignature(const ParsedCommit& commit) {
  const bool sha1 = commit.tree.format() == ObjectFormat::kSha1;
  return FindHeader(commit.rest, sha1 ? "gpgsig " : "gpgsig-sha256 ").has_value();
}

}  // namespace

PushRules ParsePushRules(const std::vector<ConfigEntry>& entries) {
  PushRules rules;
  const std::map<std::string_view, std::vector<std::string>*> lists = {
      {"pushrule.message", &rules.message},
      {"pushrule.email", &rules.email},
      {"pushrule.branch", &rules.branch},
      {"pushrule.forbiddenfile", &rules.forbidden_file}};
  const std::map<std::string_view, bool*> flags = {{kSignedRule, &rules.signed_only},
                                                   {"pushrule.lfs", &rules.lfs_files},
                                                   {"pushrule.locks", &rules.lfs_locks}};
  for (const ConfigEntry& entry : entries) {
    const auto list = lists.find(entry.name);
    for (const std::string& value : entry.values) {
      if (list != lists.end() && IsPattern(value)) {
        list->second->push_back(value);
      }
    }
    if (const auto flag = flags.find(entry.name); flag != flags.end() && !entry.values.empty()) {
      *flag->second = ParseConfigBool(entry.values.back()).value_or(*flag->second);
    }
    if (entry.name == kSignedRule && !entry.values.empty()) {
      rules.verified_only = entry.values.back() == kVerifiedLevel;
      rules.signed_only = rules.signed_only || rules.verified_only;
    }
    if (entry.name == kSignersRule) {
      rules.signers = ParseHolders(entry.values);
    }
    if (entry.name == "pushrule.maxfilesize" && !entry.values.empty()) {
      rules.file_bytes_max = static_cast<std::uint64_t>(
          std::max<std::int64_t>(0, ParseConfigInteger(entry.values.back()).value_or(0)));
    }
  }
  return rules;
}

PushRuleValidator::PushRuleValidator(const PushRules& rules, Objects objects,
                                     env::ChildLauncher& children, const DiffBudget& budget)
    : rules_(rules),
      objects_(std::move(objects)),
      message_(rules.message, children),
      email_(rules.email, children),
      branch_(rules.branch, children),
      forbidden_file_(rules.forbidden_file, children),
      first_budget_(budget),
      budget_(budget) {
}

std::string PushRuleValidator::RefusalOfBranch(std::string_view name) {
  const Result<bool> matches = branch_.empty() ? true : branch_.Finds(name);
  if (!matches) {
    return fmt::format("{}: {}", kCannotValidate, matches.error().message());
  }
  return *matches ? "" : "a new branch must match " + branch_.Describe();
}

Result<bool> PushRuleValidator::Allows(const ObjectId& tip) {
  std::vector<Visit> path = {{.id = {}, .parents = {tip}}};  // Up to the commit under way.
  std::size_t open_parents = 1;
  while (path.size() > 1 || path.back().next < path.back().parents.size()) {
    Visit& visit = path.back();
    if (visit.next == visit.parents.size()) {
      const bool allowed = visit.allowed;
      verdicts_.emplace(visit.id, allowed);
      open_parents -= visit.parents.size();
      path.pop_back();
      path.back().allowed = path.back().allowed && allowed;
      continue;
    }
    const ObjectId parent = visit.parents[visit.next++];
    if (const std::optional<bool> known = QUORATE_TRY(FindVerdict(parent))) {
      visit.allowed = visit.allowed && *known;
      continue;
    }
    path.push_back(QUORATE_TRY(ValidateCommit(parent)));
    open_parents += path.back().parents.size();
    if (open_parents > kOpenParentsMax) {
      GiveUp(ShortId(parent),
             fmt::format("the new commits have more than {} parents", kOpenParentsMax));
      return false;
    }
  }
  return path.back().allowed;
}

Result<bool> PushRuleValidator::AllowsObject(const ObjectId& id, ObjectType type,
                                             std::uint64_t size) {
  if (type == ObjectType::kCommit) {
    return Allows(id);
  }
  const bool large =
      type == ObjectType::kBlob && rules_.file_bytes_max > 0 && size > rules_.file_bytes_max;
  if (!large || !QUORATE_TRY(objects_.new_size(id))) {
    return true;
  }
  Say(ShortId(id),
      fmt::format("the file has {} bytes, and {} are allowed", size, rules_.file_bytes_max));
  return false;
}

Result<std::optional<bool>> PushRuleValidator::FindVerdict(const ObjectId& id) {
  if (const auto known = verdicts_.find(id); known != verdicts_.end()) {
    return std::optional(known->second);
  }
  if (!QUORATE_TRY(objects_.new_size(id))) {
    return std::optional(true);
  }
  return gave_up_ || count_ >= kLinesMax ? std::optional(false) : std::nullopt;
}

// For an annotated tag, `parents` of the result holds the tag's target, so that the walk continues there.
Result<PushRuleValidator::Visit> PushRuleValidator::ValidateCommit(const ObjectId& id) {
  Result<std::optional<Object>> found = objects_.find(id);
  if (IsTooLarge(found)) {
    GiveUp(ShortId(id), found.error().message());
    return Visit{.id = id, .parents = {}, .allowed = false};
  }
  const std::optional<Object> object = QUORATE_TRY(std::move(found));
  if (object && object->type == ObjectType::kTag) {
    return Visit{.id = id, .parents = {QUORATE_TRY(ParseTag(id.format(), object->content)).target}};
  }
  if (!object || object->type != ObjectType::kCommit) {
    return Visit{.id = id, .parents = {}};
  }
  const ParsedCommit commit = QUORATE_TRY(ParseCommit(id.format(), object->content));
  const std::string_view message = MessageOf(commit);
  const std::string name =
      fmt::format("{} ({})", ShortId(id), VisibleText(message.substr(0, message.find('\n')), 60));
  const int faults = count_;
  ValidateHeaders(commit, name);
  if (rules_.verified_only && HasSignature(commit)) {
    QUORATE_CHECK(fault_of_signature_ != nullptr);
    if (const std::string fault = QUORATE_TRY(fault_of_signature_(object->content));
        !fault.empty()) {
      Say(name, fault);
    }
  }
  if (ValidatesFiles()) {
    QUORATE_TRY(ValidateFiles(commit, name));
  }
  return Visit{.id = id, .parents = commit.parents, .allowed = count_ == faults};
}

void PushRuleValidator::ValidateHeaders(const ParsedCommit& commit, const std::string& name) {
  if (Finds(message_, MessageOf(commit), name) == false) {
    Say(name, "the message does not match " + message_.Describe());
  }
  for (const std::string_view email : AuthorAddresses(commit)) {
    if (Finds(email_, email, name) == false) {
      Say(name, fmt::format("the author's address {} does not match {}", VisibleText(email),
                            email_.Describe()));
    }
  }
  if (rules_.signed_only && !HasSignature(commit)) {
    Say(name, "the commit is not signed");
  }
}

// Nothing: there are no patterns, or they failed and the commit is refused for that.
std::optional<bool> PushRuleValidator::Finds(PatternSet& patterns, std::string_view text,
                                             const std::string& commit) {
  if (patterns.empty()) {
    return std::nullopt;
  }
  const Result<bool> found = patterns.Finds(text);
  if (!found) {
    GiveUp(commit, found.error().message());
    return std::nullopt;
  }
  return *found;
}

// What differs from every parent was not in the repository before this commit.
Status PushRuleValidator::ValidateFiles(const ParsedCommit& commit, const std::string& name) {
  ++commits_;
  for (const auto part :
       {&DiffBudget::trees, &DiffBudget::tree_bytes, &DiffBudget::files, &DiffBudget::path_bytes}) {
    budget_.*part += first_budget_.*part / kCommitsPerBudget;
  }
  const std::vector<ObjectId> before = QUORATE_TRY(TreesOfParents(commit));
  DiffEnd end = DiffEnd::kComplete;
  if (rules_.validate_files() || checks_.fault_of_content) {
    end = QUORATE_TRY(FindNewFiles(
        before, commit.tree, objects_.find, budget_,
        [&](const FileChange& file) { return ValidateFile(commit.tree, file, name); }));
  }
  if (end == DiffEnd::kComplete && checks_.fault_of_change) {
    end = QUORATE_TRY(ValidateChanges(before, commit.tree, name));
  }
  if (end != DiffEnd::kComplete) {
    GiveUp(name, DescribeBound(end));
  }
  return Ok();
}

Result<DiffEnd> PushRuleValidator::ValidateChanges(const std::vector<ObjectId>& before,
                                                   const ObjectId& tree,
                                                   const std::string& commit) {
  std::map<std::string, std::string> faults;  // By path.
  const VisitFile note = [&](const FileChange& file) -> Status {
    if (std::string fault = QUORATE_TRY(checks_.fault_of_change(file.path)); !fault.empty()) {
      faults.emplace(file.path, std::move(fault));
    }
    return Ok();
  };
  const std::optional<ObjectId> first = before.empty() ? std::nullopt : std::optional(before[0]);
  DiffEnd end = QUORATE_TRY(DiffTrees(first, tree, objects_.find, budget_, note));
  for (std::size_t i = 1; i < before.size() && !faults.empty() && end == DiffEnd::kComplete; ++i) {
    std::map<std::string, std::string> suspects = std::exchange(faults, {});
    end =
        QUORATE_TRY(DiffTrees(before[i], tree, objects_.find, budget_, [&](const FileChange& file) {
          faults.insert(suspects.extract(std::string(file.path)));
          return Ok();
        }));
  }
  for (const auto& [path, fault] : faults) {
    Say(commit, fmt::format("{} {}", VisibleText(path), fault));
  }
  return end;
}

Status PushRuleValidator::ValidateFile(const ObjectId& top, const FileChange& file,
                                       const std::string& commit) {
  if (gave_up_ || count_ > kLinesMax) {
    return Ok();  // This commit is refused already.
  }
  if (Finds(forbidden_file_, file.path, commit) == true) {
    Say(commit,
        fmt::format("{} is forbidden by {}", VisibleText(file.path), forbidden_file_.Describe()));
  }
  const std::string fault = checks_.fault_of_content
                                ? QUORATE_TRY(checks_.fault_of_content(top, file.path, *file.after))
                                : std::string();
  if (!fault.empty()) {
    Say(commit, fmt::format("{} {}", VisibleText(file.path), fault));
  }
  const std::optional<std::uint64_t> size =
      rules_.file_bytes_max > 0 ? QUORATE_TRY(objects_.new_size(*file.after)) : std::nullopt;
  if (size && *size > rules_.file_bytes_max) {
    Say(commit, fmt::format("{} has {} bytes, and {} are allowed", VisibleText(file.path), *size,
                            rules_.file_bytes_max));
  }
  return Ok();
}

// A parent that cannot be read within the limits counts as empty.
Result<std::vector<ObjectId>> PushRuleValidator::TreesOfParents(const ParsedCommit& commit) {
  std::vector<ObjectId> trees;
  const std::size_t count = std::min(commit.parents.size(), kComparedParentsMax);
  for (std::size_t i = 0; i < count && budget_.tree_bytes > 0; ++i) {
    Result<std::optional<Object>> found = objects_.find(commit.parents[i]);
    if (IsTooLarge(found)) {
      continue;
    }
    if (const std::optional<Object> parent = QUORATE_TRY(std::move(found))) {
      budget_.tree_bytes -= std::min<std::uint64_t>(budget_.tree_bytes, parent->content.size());
      trees.push_back(QUORATE_TRY(ParseCommit(commit.tree.format(), parent->content)).tree);
    }
  }
  return trees;
}

std::string PushRuleValidator::DescribeBound(DiffEnd end) const {
  const auto more_than = [this](std::uint64_t first, std::string_view what) {
    return fmt::format("the push changes more than {} {}",
                       first + commits_ * (first / kCommitsPerBudget), what);
  };
  switch (end) {
    case DiffEnd::kDepth:
      return fmt::format("it has more than {} nested folders", kTreeDepthMax);
    case DiffEnd::kTreeSize:
      return fmt::format("the tree of a folder has more than {} bytes, or those on one path {}",
                         kParsedObjectBytesMax, kOpenTreeBytesMax);
    case DiffEnd::kTrees:
      return more_than(first_budget_.trees, "folders");
    case DiffEnd::kTreeBytes:
      return more_than(first_budget_.tree_bytes, "bytes of trees");
    case DiffEnd::kFiles:
      return more_than(first_budget_.files, "files");
    case DiffEnd::kPathBytes:
      return more_than(first_budget_.path_bytes, "bytes of paths");
    case DiffEnd::kComplete:
      break;
  }
  return "";
}

void PushRuleValidator::GiveUp(const std::string& commit, std::string_view why) {
  if (!std::exchange(gave_up_, true)) {
    Say(commit, fmt::format("{}: {}", kCannotValidate, why));
  }
}

void PushRuleValidator::Say(const std::string& commit, std::string_view wrong) {
  if (++count_ <= kLinesMax) {
    lines_ += fmt::format("error: {}: {}\n", commit, wrong);
  }
}

}  // namespace quorate::git
