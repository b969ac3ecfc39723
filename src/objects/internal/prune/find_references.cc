#include "objects/internal/prune/find_references.h"

#include <set>

#include "base/text.h"
#include "objects/internal/common/git_step.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

std::vector<std::string> LinesOf(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    lines.emplace_back(TakeLine(text));
  }
  return lines;
}

}  // namespace

Result<std::vector<std::string>> FindReferencesTo(StoreContext& context, const std::string& view,
                                                  const git::ObjectId& id, std::size_t names_max) {
  GitPlace place = QUORATE_TRY(context.ForGit());
  place.git_dir = view;
  const auto run = [&](std::vector<std::string> arguments) -> Result<std::vector<std::string>> {
    const std::string said = QUORATE_TRY(
        GitStep::Run(context.children, place, {}, std::move(arguments), "", /*background=*/true));
    return LinesOf(said);
  };
  const std::optional<ObjectHead> head = QUORATE_TRY(context.reader.FindHead(id));
  if (!head) {
    return std::vector<std::string>();
  }
  std::vector<std::string> arguments = {"for-each-ref", "--format=%(refname)",
                                        "--count=" + std::to_string(names_max)};
  if (head->type == git::ObjectType::kTag) {
    arguments.push_back("--points-at=" + id.ToHex());
  } else if (head->type == git::ObjectType::kCommit) {
    arguments.push_back("--contains=" + id.ToHex());
  } else {
    // A commit that brought it or removed it: the history of a reference has the object if it has one of them.
    const std::vector<std::string> commits = QUORATE_TRY(
        run({"log", "--all", "-m", "-t", "--format=%H", "--find-object=" + id.ToHex()}));
    const std::set<std::string> each(commits.begin(), commits.end());
    for (const std::string& commit : each) {
      arguments.push_back("--contains=" + commit);
    }
    if (each.empty()) {
      return std::vector<std::string>();
    }
  }
  return run(std::move(arguments));
}

}  // namespace quorate::objects::internal
