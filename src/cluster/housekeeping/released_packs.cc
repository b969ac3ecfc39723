#include "cluster/housekeeping/released_packs.h"

#include <cstddef>
#include <memory>
#include <set>
#include <utility>

#include "cluster/repositories/open_now.h"
#include "objects/stored_packs.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kRelativesReviewedMax = 32;
constexpr std::size_t kLeavingMax = 10'000;  // Further ones wait for the weekly review.
constexpr int kPollsForRemoval = 200;        // The replica may stay after all.

}  // namespace

void ReleasedPacks::NoteLeaving(PartitionId partition) {
  std::vector<PartitionId> relatives = deps_.catalog.ListFamily(partition, kRelativesReviewedMax);
  const MutexLock lock(mutex_);
  if (!relatives.empty() && leaving_.size() < kLeavingMax) {
    leaving_.try_emplace(
        partition, Leaving{.relatives = std::move(relatives), .polls_left = kPollsForRemoval});
  }
}

void ReleasedPacks::Poll(Repositories& repositories) {
  MutexLock lock(mutex_);
  std::map<PartitionId, Leaving> leaving = std::exchange(leaving_, {});
  lock.Unlock();
  std::set<PartitionId> relatives;
  for (auto& [partition, one] : leaving) {
    --one.polls_left;
    if (!deps_.env.files.Exists(FolderOf(partition) + "/objects")) {
      relatives.insert(one.relatives.begin(), one.relatives.end());
      one.polls_left = 0;
    }
  }
  std::erase_if(leaving, [](const auto& one) { return one.second.polls_left <= 0; });
  lock.Lock();
  leaving_.merge(leaving);
  lock.Unlock();
  for (const PartitionId id : relatives) {
    if (const Result<bool> may = objects::MayEraseAlone(deps_.env.files, FolderOf(id));
        !may || !*may) {
      continue;
    }
    // While this thread holds the repository, it cannot fall asleep.
    const Result<std::shared_ptr<Repository>> held = internal::OpenNow(repositories, id);
    if (const std::shared_ptr<Partition> partition = held ? deps_.registry.Find(id) : nullptr) {
      partition->RequestUpkeep();
    }
  }
}

}  // namespace quorate::cluster
