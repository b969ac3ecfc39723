#include "http/api/forced_moves.h"

#include <string>

#include "git/history/ancestry.h"
#include "query/common/listing.h"

namespace quorate::http {

Result<std::optional<bool>> ForcedMoves::IsForced(const txn::RefEvent& event) {
  if (!event.before || !event.after || event.before == event.after || event.name == "HEAD" ||
      !event.before->symref.empty() || !event.after->symref.empty()) {
    return std::optional(false);
  }
  if (event.name.starts_with("refs/tags/")) {  // Git moves a tag only by force.
    return std::optional(true);
  }
  const Result<std::optional<bool>> drops = DropsCommits(event.before->id, event.after->id);
  QUORATE_TRY(repo_.host().Pace());
  // A damaged commit must not hide the log, which shows the entry to restore.
  return drops ? *drops : std::nullopt;
}

Result<std::optional<bool>> ForcedMoves::DropsCommits(const git::ObjectId& before,
                                                      const git::ObjectId& after) {
  // Most pushes are short, and would only fill the cache.
  if (const std::optional<bool> forward = store_.IsAncestorNearby(before, after)) {
    return std::optional(!*forward);
  }
  const std::optional<query::ObjectInfo> tip = QUORATE_TRY(repo_.FindInfo(after));
  if (!tip) {
    return std::optional<bool>();
  }
  // A stored commit has its whole history, so a pruned commit is not its ancestor.
  const std::optional<query::ObjectInfo> former = QUORATE_TRY(repo_.FindInfo(before));
  if (!former || former->type != git::ObjectType::kCommit ||
      tip->type != git::ObjectType::kCommit) {
    return std::optional(true);
  }
  const git::ReadLinks read = [this](const git::ObjectId& id) {
    commits_read_ += 1;
    return repo_.ReadLinks(id);
  };
  const auto walk = [&]() -> Result<std::string> {
    return std::string(QUORATE_TRY(git::IsAncestor(read, before, after)) ? "yes" : "no");
  };
  const std::string is_ancestor =
      QUORATE_TRY(query::Memoize(repo_, {"is ancestor", before.ToHex(), after.ToHex()}, walk));
  return std::optional(is_ancestor == "no");
}

}  // namespace quorate::http
