#include "cluster/partition/reached_lfs_files.h"

#include <set>
#include <stop_token>
#include <utility>
#include <vector>

#include "cluster/partition/partition.h"
#include "git/rules/held_refs.h"

namespace quorate::cluster {
namespace {

// The snapshot ends here.
Result<std::vector<git::ObjectId>> TakeTipsOf(txn::Snapshot&& taken) {
  const txn::Snapshot snapshot = std::move(taken);
  std::set<git::ObjectId> tips;
  if (const auto info = QUORATE_TRY(snapshot.FindRepository(kFirstRepository));
      info && info->head.symref.empty()) {
    tips.insert(info->head.id);
  }
  QUORATE_TRY(snapshot.ForEachRef(kFirstRepository, "", [&tips](const txn::Ref& ref) {
    if (ref.value.symref.empty() && !git::IsHeldRef(ref.name)) {
      tips.insert(ref.value.id);
    }
    return true;
  }));
  return std::vector<git::ObjectId>(tips.begin(), tips.end());
}

}  // namespace

Status ForEachReachedLfsPointer(txn::Snapshot snapshot, objects::ObjectStore& objects,
                                const objects::OnLfsPointer& visit,
                                const std::stop_token& cancelled) {
  const std::vector<git::ObjectId> tips = QUORATE_TRY(TakeTipsOf(std::move(snapshot)));
  return objects.ForEachLfsPointer(tips, visit, cancelled);
}

}  // namespace quorate::cluster
