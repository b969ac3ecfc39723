#include "service/commands/move_refs.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "git/ref_name.h"
#include "git/rules/held_refs.h"
#include "objects/pack_owner.h"
#include "service/authorize.h"
#include "service/push/push_validator.h"
#include "service/read/repository_reader.h"
#include "txn/purge_list.h"
#include "txn/run_transaction.h"

namespace quorate::service {
namespace {

// "refs/quorate" itself would be in the way of the names below it.
bool IsReservedName(const std::string& name) {
  return (name + '/').starts_with(kReservedRefPrefix);
}

// Stages the plans of one request, each in a transaction of its own. It keeps the pack for the next one.
class PlanStager {
 public:
  PlanStager(cluster::Repository& repository, NewObjects* objects)
      : repository_(repository),
        receiver_(objects != nullptr ? &objects->receiver : nullptr),
        pack_(objects != nullptr ? objects->pack.get() : nullptr) {}
  // The bytes stay if an entry may name them.
  ~PlanStager() { static_cast<void>(pack_ != nullptr ? pack_->Discard() : Ok()); }
  PlanStager(const PlanStager&) = delete;
  PlanStager& operator=(const PlanStager&) = delete;

  Status Stage(const RefPlan& plan, txn::Transaction& transaction) {
    QUORATE_TRY(transaction.DeclareObjectsRead());
    QUORATE_TRY(pack_ != nullptr ? objects::ReopenPack(*pack_) : Ok());
    QUORATE_TRY(NoticeRemovals(transaction.snapshot().lsn()));
    bool needs_pack = !plan.held.empty();
    for (const RefMove& move : plan.moves) {
      needs_pack = QUORATE_TRY(StageMove(move, transaction)) || needs_pack;
    }
    for (const git::ObjectId& id : std::set(plan.held.begin(), plan.held.end())) {
      QUORATE_TRY(StageHold(id, transaction));
    }
    QUORATE_TRY(plan.head ? StageHead(*plan.head, transaction) : Ok());
    // Pruning and the archive rely on it that every pack moves a reference.
    if (needs_pack && pack_ != nullptr && pack_->record().objects > 0) {
      QUORATE_TRY(transaction.DeclareKeyRead(txn::kPurgeListKey));
      QUORATE_TRY(txn::CheckBringsNoPurged(transaction.snapshot(), *receiver_, repository_.format(),
                                           pack_->record().objects));
      QUORATE_TRY(pack_->Persist());
      QUORATE_TRY(transaction.StagePack(repository_.id(), objects::NewPackOwner(*pack_)));
    }
    return Ok();
  }

 private:
  using Target = objects::PackReceiver::Target;

  static Error NotAName(const std::string& name) {
    return {Code::kInvalidArgument,
            fmt::format("'{}' is not a name for a reference", Printable(name))};
  }

  // After a crash the store may know of a removal that has yet to be applied again.
  Status NoticeRemovals(Lsn applied) {
    const Lsn drop = repository_.objects().newest_drop();
    if (std::exchange(checked_drop_, std::min(drop, applied)) == drop || receiver_ == nullptr) {
      return Ok();
    }
    return receiver_->CheckAgain();
  }

  Result<Target> Resolve(const git::ObjectId& id) {
    Result<Target> target =
        receiver_ != nullptr ? receiver_->Resolve(id) : repository_.objects().Resolve(id);
    if (!target && target.error().code() == Code::kNotFound) {
      return query::UnknownRevision(id.ToHex());
    }
    return target;
  }

  Result<txn::RefValue> ValueOf(const std::string& name, const git::ObjectId& id) {
    if (git::HasLongRefComponent(name)) {
      return Error(Code::kInvalidArgument,
                   fmt::format("a component of '{}' is longer than {} bytes", Printable(name),
                               git::kRefComponentBytesMax));
    }
    const Target target = QUORATE_TRY(Resolve(id));
    if (name.starts_with("refs/heads/") && target.type != git::ObjectType::kCommit) {
      return Error(Code::kInvalidArgument,
                   fmt::format("the branch '{}' can only point at a commit", Printable(name)));
    }
    return txn::RefValue{.id = id, .peeled = target.peeled, .symref = ""};
  }

