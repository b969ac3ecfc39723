#include "hooks/start.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/bytes.h"
#include "cluster/common/repository.h"
#include "env/wall_clock.h"

namespace quorate::hooks {
namespace {

Result<Lsn> FindStartByTime(const txn::Snapshot& snapshot, RepositoryId repository,
                            std::chrono::microseconds created, std::chrono::microseconds now) {
  const auto after_hooks = QUORATE_TRY(snapshot.FindKey(cluster::kAfterHooksKey));
  if (after_hooks && after_hooks->size() == 8 &&
      static_cast<std::int64_t>(ReadBigEndian64(*after_hooks)) >= created.count()) {
    return Lsn{};  // The repository is the younger one, whatever the clock of its leader shows.
  }
  Lsn start{};
  QUORATE_TRY(snapshot.ForEachEvent(repository, [&](const txn::RefEvent& event) {
    const std::chrono::microseconds time(event.time_unix_micros);
    // No change would follow a creation under a clock that was ahead, so those of the last hour count as later ones.
    const bool is_misdated =
        env::WallClock::IsFarAhead(created, now) && !env::WallClock::IsFarAhead(time, now);
    const bool is_later = time >= (is_misdated ? now - std::chrono::hours(1) : created);
    start = is_later ? start : event.lsn;
    return is_later;
  }));
  return start;
}

}  // namespace

Result<Lsn> FindStart(const txn::Snapshot& snapshot, RepositoryId repository,
                      const access::Webhook& webhook, std::chrono::microseconds now) {
  const std::optional<Lsn> first =
      QUORATE_TRY(snapshot.FindEpochStart(std::max(webhook.epoch, access::kFirstEpoch)));
  const Lsn start = first ? Lsn{first->value - 1} : snapshot.lsn();
  if (webhook.epoch != 0) {
    return start;
  }
  // Every entry with an epoch follows the hook, whatever its time is.
  const std::chrono::microseconds created(webhook.created_unix_micros);
  const Lsn by_time = QUORATE_TRY(FindStartByTime(snapshot, repository, created, now));
  return std::min(start, by_time);
}

}  // namespace quorate::hooks
