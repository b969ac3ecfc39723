#include "git/push_rules.h"

#include <fmt/format.h>
#include <regex.h>

#include <algorithm>
#include <map>
#include <utility>

#include "base/utf8.h"
#include "git/config_value.h"
#include "git/parsed_object.h"
#include "git/tree_diff.h"

namespace quorate::git {
namespace {

constexpr int kLinesMax = 10;
constexpr std::size_t kTreesMax = 500'000;          // Read for one commit.
constexpr std::size_t kMessageBytesMax = 64 << 10;  // Of a message, for the patterns.

bool FindsAny(const std::vector<Pattern>& patterns, const std::string& text) {
  return std::ranges::any_of(patterns,
                             [&text](const Pattern& pattern) { return pattern.Finds(text); });
}

std::string TextOf(const std::vector<Pattern>& patterns) {
  std::string text;
  for (const Pattern& pattern : patterns) {
    text += (text.empty() ? "'" : " or '") + pattern.text() + "'";
  }
  return text;
}

std::string MessageOf(const ParsedCommit& commit) {
  std::string_view message = commit.Message().substr(0, kMessageBytesMax);
  while (message.ends_with('\n')) {
    message.remove_suffix(1);
  }
  return std::string(message);
}

bool HasSignature(const ParsedCommit& commit) {
  const std::string_view headers = commit.rest.substr(0, commit.rest.find("\n\n"));
  const bool sha1 = commit.tree.format() == ObjectFormat::kSha1;
  return headers.find(sha1 ? "\ngpgsig " : "\ngpgsig-sha256 ") != std::string_view::npos;
}

}  // namespace

struct Pattern::Compiled {
  Compiled() = default;
  ~Compiled() {
    if (valid) {
      ::regfree(&expression);
    }
  }
  Compiled(const Compiled&) = delete;
  Compiled& operator=(const Compiled&) = delete;