  // Returns whether the reference will change.
  Result<bool> StageMove(const RefMove& move, txn::Transaction& transaction) {
    const bool is_reserved =
        move.value.IsZero() ? move.name.starts_with(kReservedRefPrefix) : IsReservedName(move.name);
    if (!git::IsValidRefName(move.name) || is_reserved) {
      return NotAName(move.name);
    }
    txn::RefUpdate update{
        .repository = repository_.id(), .name = move.name, .expected = {}, .value = {}};
    if (move.expected) {
      update.expected.emplace();
      if (!move.expected->IsZero()) {
        update.expected->value =
            txn::RefValue{.id = *move.expected, .peeled = std::nullopt, .symref = ""};
      }
    }
    if (!move.value.IsZero()) {
      update.value = QUORATE_TRY(ValueOf(move.name, move.value));
    }
    const bool changes = pack_ != nullptr && QUORATE_TRY(transaction.snapshot().FindRef(
                                                 repository_.id(), move.name)) != update.value;
    QUORATE_TRY(transaction.StageRef(std::move(update)));
    return changes;
  }

  Status StageHold(const git::ObjectId& id, txn::Transaction& transaction) {
    std::array<std::string, 2> names = git::HeldRefsOf(id);
    if (QUORATE_TRY(transaction.snapshot().FindRef(repository_.id(), names[0]))) {
      std::swap(names[0], names[1]);
    }
    txn::RefValue value = QUORATE_TRY(ValueOf(names[0], id));
    QUORATE_TRY(transaction.StageRef({.repository = repository_.id(),
                                      .name = names[0],
                                      .expected = {},
                                      .value = std::move(value)}));
    return transaction.StageRef(
        {.repository = repository_.id(), .name = names[1], .expected = {}, .value = {}});
  }

  Status StageHead(const std::string& target, txn::Transaction& transaction) {
    return IsReservedName(target)
               ? NotAName(target)
               : transaction.StageHead(repository_.id(),
                                       {.id = {}, .peeled = std::nullopt, .symref = target});
  }

  cluster::Repository& repository_;
  objects::PackReceiver* const receiver_;
  objects::QuarantinedPack* const pack_;
  Lsn checked_drop_{};
};

bool OnlyDeletes(const RefPlan& plan) {
  return !plan.head && plan.held.empty() &&
         std::ranges::all_of(plan.moves, [](const RefMove& move) { return move.value.IsZero(); });
}

}  // namespace

Status MoveRefs(Worker& worker, const RequestContext& context, const RepositoryHandle& repository,
                const std::function<Result<RefPlan>(query::Repo&)>& plan, NewObjects* objects) {
  cluster::Node& node = worker.services().deps.node;
  txn::TransactionManager& transactions = repository->transactions();
  QUORATE_TRY(Authorize(node.access(), context, Action::kConfigure, repository->name()));
  PlanStager stager(*repository, objects);
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    const RefPlan planned =
        QUORATE_TRY(plan(QUORATE_TRY(RepositoryReader::Open(worker, context, repository,
                                                            {.snapshot = &transaction.snapshot()}))
                             ->repo()));
    QUORATE_TRY(objects == nullptr && OnlyDeletes(planned)
                    ? node.repositories().CheckMayDelete(planned.moves.size())
                    : node.repositories().CheckWritable(*repository));
    QUORATE_TRY(stager.Stage(planned, transaction));
    return worker.Pace();
  };
  const auto await = [&worker](const txn::RunOptions::StartStep& start) {
    return worker.fiber().AwaitCall<Result<txn::CommitOutcome>>(start);
  };
  return txn::StatusOf(txn::RunTransaction(transactions,
                                           {.actor = context.actor,
                                            .isolation = txn::Isolation::kSerializable,
                                            .id = context.forwarded_transaction.value_or(""),
                                            .awaits_apply = false,
                                            .await = await},
                                           stage));
}

}  // namespace quorate::service
