#include "txn/internal/commit_answers.h"

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

namespace quorate::txn::internal {
namespace {

env::Counter& CounterOf(env::Metrics& metrics, std::string_view outcome) {
  return metrics.GetCounter("quorate_transactions_total", "Commits by their outcome.",
                            {{"outcome", std::string(outcome)}});
}

}  // namespace

Error AlreadyCommitted(const TransactionId& id, Lsn lsn) {
  return Error(Code::kAlreadyExists,
               fmt::format("transaction {} is entry {} already", id.ToHex(), lsn.value));
}

Error LeadershipLost() {
  return {Code::kUnavailable, "leadership was lost; nothing was done"};
}

CommitAnswers::CommitAnswers(const TransactionManagerDeps& deps, std::size_t aborts_kept_max)
    : deps_(deps), committed_(CounterOf(deps.metrics, "committed")), aborts_(aborts_kept_max) {
}

void CommitAnswers::Answer(CommitDone done, Result<CommitOutcome> result) {
  (result ? committed_ : CounterOf(deps_.metrics, CodeName(result.error().code()))).Add();
  if (done != nullptr) {
    std::move(done)(std::move(result));
  }
}

std::function<void(const Status&)> CommitAnswers::CountUnchanged() const {
  env::Metrics& metrics = deps_.metrics;
  return [&metrics, &unchanged = CounterOf(metrics, "unchanged")](const Status& barrier) {
    (barrier ? unchanged : CounterOf(metrics, CodeName(barrier.error().code()))).Add();
  };
}

void CommitAnswers::Discard(LocalPacks packs) {
  std::erase(packs, nullptr);
  if (packs.empty()) {
    return;
  }
  deps_.storage.Post([packs = std::move(packs), storage_id = deps_.storage_id,
                      &logger = deps_.logger]() mutable {
    for (std::unique_ptr<objects::QuarantinedPack>& pack : packs) {
      if (const Status discarded = pack->Discard(); !discarded) {
        logger.Warn(
            "the pack of a refused push is left over",
            {{"partition", PartitionOf(storage_id).value}, {"error", discarded.error().message()}});
      }
      pack.reset();
    }
  });
}

void CommitAnswers::NoteAbort(const TransactionId& id, const Error& reason) {
  if (reason.code() == Code::kAlreadyExists) {
    return;  // An earlier attempt with this id was committed, so the transaction is not aborted.
  }
  aborts_.Add(id.bytes, {.code = reason.code(),
                         .reason = reason.message(),
                         .time_unix_micros = deps_.clock.WallUnix().count()});
}

}  // namespace quorate::txn::internal
