#include "service/commands/fork_start.h"

#include <memory>

#include "query/write/new_objects.h"
#include "service/write/draft.h"

namespace quorate::service {

Result<ForkStart> PrepareForkStart(Worker& worker, const RequestContext& context,
                                   const RepositoryHandle& origin, std::string_view revision,
                                   const std::optional<CommitWords>& root) {
  const txn::Snapshot snapshot = QUORATE_TRY(worker.CurrentSnapshot(origin->transactions()));
  const std::unique_ptr<Draft> draft = QUORATE_TRY(Draft::Open(worker, context, origin));
  query::Repo& repo = draft->repo();
  const std::string no_branch;
  const BranchChanges changes(worker, context, *origin, no_branch);
  const git::ObjectId commit = QUORATE_TRY(
      changes.Resolve({.repo = repo, .snapshot = snapshot, .tip = {}}, revision, "rev"));
  if (!root) {
    return ForkStart{.commit = commit};
  }
  const git::ObjectId tree = QUORATE_TRY(repo.ReadLinks(commit)).tree;
  const std::string message = root->message + (root->message.ends_with('\n') ? "" : "\n");
  ForkStart start{.commit = QUORATE_TRY(query::WriteCommit(repo, {.tree = tree,
                                                                  .author = root->author,
                                                                  .committer = root->committer,
                                                                  .message = message}))};
  QUORATE_TRY(query::PackNewObjects(repo, {start.commit}, [&start](std::string_view bytes) {
    start.pack += bytes;
    return Ok();
  }));
  return start;
}

}  // namespace quorate::service
