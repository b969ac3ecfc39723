#include "mirror/push_follower.h"

#include <algorithm>
#include <chrono>

namespace quorate::mirror {
namespace {

bool FollowsChanges(const access::Mirror& mirror) {
  return mirror.pushes && mirror.is_active();
}

}  // namespace

std::vector<std::string> PushFollower::NamesFor(const std::string& repository) const {
  if (std::ranges::any_of(*node_.access().MirrorsOf(repository), FollowsChanges)) {
    return {"mirrors"};
  }
  return {};
}

Result<bool> PushFollower::StartOutdated(const cluster::StoredRepository& repository) {
  const std::optional<txn::RepositoryInfo> info =
      QUORATE_TRY(repository.snapshot.FindRepository(repository.id));
  if (!info) {
    return true;
  }
  const Lsn version = info->ref_version;
  const auto mirrors = node_.access().MirrorsOf(repository.name);
  bool are_current = true;
  for (const access::Mirror& mirror : *mirrors) {
    RunStatus status = board_.Find(mirror.id);
    if (FollowsChanges(mirror) && status.outcome.ref_version < version) {
      are_current = false;
      if (status.failures == 0) {
        // The run is due now, so the mirror becomes late if it hangs.
        status.next_unix =
            std::min<std::int64_t>(status.next_unix, node_.wall_clock().NowSeconds());
        board_.Merge({{mirror.id, status}});
        runner_.Start({.repository = repository.partition, .mirror = mirror.id});
      }
    }
  }
  return are_current;
}

Result<changefeed::FollowProgress> PushFollower::Follow(const std::string& repository,
                                                        const std::string& /*name*/) {
  const cluster::StoredRepository stored = QUORATE_TRY(node_.repositories().ReadStored(repository));
  const bool are_current = QUORATE_TRY(StartOutdated(stored));
  return changefeed::FollowProgress{.seen = are_current ? stored.snapshot.lsn() : Lsn{}};
}

// A run opens the repository itself if it must. So the time is always in the future, and the loop only asks again.
Result<std::optional<std::int64_t>> PushFollower::FindDue(
    const cluster::StoredRepository& repository, const std::string& /*name*/) {
  constexpr std::chrono::seconds kPause(5);
  std::optional<std::int64_t> due;
  if (!QUORATE_TRY(StartOutdated(repository))) {
    due = node_.wall_clock().NowSeconds() + kPause.count();
  }
  return due;
}

}  // namespace quorate::mirror
