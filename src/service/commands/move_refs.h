// Moves references in one transaction, without the rules and scripts that validate a push.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "objects/object_store.h"
#include "query/common/repo.h"
#include "service/read/worker.h"
#include "service/request_context.h"

namespace quorate::service {

struct RefMove {
  std::string name;
  git::ObjectId value;                      // Zero deletes it.
  std::optional<git::ObjectId> expected{};  // Zero: it must not exist.
};

struct RefPlan {
  std::vector<RefMove> moves{};
  std::optional<std::string> head{};  // The reference that HEAD will name.
  // Objects that pruning must leave alone for its grace, although no visible reference reaches them.
  // Holding an object again renews the grace.
  std::vector<git::ObjectId> held{};
};

// A checked pack with objects that the new values or the held objects need. It serves one call of MoveRefs().
struct NewObjects {
  objects::PackReceiver& receiver;
  std::unique_ptr<objects::QuarantinedPack> pack;
};

// `plan` reads the newest state. If another write wins a race that no expected value concerns, it is called again.
//   kConflict          txn::ConflictOf() has the references that are not as expected, or whose names collide
//   kInvalidArgument   a name is malformed, reserved or repeated, or a branch would not be a commit. If a new
//                      value does not exist, query::IsUnknownRevision() holds
// Also fails like a commit. A request that another node passed on is committed at most once.
Status MoveRefs(Worker& worker, const RequestContext& context, const RepositoryHandle& repository,
                const std::function<Result<RefPlan>(query::Repo&)>& plan,
                NewObjects* objects = nullptr);

}  // namespace quorate::service
