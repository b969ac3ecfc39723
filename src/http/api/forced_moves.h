// ForcedMoves finds out which changes of references were forced, for one page of a repository's log.
#pragma once

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "objects/object_store.h"
#include "query/common/repo.h"
#include "txn/snapshot.h"

namespace quorate::http {

// A push does not record whether it was forced, because that would cost it a walk of the history. The node caches the
// results of long walks. Belongs to the fiber of a query.
class ForcedMoves {
 public:
  // Both read the same repository, and outlive it.
  ForcedMoves(query::Repo& repo, objects::ObjectStore& store) : repo_(repo), store_(store) {}

  // Returns whether the event moved a tag, or dropped commits from another reference. Returns nullopt if the objects
  // that would show it are gone or unreadable. Fails only if the query must end.
  Result<std::optional<bool>> IsForced(const txn::RefEvent& event);

  // Whether the long walks have read enough commits for one request.
  bool is_spent() const { return commits_read_ >= kCommitsOfPage; }

 private:
  static constexpr std::uint64_t kCommitsOfPage = 200'000;

  Result<std::optional<bool>> DropsCommits(const git::ObjectId& before, const git::ObjectId& after);

  query::Repo& repo_;
  objects::ObjectStore& store_;
  std::uint64_t commits_read_ = 0;
};

}  // namespace quorate::http
