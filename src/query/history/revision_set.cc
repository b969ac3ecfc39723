#include "query/history/revision_set.h"

#include <fmt/format.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"
#include "query/common/glob.h"
#include "query/history/ancestry.h"
#include "query/history/revision.h"
#include "query/history/walk.h"

namespace quorate::query {
namespace {

class SetParser {
 public:
  SetParser(Repo& repo, bool excludes_all) : repo_(repo), excludes_all_(excludes_all) {}

  Status Add(std::string_view argument);
  RevisionSet& set() { return set_; }
  bool has_left_out() const { return has_left_out_; }

 private:
  Status AddOption(std::string_view option);
  Status AddRefs(std::string_view prefix, std::string pattern);
  Result<bool> AddRange(std::string_view range);
  Result<bool> AddParents(std::string_view argument);
  void AddTip(const ObjectId& id, bool excluded, bool left = false) {
    set_.tips.push_back({.id = id, .excluded = excluded != inverted_, .left = left});
  }

  Repo& repo_;
  const bool excludes_all_;  // Otherwise "--not --all" means branches and tags.
  RevisionSet set_;
  bool inverted_ = false;
  bool has_left_out_ = false;
};

Status SetParser::Add(std::string_view argument) {
  if (argument.starts_with('-')) {
    return AddOption(argument);
  }
  if (QUORATE_TRY(AddRange(argument)) || QUORATE_TRY(AddParents(argument))) {
    return Ok();
  }
  std::string_view name = argument;
  const bool excluded = git::TakePrefix(name, "^");
  std::optional<ObjectId> id = QUORATE_TRY(Resolve(repo_, name));
  if (!id) {  // Perhaps only one commit has this abbreviation.
    id = QUORATE_TRY(ResolveAs(repo_, name, ObjectType::kCommit));
  }
  if (!id) {
    return UnknownRevision(argument);
  }
  AddTip(*id, excluded);
  if (const std::size_t colon = name.find(':'); colon != std::string_view::npos) {
    set_.tips.back().path = name.substr(colon + 1);
  }
  return Ok();
}

Status SetParser::AddOption(std::string_view option) {
  if (option == "--not" || option == "--alternate-refs") {  // No repository has alternates.
    inverted_ = inverted_ != (option == "--not");
    return Ok();
  }
  if (option == "--all") {
    const bool leaves_out = inverted_ && !excludes_all_;
    has_left_out_ = has_left_out_ || leaves_out;
    QUORATE_TRY(AddRefs(leaves_out ? "refs/heads/" : "refs/", "*"));
    QUORATE_TRY(leaves_out ? AddRefs("refs/tags/", "*") : Ok());
    if (const std::optional<Ref> head = QUORATE_TRY(repo_.host().FindRef("HEAD"))) {
      AddTip(head->id, /*excluded=*/false);
    }
    return Ok();
  }
  std::string_view value = option;
  const std::string_view name = TakeLine(value, '=');
  const std::string pattern(name == option ? "*" : value);
  if (name == "--branches" || name == "--tags") {
    return AddRefs(name == "--tags" ? "refs/tags/" : "refs/heads/", pattern);
  }
  if (name == "--glob" && name != option) {
    return AddRefs(pattern.starts_with("refs/") ? "" : "refs/", pattern);
  }
  return UnknownRevision(option);
}

// A pattern without wildcards names a folder.
Status SetParser::AddRefs(std::string_view prefix, std::string pattern) {
  pattern.insert(0, prefix);
  if (pattern.find_first_of("*?[") == std::string::npos) {
    pattern += pattern.ends_with('/') ? "*" : "/*";
  }
  return repo_.host().ForEachRef(LiteralPrefix(pattern), "", [&](const Ref& ref) {
    if (MatchesGlob(pattern, ref.name, {.paths = false})) {
      AddTip(ref.id, /*excluded=*/false);
    }
    return repo_.Step();
  });
}

// Returns false if the argument is not a range.
Result<bool> SetParser::AddRange(std::string_view range) {
  const std::size_t dots = range.find("..");
  if (dots == std::string_view::npos || range == "..") {
    return false;
  }
  std::string_view after = range.substr(dots + 2);
  const bool symmetric = git::TakePrefix(after, ".");
  const auto resolve = [&](std::string_view name) -> Result<std::optional<ObjectId>> {
    name = name.empty() ? "HEAD" : name;
    const std::optional<ObjectId> id = symmetric ? std::nullopt : QUORATE_TRY(Resolve(repo_, name));
    return id ? id : ResolveAs(repo_, name, ObjectType::kCommit);
  };
  const std::optional<ObjectId> left = QUORATE_TRY(resolve(range.substr(0, dots)));
  const std::optional<ObjectId> right = QUORATE_TRY(resolve(after));
  if (!left || !right) {
    return false;
  }
  if (symmetric) {
    for (const ObjectId& base : QUORATE_TRY(FindMergeBases(repo_, *left, {*right}))) {
      AddTip(base, /*excluded=*/true);
    }
  }
  AddTip(*left, !symmetric, symmetric);
  AddTip(*right, /*excluded=*/false);
  return true;
}

// A^@, A^! and A^-N. Returns false for other arguments.
Result<bool> SetParser::AddParents(std::string_view argument) {
  const std::size_t mark = argument.rfind('^');
  const std::string_view suffix = mark == std::string_view::npos ? "" : argument.substr(mark + 1);
  if (suffix != "@" && suffix != "!" && !suffix.starts_with('-')) {
    return false;
  }
  const std::optional<ObjectId> commit =
      QUORATE_TRY(ResolveAs(repo_, argument.substr(0, mark), ObjectType::kCommit));
  if (!commit) {
    return false;
  }
  const std::vector<ObjectId> parents = QUORATE_TRY(repo_.ReadLinks(*commit)).parents;
  const std::size_t before = set_.tips.size();
  for (std::size_t i = 0; i < parents.size(); ++i) {
    if (!suffix.starts_with('-') || suffix == fmt::format("-{}", i + 1) ||
        (suffix == "-" && i == 0)) {
      AddTip(parents[i], suffix != "@");
    }
  }
  if (suffix.starts_with('-') && set_.tips.size() == before) {
    return UnknownRevision(argument);
  }
  if (suffix != "@") {
    AddTip(*commit, /*excluded=*/false);
  }
  return true;
}

// No reference reaches a quarantined object.
Result<bool> HasOnlyQuarantined(Repo& repo, const RevisionSet& set) {
  for (const Tip& tip : set.tips) {
    const bool is_commit =
        tip.excluded || QUORATE_TRY(repo.ReadInfo(tip.id)).type == ObjectType::kCommit;
    if (!is_commit && !QUORATE_TRY(repo.objects().IsQuarantined(tip.id))) {
      return false;
    }
  }
  bool only = true;
  QUORATE_TRY(UntilEnough(WalkCommits(repo, set, {}, [&](const Walked& commit) -> Status {
    only = QUORATE_TRY(repo.objects().IsQuarantined(commit.id));
    return only ? Ok() : Enough();
  })));
  return only;
}

}  // namespace

std::string RevisionSet::ForGit() const {
  std::string lines;
  for (const Tip& tip : tips) {
    lines += fmt::format("{}{}\n", tip.excluded ? "^" : "", tip.id.ToHex());
  }
  return lines;
}

Result<RevisionSet> ParseRevisions(Repo& repo, const std::vector<std::string>& arguments) {
  for (bool excludes_all = false;; excludes_all = true) {
    SetParser parser(repo, excludes_all);
    for (const std::string& argument : arguments) {
      QUORATE_TRY(parser.Add(argument));
    }
    if (!parser.has_left_out() || QUORATE_TRY(HasOnlyQuarantined(repo, parser.set()))) {
      return std::move(parser.set());
    }
  }
}

}  // namespace quorate::query
