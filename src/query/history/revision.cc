#include "query/history/revision.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/rules/pattern_set.h"
#include "query/common/growing_charge.h"
#include "query/files/tree.h"
#include "query/history/ancestry.h"
#include "query/history/object_text.h"
#include "query/history/walk.h"

namespace quorate::query {
namespace {

using Found = Result<std::optional<ObjectId>>;
using Wanted = std::optional<ObjectType>;

Result<bool> IsReachedByRef(Repo& repo, const ObjectId& id, bool is_commit) {
  Reachability reachability(repo, id);
  bool reached = false;
  QUORATE_TRY(UntilEnough(repo.host().ForEachRef("", "", [&](const Ref& ref) -> Status {
    const std::optional<ObjectId> tip = QUORATE_TRY(repo.Peel(ref.id, ObjectType::kCommit));
    reached = ref.id == id || (is_commit && tip && QUORATE_TRY(reachability.IsDescendant(*tip)));
    return reached ? Enough() : Ok();
  })));
  return reached;
}

// Whether the object exists. In a fork that still has objects of its origin, a reference must reach it too.
Result<bool> MayBeNamed(Repo& repo, const ObjectId& id) {
  // Those objects can be removed at any moment. One that was found before that must not pass for the fork's own.
  const bool may_be_inherited = repo.host().HasInheritedObjects() && id != repo.empty_tree();
  const std::optional<ObjectInfo> info = QUORATE_TRY(repo.FindInfo(id));
  if (!info || !may_be_inherited) {
    return info.has_value();
  }
  Result<bool> reached = IsReachedByRef(repo, id, info->type == ObjectType::kCommit);
  if (!reached && !QUORATE_TRY(repo.FindInfo(id))) {
    return false;
  }
  return reached;
}

// Among several objects, the only one that leads to the wanted type counts.
Found Expand(Repo& repo, std::string_view digits, Wanted wanted) {
  constexpr std::size_t kDigitsMin = 4;
  const std::size_t size = git::HexSize(repo.format());
  const std::string prefix = absl::AsciiStrToLower(std::string(digits));
  const auto first =
      prefix.size() < kDigitsMin || prefix.size() > size
          ? std::nullopt
          : ObjectId::FromHex(repo.format(), prefix + std::string(size - prefix.size(), '0'));
  if (!first) {
    return std::optional<ObjectId>();
  }
  std::vector<ObjectId> all;
  std::vector<ObjectId> fitting;
  QUORATE_TRY(
      repo.objects().ForEachId(*first, prefix.size() / 2, [&](const ObjectId& id) -> Status {
        if (id.ToHex().starts_with(prefix) && QUORATE_TRY(MayBeNamed(repo, id))) {
          all.push_back(id);
          if (wanted && QUORATE_TRY(repo.Peel(id, wanted))) {
            fitting.push_back(id);
          }
        }
        return Ok();
      }));
  const std::vector<ObjectId>& chosen = all.size() == 1 ? all : fitting;
  return chosen.size() == 1 ? std::optional(chosen.front()) : std::nullopt;
}

Found ResolveName(Repo& repo, std::string_view name, Wanted wanted) {
  if (const auto id = ObjectId::FromHex(repo.format(), name)) {
    return QUORATE_TRY(MayBeNamed(repo, *id)) ? id : std::nullopt;
  }
  if (const std::optional<Ref> ref = QUORATE_TRY(FindRefNamed(repo, name))) {
    return std::optional(ref->id);
  }
  if (const std::size_t mark = name.rfind("-g"); mark != std::string_view::npos && mark > 0) {
    return Expand(repo, name.substr(mark + 2), ObjectType::kCommit);
  }
  return Expand(repo, name, wanted);
}

// Charges for the process that matches what RE2 cannot express.
class ChargedPatternLauncher final : public env::ChildLauncher {
 public:
  explicit ChargedPatternLauncher(Repo& repo) : repo_(repo) {}

