#include "service/commands/move_refs.h"

#include <fmt/format.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "git/ref_name.h"
#include "service/authorize.h"
#include "service/push/push_validator.h"
#include "service/read/repository_reader.h"

namespace quorate::service {
namespace {

Result<txn::RefValue> ValueOf(cluster::Repository& repository, const RefMove& move,
                              NewObjects* objects) {
  if (git::HasLongRefComponent(move.name)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("a component of '{}' is longer than {} bytes", Printable(move.name),
                             git::kRefComponentBytesMax));
  }
  const Result<git::PackReceiver::Target> target = objects != nullptr
                                                       ? objects->receiver.Resolve(move.value)
                                                       : repository.objects().Resolve(move.value);
  if (!target) {
    return target.error().code() == Code::kNotFound ? query::UnknownRevision(move.value.ToHex())
                                                    : target.error();
  }
  if (move.name.starts_with("refs/heads/") && target->type != git::ObjectType::kCommit) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the branch '{}' can only point at a commit", Printable(move.name)));
  }
  return txn::RefValue{.id = move.value, .peeled = target->peeled, .symref = ""};
}

// Returns whether the reference will change.
Result<bool> StageMove(cluster::Repository& repository, const RefMove& move, NewObjects* objects,
                       txn::Transaction& transaction) {
  if (!git::IsValidRefName(move.name) || move.name.starts_with(kReservedRefPrefix)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' is not a name for a reference", Printable(move.name)));
  }
  txn::RefUpdate update{
      .repository = repository.id(), .name = move.name, .expected = {}, .value = {}};
  if (move.expected) {
    update.expected.emplace();
    if (!move.expected->IsZero()) {
      update.expected->value =
          txn::RefValue{.id = *move.expected, .peeled = std::nullopt, .symref = ""};
    }
  }
  if (!move.value.IsZero()) {
    update.value = QUORATE_TRY(ValueOf(repository, move, objects));
  }
  const bool changes = objects != nullptr && QUORATE_TRY(transaction.snapshot().FindRef(
                                                 repository.id(), move.name)) != update.value;
  QUORATE_TRY(transaction.StageRef(std::move(update)));
  return changes;
}

Status StagePlan(cluster::Repository& repository, const RefPlan& plan, NewObjects* objects,
                 txn::Transaction& transaction) {
  QUORATE_TRY(transaction.DeclareObjectsRead());
  QUORATE_TRY(objects != nullptr && repository.objects().newest_drop() != Lsn{}
                  ? objects->receiver.CheckAgain()
                  : Ok());
  bool needs_pack = false;
  for (const RefMove& move : plan.moves) {
    needs_pack = QUORATE_TRY(StageMove(repository, move, objects, transaction)) || needs_pack;
  }
  if (plan.head) {
    QUORATE_TRY(transaction.StageHead(repository.id(),
                                      {.id = {}, .peeled = std::nullopt, .symref = *plan.head}));
  }
  // Pruning and the archive rely on it that every pack moves a reference.
  if (needs_pack && objects->pack->record().objects > 0) {
    QUORATE_TRY(objects->pack->Persist());
    QUORATE_TRY(transaction.StagePack(repository.id(), std::move(objects->pack)));
  }
  return Ok();
}

bool WasOnlyARace(const Error& error, const RefPlan& plan) {
  const txn::Conflicts* const conflicts = txn::ConflictOf(error);
  for (std::size_t i = 0;
       conflicts != nullptr && i < conflicts->refs.size() && i < plan.moves.size(); ++i) {
    const std::optional<txn::Conflict>& conflict = conflicts->refs[i];
    if (conflict &&
        (conflict->kind == txn::Conflict::Kind::kNameConflict ||
         (conflict->kind == txn::Conflict::Kind::kValueChanged && plan.moves[i].expected))) {
      return false;
    }
  }
  return error.code() == Code::kConflict;
}

}  // namespace

Status MoveRefs(Worker& worker, const RequestContext& context, const RepositoryHandle& repository,
                const std::function<Result<RefPlan>(query::Repo&)>& plan, NewObjects* objects) {
  constexpr int kAttempts = 1000;  // Each lost race is another write's success.
  cluster::Node& node = worker.services().deps.node;
  txn::TransactionManager& transactions = repository->transactions();
  QUORATE_TRY(Authorize(node.access(), context, Action::kConfigure, repository->name()));
  txn::TransactionOptions options;
  options.isolation = txn::Isolation::kSerializable;
  options.actor = context.actor;
  options.id = context.forwarded_transaction.value_or("");
  for (int attempt = 1;; ++attempt) {
    const txn::Snapshot current = QUORATE_TRY(worker.CurrentSnapshot(transactions));
    if (!options.id.empty() && QUORATE_TRY(current.FindTransaction(options.id))) {
      return Ok();
    }
    QUORATE_TRY(node.CheckWritable(*repository));
    txn::Transaction transaction = QUORATE_TRY(transactions.Begin(options));
    const RefPlan planned =
        QUORATE_TRY(plan(QUORATE_TRY(RepositoryReader::Open(worker, context, repository,
                                                            {.snapshot = &transaction.snapshot()}))
                             ->repo()));
    QUORATE_TRY(StagePlan(*repository, planned, objects, transaction));
    QUORATE_TRY(worker.Pace());
    const auto outcome = worker.pauser().AwaitCall<Result<txn::CommitOutcome>>(
        [&](Callback<Result<txn::CommitOutcome>> done) {
          transactions.Commit(std::move(transaction), std::move(done));
        });
    if (outcome ||
        outcome.error().code() == Code::kAlreadyExists) {  // Of an earlier attempt with this id.
      return Ok();
    }
    if (!WasOnlyARace(outcome.error(), planned) || attempt == kAttempts ||
        (objects != nullptr && objects->pack == nullptr)) {
      return outcome.error();
    }
  }
}

}  // namespace quorate::service
