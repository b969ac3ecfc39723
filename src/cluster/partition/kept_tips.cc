#include "cluster/partition/kept_tips.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "cluster/partition/partition.h"
#include "git/rules/held_refs.h"
#include "txn/consumer.h"

namespace quorate::cluster {

Result<Lsn> FindReadByConsumers(const txn::Snapshot& snapshot) {
  Lsn read = snapshot.lsn();
  for (const txn::Consumer& consumer :
       QUORATE_TRY(txn::ListConsumers(snapshot, kFirstRepository))) {
    read = consumer.cut_off() ? read : std::min(read, consumer.acknowledged);
  }
  return read;
}

Result<KeptTips> FindKeptTips(const txn::Snapshot& snapshot, const Retention& retention) {
  bool for_archive = false;
  std::set<git::ObjectId> references;
  std::set<git::ObjectId> recent;
  const auto add = [](const std::optional<txn::RefValue>& value, std::set<git::ObjectId>& to) {
    if (value && value->symref.empty()) {
      to.insert(value->id);
    }
  };
  const auto info = QUORATE_TRY(snapshot.FindRepository(kFirstRepository));
  add(info ? std::optional(info->head) : std::nullopt, references);
  QUORATE_TRY(snapshot.ForEachRef(kFirstRepository, "", [&](const txn::Ref& ref) {
    add(retention.purges() && git::IsHeldRef(ref.name) ? std::nullopt : std::optional(ref.value),
        references);
    return true;
  }));
  if (!retention.purges()) {
    // Consumers read older changes, too.
    const Lsn unneeded = std::min(retention.last_old, QUORATE_TRY(FindReadByConsumers(snapshot)));
    QUORATE_TRY(snapshot.ForEachEvent(kFirstRepository, [&](const txn::RefEvent& event) {
      const bool needed = event.lsn > unneeded;
      const bool counts = needed || event.lsn > retention.archived;
      if (counts && (event.after || !git::IsHeldRef(event.name))) {  // The end of a hold is no use.
        for_archive = for_archive || !needed;
        add(event.before, recent);
        add(event.after, recent);
      }
      return counts;
    }));
  }
  return KeptTips{.references = {references.begin(), references.end()},
                  .recent = {recent.begin(), recent.end()},
                  .for_archive = for_archive};
}

Result<objects::ForkStart> FindForkStart(const txn::Snapshot& snapshot, const Retention& retention,
                                         bool is_new_fork) {
  objects::ForkStart start;
  const auto info = QUORATE_TRY(snapshot.FindRepository(kFirstRepository));
  if (!is_new_fork || retention.purges() || !info) {
    return start;
  }
  Lsn oldest;
  QUORATE_TRY(snapshot.ForEachEvent(kFirstRepository, [&](const txn::RefEvent& event) {
    if (event.after && event.after->symref.empty()) {
      if (std::exchange(oldest, event.lsn) != event.lsn) {
        start = {};
      }
      start.tips.push_back(event.after->id);
      if (event.name == info->head.symref) {
        start.default_branch = event.after->id;
      }
    }
    return true;
  }));
  return start;
}

Result<objects::ConnectivityRequest> ConnectivityOf(const Result<txn::Snapshot>& snapshot,
                                                    const Retention& retention) {
  QUORATE_TRY(snapshot);
  KeptTips tips = QUORATE_TRY(FindKeptTips(*snapshot, retention));
  return objects::ConnectivityRequest{.references = std::move(tips.references),
                                      .tips = std::move(tips.recent),
                                      .as_of = snapshot->lsn()};
}

}  // namespace quorate::cluster