  ::regex_t expression{};
  bool valid = false;
};

std::optional<Pattern> Pattern::Compile(const std::string& text) {
  const auto compiled = std::make_shared<Compiled>();
  compiled->valid = !text.empty() &&
                    ::regcomp(&compiled->expression, text.c_str(), REG_EXTENDED | REG_NOSUB) == 0;
  return compiled->valid ? std::optional(Pattern(text, compiled)) : std::nullopt;
}

bool Pattern::Finds(const std::string& text) const {
  return ::regexec(&compiled_->expression, text.c_str(), 0, nullptr, 0) == 0;
}

bool PushRules::AllowBranch(const std::string& name) const {
  return branch.empty() || FindsAny(branch, name);
}

std::string PushRules::BranchPatterns() const {
  return TextOf(branch);
}

PushRules ParsePushRules(const std::vector<ConfigEntry>& entries) {
  PushRules rules;
  const std::map<std::string_view, std::vector<Pattern>*> lists = {
      {"pushrule.message", &rules.message},
      {"pushrule.email", &rules.email},
      {"pushrule.branch", &rules.branch},
      {"pushrule.forbiddenfile", &rules.forbidden_file}};
  for (const ConfigEntry& entry : entries) {
    const auto list = lists.find(entry.name);
    for (const std::string& value : entry.values) {
      if (auto pattern = list == lists.end() ? std::nullopt : Pattern::Compile(value)) {
        list->second->push_back(*std::move(pattern));
      }
    }
    if (entry.name == "pushrule.signed" && !entry.values.empty()) {
      rules.signed_only = ParseConfigBool(entry.values.back()).value_or(false);
    }
    if (entry.name == "pushrule.maxfilesize" && !entry.values.empty()) {
      rules.file_bytes_max = static_cast<std::uint64_t>(
          std::max<std::int64_t>(0, ParseConfigInteger(entry.values.back()).value_or(0)));
    }
  }
  return rules;
}

Result<bool> PushRuleJudge::Allows(const ObjectId& tip) {
  std::vector<Visit> path;  // From the tip to the commit under way.
  std::optional<bool> verdict = QUORATE_TRY(FindVerdict(tip));
  if (!verdict) {
    path.push_back(QUORATE_TRY(JudgeCommit(tip)));
  }
  while (!path.empty()) {
    Visit& visit = path.back();
    if (visit.parents.empty()) {
      verdict = visit.allowed;
      verdicts_.emplace(visit.id, visit.allowed);
      path.pop_back();
      if (!path.empty()) {
        path.back().allowed = path.back().allowed && *verdict;
      }
      continue;
    }
    const ObjectId parent = visit.parents.back();
    visit.parents.pop_back();
    if (const std::optional<bool> known = QUORATE_TRY(FindVerdict(parent))) {
      visit.allowed = visit.allowed && *known;
    } else {
      path.push_back(QUORATE_TRY(JudgeCommit(parent)));
    }
  }
  return *verdict;
}

Result<bool> PushRuleJudge::AllowsObject(const ObjectId& id, ObjectType type, std::uint64_t size) {
  if (type == ObjectType::kCommit) {
    return Allows(id);
  }
  const bool large =
      type == ObjectType::kBlob && rules_.file_bytes_max > 0 && size > rules_.file_bytes_max;
  if (!large || !QUORATE_TRY(objects_.new_size(id))) {
    return true;
  }
  Say(id.ToHex().substr(0, 10),
      fmt::format("the file has {} bytes, and {} are allowed", size, rules_.file_bytes_max));
  return false;
}

Result<std::optional<bool>> PushRuleJudge::FindVerdict(const ObjectId& id) {
  if (const auto known = verdicts_.find(id); known != verdicts_.end()) {
    return std::optional(known->second);
  }
  if (!QUORATE_TRY(objects_.new_size(id))) {
    return std::optional(true);
  }
  return count_ >= kLinesMax ? std::optional(false) : std::nullopt;
}

// Of a tag, what it names takes the place of the parents.
Result<PushRuleJudge::Visit> PushRuleJudge::JudgeCommit(const ObjectId& id) {
  const std::optional<Object> object = QUORATE_TRY(objects_.find(id));
  if (object && object->type == ObjectType::kTag) {
    return Visit{.id = id, .parents = {QUORATE_TRY(ParseTag(id.format(), object->content)).target}};
  }
  if (!object || object->type != ObjectType::kCommit) {
    return Visit{.id = id, .parents = {}};
  }
  const ParsedCommit commit = QUORATE_TRY(ParseCommit(id.format(), object->content));
  const std::string message = MessageOf(commit);
  const std::string name = fmt::format("{} ({})", id.ToHex().substr(0, 10),
                                       VisibleText(message.substr(0, message.find('\n')), 60));
  const int faults = count_;
  if (!rules_.message.empty() && !FindsAny(rules_.message, message)) {
    Say(name, "the message does not match " + TextOf(rules_.message));
  }
  const std::string email(commit.Author().email);
  if (!rules_.email.empty() && !FindsAny(rules_.email, email)) {
    Say(name, fmt::format("the author's address {} does not match {}", VisibleText(email),
                          TextOf(rules_.email)));
  }
  if (rules_.signed_only && !HasSignature(commit)) {
    Say(name, "the commit is not signed");
  }
  if (rules_.judge_files()) {
    QUORATE_TRY(JudgeFiles(commit.tree, commit.parents, name));
  }
  return Visit{.id = id, .parents = commit.parents, .allowed = count_ == faults};
}

// What differs from every parent was not in the repository before this commit.
Status PushRuleJudge::JudgeFiles(const ObjectId& tree, const std::vector<ObjectId>& parents,
                                 const std::string& commit) {
  // A few small trees may stand for millions of files.
  std::size_t trees = 0;
  const auto find_tree = [this, &trees](const ObjectId& id) -> Result<std::optional<Object>> {
    if (++trees > kTreesMax) {
      return Error(Code::kInvalidArgument,
                   "a commit changes too many folders for the rules of this repository");
    }
    return objects_.find(id);
  };
  std::map<std::string, std::pair<ObjectId, std::size_t>> brought;  // By path; from how many.
  const auto note = [&brought](const FileChange& change) {
    if (change.after) {
      ++brought.try_emplace(change.path, *change.after, 0).first->second.second;
    }
  };
  for (const ObjectId& parent : parents) {
    const std::optional<Object> object = QUORATE_TRY(objects_.find(parent));
    const std::optional<ObjectId> before =
        object ? std::optional(QUORATE_TRY(ParseCommit(parent.format(), object->content)).tree)
               : std::nullopt;
    QUORATE_TRY(DiffTrees(before, tree, find_tree, note));
  }
  if (parents.empty()) {
    QUORATE_TRY(DiffTrees(std::nullopt, tree, find_tree, note));
  }
  for (const auto& [path, file] : brought) {
    if (file.second < parents.size()) {
      continue;
    }
    if (FindsAny(rules_.forbidden_file, path)) {
      Say(commit,
          fmt::format("{} is forbidden by {}", VisibleText(path), TextOf(rules_.forbidden_file)));
    }
    const std::optional<std::uint64_t> size =
        rules_.file_bytes_max > 0 ? QUORATE_TRY(objects_.new_size(file.first)) : std::nullopt;
    if (size && *size > rules_.file_bytes_max) {
      Say(commit, fmt::format("{} has {} bytes, and {} are allowed", VisibleText(path), *size,
                              rules_.file_bytes_max));
    }
  }
  return Ok();
}

void PushRuleJudge::Say(const std::string& commit, std::string_view wrong) {
  if (++count_ <= kLinesMax) {
    lines_ += fmt::format("error: {}: {}\n", commit, wrong);
  }
}

}  // namespace quorate::git
