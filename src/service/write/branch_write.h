// Writes for programs without a clone. Each is one transaction on the path of a push, and its id makes a repeat safe.
//
// Many writers may share a branch (docs/decisions/0027-writers-share-a-branch.md):
//
//   turn ──► build on the newest proposed commit ──► validate ──► propose ──► pass the turn on ──► outcome
//
// A writer that loses a race builds its commit again. All functions run in a worker, and fail with:
//   kPermissionDenied  a grant, a rule or a script refuses the write
//   kConflict          a reference does not have its old value, or the id belongs to another write
//   kOutcomeUnknown    it may be committed; after any other error this call has done nothing
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "git/object/object_id.h"
#include "git/protocol/push_request.h"
#include "query/common/repo.h"
#include "service/read/worker.h"
#include "service/request_context.h"
#include "txn/snapshot.h"

namespace quorate::service {

// Gives the request its transaction id, unless the client or another node has. Returns the 16 raw bytes. Call it before the
// functions below. kInvalidArgument: the client's id is malformed.
Result<std::string> NameWrite(RequestContext& context, cluster::Repository& repository);

class Draft;

// The state on which a commit is built. The objects of `repo` are a draft.
struct BranchBase {
  query::Repo& repo;
  const txn::Snapshot& snapshot;
  std::optional<git::ObjectId> tip;  // Nothing: the branch does not exist.
  Draft* draft = nullptr;  // The owner of `repo`. It may be null only if the write is light.
};

struct BranchWrite {
  std::string branch{};                // A full name.
  std::optional<git::ObjectId> old{};  // Zero: the branch must not exist. Nothing: any value.
  // Returns the next value of the branch. May be called several times.
  std::function<Result<git::ObjectId>(const BranchBase& base)> build{};
  // On an existing branch, `build` makes a few small objects, and reads no reference.
  bool is_light = false;
  // If another node leads the group, a lost race ends the write with kNotLeader: that node would win again.
  bool gives_way = false;
};

struct Written {
  Lsn lsn{};                              // 0: nothing had to change.
  std::optional<git::ObjectId> before{};  // These two are the values of a branch.
  git::ObjectId after{};
  std::string messages{};  // Of rules and scripts. A repeat has none.
};

// The detail of a kConflict if the branch does not have the old value.
struct BranchMoved final : ErrorDetail {
  std::optional<git::ObjectId> found{};
};

// Also fails like `write.build`.
Result<Written> WriteBranch(Worker& worker, const RequestContext& context,
                            const RepositoryHandle& repository, const BranchWrite& write);

// Does the same for a tag: `write.branch` is its full name, and `write.build` returns its object. REQUIRES: the write is
// not light.
Result<Written> WriteTagRef(Worker& worker, const RequestContext& context,
                            const RepositoryHandle& repository, const BranchWrite& write);

// Carries out all commands or none. Their objects exist already.
Result<Written> WriteRefs(Worker& worker, const RequestContext& context,
                          const RepositoryHandle& repository,
                          std::vector<git::PushCommand> commands);

}  // namespace quorate::service
