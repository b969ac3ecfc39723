#include "archive/contents/removals.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>

#include "archive/contents/pack_plan.h"
#include "txn/transaction_records.h"

namespace quorate::archive {
namespace {

Error LostObject(std::string_view ref, const git::ObjectId& id) {
  return Error(Code::kCorruption,
               fmt::format("this node has lost object {} of {}: it was neither pruned nor purged. "
                           "`quorate repo fsck` repairs the replica from another node",
                           id.ToHex(), ref));
}

// No later entry has removed objects. In every release a removal is a transaction of the server itself, whose name no user
// can take. It leaves no other lasting trace, so each such transaction counts, and so do entries that are too old for a record.
Result<Lsn> FindLastPossibleRemoval(const txn::Snapshot& snapshot) {
  Lsn last{snapshot.TransactionsKnownFrom().value - 1};
  QUORATE_TRY(txn::ForEachTransaction(snapshot, [&last](const txn::CommittedTransaction& one) {
    last = one.actor == "quorate" ? std::max(last, one.lsn) : last;
  }));
  return last;
}

// A removal spares the values that references have at its entry, and a later push brings its own objects.
Status CheckUnusedSinceRemoval(const txn::Snapshot& snapshot, RepositoryId repository,
                               const std::set<git::ObjectId>& absent) {
  const Lsn removal = QUORATE_TRY(FindLastPossibleRemoval(snapshot));
  Status unused;
  QUORATE_TRY(snapshot.ForEachEvent(repository, [&](const txn::RefEvent& event) {
    if (event.lsn <= removal) {
      return false;
    }
    for (const std::optional<txn::RefValue>& value : {event.before, event.after}) {
      if (value && value->symref.empty() && absent.contains(value->id)) {
        unused = LostObject(event.name, value->id);
      }
    }
    return unused.has_value();
  }));
  return unused;
}

// A replica that lacks the value of any reference is not a witness of what was removed.
Status CheckPresentValues(const txn::Snapshot& snapshot, cluster::Repository& repository) {
  const auto check = [&repository](std::string_view name, const txn::RefValue& value) -> Status {
    const bool has = !value.symref.empty() || QUORATE_TRY(repository.objects().Contains(value.id));
    return has ? Ok() : Status(LostObject(name, value.id));
  };
  const auto info = QUORATE_TRY(snapshot.FindRepository(repository.id()));
  QUORATE_TRY(info ? check("HEAD", info->head) : Ok());
  Status present;
  QUORATE_TRY(snapshot.ForEachRef(repository.id(), "", [&](const txn::Ref& ref) {
    present = check(ref.name, ref.value);
    return present.has_value();
  }));
  return present;
}

}  // namespace

Result<std::set<git::ObjectId>> FindRemoved(cluster::Repository& repository,
                                            const std::vector<txn::CommittedChange>& changes) {
  std::set<git::ObjectId> absent = QUORATE_TRY(FindLacking(repository.objects(), changes));
  // The store lists the objects of a removal from before its entry is in the state, until their bytes are gone.
  std::set<git::ObjectId> unlisted = absent;
  std::erase_if(unlisted,
                [&](const git::ObjectId& id) { return repository.objects().IsDropped(id); });
  if (!unlisted.empty()) {
    const txn::Snapshot now = QUORATE_TRY(repository.transactions().LocalSnapshot());
    QUORATE_TRY(CheckPresentValues(now, repository));
    QUORATE_TRY(CheckUnusedSinceRemoval(now, repository.id(), unlisted));
  }
  return absent;
}

}  // namespace quorate::archive
