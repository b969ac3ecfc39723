#include "sim/cluster/lfs_bucket.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "cluster/cluster_admin.h"
#include "env/testing/paths_below.h"
#include "offload/census.h"
#include "offload/lfs_bucket.h"
#include "sim/cluster/simulation_run.h"

namespace quorate::sim {

SimulatedBucket::SimulatedBucket(const std::string& folder, const std::string& archive,
                                 std::uint64_t seed)
    : options_{.place = {.target = folder},
               .archive = {.target = archive},
               .cache_bytes = 1 << 20,
               .grace = std::chrono::seconds(8),
               .check_interval = std::chrono::minutes(1)},
      prng_(seed) {
  std::filesystem::create_directory(folder);
}

env::FileSystem& SimulatedBucket::OpenFor(std::shared_ptr<const std::atomic<bool>> is_dead) {
  const std::lock_guard lock(mutex_);
  return opened_.emplace_back(files_, options_.place.target, [this, is_dead = std::move(is_dead)] {
    return ChooseFault(*is_dead);
  });
}

offload::FailingFolder::Fault SimulatedBucket::ChooseFault(bool is_dead) {
  using enum offload::FailingFolder::Fault;
  constexpr std::uint64_t kFailsOneIn = 150;
  const std::lock_guard lock(mutex_);
  if (away || is_dead) {
    return kBeforeEffect;
  }
  return steady || !prng_.OneIn(kFailsOneIn) ? kNone
         : prng_.OneIn(2)                    ? kBeforeEffect
                                             : kAfterEffect;
}

bool SimulatedBucket::Has(const txn::LfsFile& file) {
  const auto bytes =
      files_.ReadFile(options_.place.target + "/" +
                      offload::Copy{.stem = file.id.ToHex(), .number = file.copy}.path());
  return bytes && Sha256(*bytes) == file.id;
}

std::set<std::string> SimulatedBucket::ListCopies() const {
  std::set<std::string> names;
  for (const std::filesystem::path& path : env::PathsBelow(options_.place.target)) {
    if (offload::Copy::Parse(path.filename().string())) {
      names.insert(path.filename().string());
    }
  }
  return names;
}

// It meets the other event of this step.
void SimulationRun::StirLfsBucket() {
  SimulatedBucket& bucket = *place_.lfs_bucket;
  bucket.steady = false;
  if (const bool is_away = prng_.OneIn(6); bucket.away.exchange(is_away) != is_away) {
    Tell(is_away ? "the LFS bucket is away" : "the LFS bucket is back");
  }
  const std::shared_ptr<SimulatedRepository> repository = place_.Choose(prng_);
  std::shared_ptr<NodeLife> life = AnyNode().life();
  if (life == nullptr || repository == nullptr || repository->state != State::kThere) {
    return;
  }
  if (prng_.OneIn(3)) {
    errands_.emplace_back([this, life = std::move(life), recalls = prng_.OneIn(3)]() mutable {
      const Status set = life->lfs_bucket().SetRecall(recalls);
      Tell(fmt::format("the recall {}: {}", recalls ? "begins" : "ends",
                       set ? "ok" : set.error().ToString()));
      life.reset();
    });
    return;
  }
  errands_.emplace_back([this, life = std::move(life), repository]() mutable {
    offload::LfsIds ids;
    std::unique_lock lock(repository->mutex);
    for (const git::LfsPointer& file : repository->uploaded) {
      ids.insert(file.id);
    }
    lock.unlock();
    if (const auto open = life->world().Find(repository->name);
        open && life->node().maintenance().Prune(**open, {.lfs_without_pointers = true})) {
      const auto purged = life->lfs_bucket().Purge(**open, ids, life->ending());
      Tell(fmt::format("the pruned files of {} are {}purged", repository->name,
                       purged && *purged && (*purged)->is_erased ? "" : "not "));
    }
    life.reset();
  });
}

// All files move, and the bucket keeps no others.
std::string SimulationRun::FindUntidyLfsBucket() {
  const std::shared_ptr<NodeLife> life = place_.nodes().front()->life();
  std::set<std::string> named;
  std::uint64_t on_disks = 0;
  const auto visit = [&](PartitionId, const offload::ReplicaFiles& replica, bool) {
    on_disks += replica.tally.files_on_disks;
    for (const txn::LfsFile& file : replica.in_bucket) {
      named.insert(offload::NameOf({.stem = file.id.ToHex(), .number = file.copy}));
    }
  };
  if (const Status counted = offload::TakeCensus(life->node(), {.lists_all = true}, visit, {});
      !counted) {
    return counted.error().ToString();
  }
  if (on_disks > 0) {
    const Status resumed = life->lfs_bucket().SetRecall(false);
    return resumed ? "LFS files are still on the disks" : resumed.error().ToString();
  }
  const bool keeps_all = std::ranges::any_of(
      life->node().admin().DescribeRecovery(),
      [](const auto& one) { return one.second && !one.second->set_aside.empty(); });
  return keeps_all || std::ranges::includes(named, place_.lfs_bucket->ListCopies())
             ? ""
             : "the LFS bucket has unused copies";
}

}  // namespace quorate::sim
