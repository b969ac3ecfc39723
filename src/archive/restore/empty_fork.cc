#include "archive/restore/empty_fork.h"

#include <memory>
#include <optional>

#include "archive/restore/restore.h"

namespace quorate::archive {

// Without changes, a fork would keep objects that are not its own.
Result<bool> MayShareWithOrigin(const ArchiveFiles& files, const ArchivedRepository& fork,
                                git::ObjectFormat format_of_origin, const Until& until) {
  return format_of_origin == fork.format && !QUORATE_TRY(FindTimeline(files, fork, until)).empty();
}

Status MakeEmptyFork(cluster::RepositoryManager& repositories, const ArchivedRepository& fork,
                     bool refuses_pushes, cluster::ForkOptions options) {
  options.stage_refs = [&](const txn::Snapshot&, const std::shared_ptr<cluster::Repository>& made,
                           txn::Transaction& transaction) -> Status {
    QUORATE_TRY(refuses_pushes ? StageRestoreIsRunning(transaction) : Ok());
    const std::optional<txn::RefValue> head = QUORATE_TRY(transaction.FindHead(made->id()));
    return head && head->symref == fork.default_branch
               ? Ok()
               : transaction.StageHead(
                     made->id(), {.id = {}, .peeled = std::nullopt, .symref = fork.default_branch});
  };
  return repositories.Fork(options);
}

}  // namespace quorate::archive