  Result<std::unique_ptr<env::Child>> Launch(const env::ChildOptions& options) override {
    QUORATE_TRY(charge_.Add(repo_, git::kPatternMemoryBytesMax));
    return git::PatternLauncher().Launch(options);
  }

 private:
  Repo& repo_;
  GrowingCharge charge_;
};

// The newest commit before `id` whose message matches. "!-" negates the pattern, and "!!" is "!".
Found Search(Repo& repo, const ObjectId& id, std::string_view pattern) {
  constexpr std::size_t kRe2Bytes = 8 << 20;
  std::optional<ObjectId> found;
  const bool negated = git::TakePrefix(pattern, "!-");
  pattern = pattern.empty() ? "^" : pattern;  // A rule has no empty pattern.
  if ((!negated && git::TakePrefix(pattern, "!") && !pattern.starts_with('!')) ||
      pattern.contains('\0') || !git::IsPattern(pattern)) {
    return found;
  }
  const MemoryCharge charge = QUORATE_TRY(repo.Charge(kRe2Bytes));
  const std::vector<std::string> patterns = {std::string(pattern)};
  ChargedPatternLauncher launcher(repo);
  git::PatternSet matcher(patterns, launcher);
  const auto match = [&](const Walked& walked) -> Status {
    const CommitText commit = QUORATE_TRY(ReadCommit(repo, walked.id, nullptr));
    if (QUORATE_TRY(matcher.Finds(commit.message.substr(0, git::kMatchedTextBytesMax))) ==
        negated) {
      return Ok();
    }
    found = walked.id;
    return Enough();
  };
  QUORATE_TRY(UntilEnough(WalkCommits(repo, {.tips = {{.id = id}}}, {}, match)));
  return found;
}

// `rest` begins with "^{".
Found TakePeeling(Repo& repo, const ObjectId& id, std::string_view& rest) {
  const std::size_t end =
      rest.starts_with("^{/") ? rest.substr(0, rest.find("^{", 2)).rfind('}') : rest.find('}');
  if (end == std::string_view::npos) {
    return std::optional<ObjectId>();
  }
  const std::string_view inner = rest.substr(2, end - 2);
  rest.remove_prefix(end + 1);
  if (inner.starts_with('/')) {
    return Search(repo, id, inner.substr(1));
  }
  const Wanted type = git::ParseTypeName(inner);
  if (type || inner.empty()) {
    return repo.Peel(id, type);
  }
  return inner == "object" ? std::optional(id) : std::nullopt;
}

// `rest` begins with "^" or "~".
Found TakeAncestor(Repo& repo, const ObjectId& id, std::string_view& rest) {
  const bool picks_parent = rest.starts_with('^');
  rest.remove_prefix(1);
  std::size_t number = 1;
  const std::from_chars_result parsed =
      std::from_chars(rest.data(), rest.data() + rest.size(), number);
  rest.remove_prefix(static_cast<std::size_t>(parsed.ptr - rest.data()));
  std::optional<ObjectId> commit = QUORATE_TRY(repo.Peel(id, ObjectType::kCommit));
  if (parsed.ec == std::errc::result_out_of_range) {
    commit.reset();
  }
  const std::size_t index = picks_parent ? number - 1 : 0;
  for (std::size_t steps = picks_parent ? std::min<std::size_t>(number, 1) : number;
       commit && steps > 0; --steps) {
    const std::vector<ObjectId> parents = QUORATE_TRY(repo.ReadLinks(*commit)).parents;
    commit = index < parents.size() ? std::optional(parents[index]) : std::nullopt;
  }
  return commit;
}

Found ResolveWithoutPath(Repo& repo, std::string_view revision, Wanted wanted) {
  const std::string_view name = revision.substr(0, revision.find_first_of("^~"));
  std::string_view rest = revision.substr(name.size());
  if (!rest.empty()) {
    wanted = rest.starts_with("^{tree}") ? ObjectType::kTree : ObjectType::kCommit;
  }
  std::optional<ObjectId> id = QUORATE_TRY(ResolveName(repo, name, wanted));
  while (id && !rest.empty()) {
    if (!rest.starts_with('^') && !rest.starts_with('~')) {
      return std::optional<ObjectId>();
    }
    id = QUORATE_TRY(rest.starts_with("^{") ? TakePeeling(repo, *id, rest)
                                            : TakeAncestor(repo, *id, rest));
  }
  return id;
}

// A colon within braces belongs to a search.
std::size_t FindColon(std::string_view revision) {
  bool in_braces = false;
  for (std::size_t i = 0; i < revision.size(); ++i) {
    if (revision[i] == ':' && !in_braces) {
      return i;
    }
    in_braces = in_braces ? revision[i] != '}' : revision.substr(i).starts_with("^{");
  }
  return std::string_view::npos;
}

Found ResolveWanted(Repo& repo, std::string_view revision, Wanted wanted) {
  const std::size_t colon = FindColon(revision);
  if (colon == std::string_view::npos) {
    return ResolveWithoutPath(repo, revision, wanted);
  }
  std::optional<ObjectId> tree =
      QUORATE_TRY(ResolveWithoutPath(repo, revision.substr(0, colon), ObjectType::kTree));
  tree = tree ? QUORATE_TRY(repo.Peel(*tree, ObjectType::kTree)) : tree;
  const std::optional<Entry> entry =
      tree ? QUORATE_TRY(FindEntry(repo, *tree, revision.substr(colon + 1))) : std::nullopt;
  return entry && !entry->is_submodule() ? std::optional(entry->id) : std::nullopt;
}

}  // namespace

Result<std::optional<ObjectId>> Resolve(Repo& repo, std::string_view revision) {
  return ResolveWanted(repo, revision, std::nullopt);
}

Result<std::optional<ObjectId>> ResolveAs(Repo& repo, std::string_view revision, ObjectType type) {
  const std::optional<ObjectId> id = QUORATE_TRY(ResolveWanted(repo, revision, type));
  return id ? repo.Peel(*id, type) : id;
}

Result<ObjectId> Require(Repo& repo, std::string_view revision, ObjectType type) {
  const std::optional<ObjectId> id = QUORATE_TRY(ResolveAs(repo, revision, type));
  return id ? Result<ObjectId>(*id) : UnknownRevision(revision);
}

Result<std::optional<Ref>> FindRefNamed(Repo& repo, std::string_view name) {
  name = name == "@" ? "HEAD" : name;
  static constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kRules = {
      {{"", ""},
       {"refs/", ""},
       {"refs/tags/", ""},
       {"refs/heads/", ""},
       {"refs/remotes/", ""},
       {"refs/remotes/", "/HEAD"}}};
  for (const auto& [before, after] : kRules) {
    const std::string full = fmt::format("{}{}{}", before, name, after);
    if (std::optional<Ref> ref = full == "HEAD" || full.starts_with("refs/")
                                     ? QUORATE_TRY(repo.host().FindRef(full))
                                     : std::nullopt) {
      return ref;
    }
  }
  return std::optional<Ref>();
}

Result<std::string> FindDefaultBranch(Repo& repo) {
  const std::string head = QUORATE_TRY(repo.host().HeadTarget());
  for (const std::string_view name :
       {std::string_view(head), {"refs/heads/main"}, {"refs/heads/master"}}) {
    if (name.starts_with("refs/heads/") && QUORATE_TRY(repo.host().FindRef(name))) {
      return std::string(name);
    }
  }
  std::string first;
  QUORATE_TRY(
      UntilEnough(repo.host().ForEachRef("refs/heads/", "", [&first](const Ref& ref) -> Status {
        first = ref.name;
        return Enough();
      })));
  return first;
}

}  // namespace quorate::query
