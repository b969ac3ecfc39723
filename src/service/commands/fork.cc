#include "service/commands/fork.h"

#include "service/authorize.h"
#include "service/repository_settings.h"

namespace quorate::service {
namespace {

// What a clone has: branches and tags, but for those that are hidden.
Status StageRefs(const txn::Snapshot& origin, RepositoryId origin_id, RepositoryId fork,
                 txn::Transaction& transaction) {
  const git::SharedSettings settings = QUORATE_TRY(ReadSettings(origin, origin_id));
  Status staged = Ok();
  for (const std::string_view prefix : {"refs/heads/", "refs/tags/"}) {
    QUORATE_TRY(origin.ForEachRef(origin_id, prefix, [&](const txn::Ref& ref) {
      if (staged && !settings->hidden_from_fetches.Hides(ref.name)) {
        staged = transaction.StageRef({.repository = fork,
                                       .name = ref.name,
                                       .expected = txn::RefUpdate::Expectation{},
                                       .value = ref.value});
      }
      return staged.has_value();
    }));
  }
  return staged;
}

}  // namespace

Status Fork(const Services& services, const RequestContext& context,
            const cluster::Repository& origin, const std::string& name) {
  cluster::Node& node = services.deps.node;
  QUORATE_TRY(Authorize(node.access(), context, Action::kRead, origin.name()));
  QUORATE_TRY(Authorize(node.access(), context, Action::kCreate, name));
  const auto stage = [&](const txn::Snapshot& snapshot, const RepositoryHandle& made,
                         txn::Transaction& transaction) {
    return StageRefs(snapshot, origin.id(), made->id(), transaction);
  };
  return node.Fork(
      {.from = origin.name(), .to = name, .actor = context.actor, .stage_refs = stage});
}

}  // namespace quorate::service
