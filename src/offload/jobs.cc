#include "offload/jobs.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "offload/collector.h"
#include "offload/records.h"

namespace quorate::offload {

using namespace std::chrono_literals;

Jobs::Jobs(Parts& parts, const cluster::PeriodicTasks::Deps& deps) : parts_(parts), deps_(deps) {
  const cluster::PeriodicTasks::Schedule schedule{
      .period = 1s, .first = 0s, .at_rest = std::min(10s, parts.place.options.round())};
  tasks_.emplace_back(deps).Add("watch_lfs_bucket", schedule, [this] { return Watch(); });
  tasks_.emplace_back(deps).Add("move_lfs_files", schedule, [this] { return parts_.mover.Run(); });
  tasks_.emplace_back(deps).Add("repair_lfs_bucket", schedule,
                                [this] { return parts_.repairs.Run(); });
  tasks_.emplace_back(deps).Add("collect_lfs_bucket", schedule, [this] { return CollectIfDue(); });
  tasks_.emplace_back(deps).Add("review_lfs_bucket", schedule, [this] { return Review(); });
  std::ranges::for_each(tasks_, &cluster::PeriodicTasks::Start);
}

void Jobs::Stop() {
  std::ranges::for_each(tasks_, &cluster::PeriodicTasks::Cancel);
  std::ranges::for_each(tasks_, &cluster::PeriodicTasks::Stop);
}

void Jobs::NoteFailedRead() {
  is_doubted_ = true;
  deps_.rest->Disturb();
}

Status Jobs::Watch() {
  const Place& place = parts_.place;
  const std::optional<Status> before = parts_.ownership.last();
  const bool was_usable = before && *before;
  const bool is_doubted = is_doubted_.exchange(false) || !parts_.mover.trouble().empty();
  if (was_usable && !is_doubted && place.clock.Monotonic() < watched_at_ + place.options.watch()) {
    return Ok();
  }
  const Status usable = parts_.ownership.Establish();
  watched_at_ = place.clock.Monotonic();
  const bool waits = !usable && usable.error().code() == Code::kConflict;
  deps_.rest->DisturbIf(waits || (usable && !was_usable));
  if (usable && !was_usable) {
    place.logger.Info("LFS bucket in use", {{"target", place.files.address()}});
  } else if (!usable && !waits &&
             (!before || was_usable || before->error().code() == Code::kConflict) &&
             place.CheckRunning()) {
    place.logger.Fail("LFS bucket cannot be used", {{"reason", usable.error().message()}});
  }
  QUORATE_TRY(usable);
  return parts_.rivals.Watch();
}

Status Jobs::CollectIfDue() {
  const Place& place = parts_.place;
  MutexLock lock(mutex_);
  if (!place.node.meta().status().leading || !parts_.ownership.CheckLast()) {
    failed_rounds_ = 0;
    return Ok();
  }
  // A round ends the marks of files that were removed, and finds the damage for which no mark was left.
  had_damage_ = had_damage_ || damaged_ > 0;
  const std::chrono::seconds pause = std::min<std::chrono::seconds>(
      place.options.round(), failed_rounds_ > 0 || had_damage_ ? 5min : 24h);
  lock.Unlock();
  const std::string id = parts_.ownership.id();
  if (std::exchange(collected_id_, id) == id && place.clock.Monotonic() < collected_at_ + pause) {
    return Ok();
  }
  had_damage_ = false;
  Status collected = Collect(place, parts_.ownership, parts_.rivals, parts_.repairs);
  collected_at_ = place.clock.Monotonic();
  if (!collected && place.CheckRunning()) {
    place.logger.Warn("LFS bucket not compared with the repositories",
                      {{"reason", collected.error().message()}});
  }
  lock.Lock();
  failed_rounds_ = collected ? 0 : failed_rounds_ + 1;
  round_failure_ = collected ? "" : collected.error().message();
  return collected;
}

// This job never waits for the bucket.
Status Jobs::Review() {
  const Place& place = parts_.place;
  deps_.rest->DisturbIf(
      parts_.fetcher.Expire(/*is_known_away=*/!parts_.ownership.last().value_or(Ok())));
  // The blocks of a removed file go about when its copy does.
  parts_.cache.Shrink(place.clock.Monotonic(),
                      std::max<std::chrono::seconds>(place.options.grace, 24h));
  const bool leads = place.node.meta().status().leading;
  damaged_ =
      leads ? QUORATE_TRY(ReadDamage(QUORATE_TRY(place.node.meta().LocalSnapshot()))).size() : 0;
  has_rival_ = leads && QUORATE_TRY(parts_.rivals.HasRecent());
  return Ok();
}

cluster::Conditions Jobs::FindConditions() const {
  using cluster::Severity;
  cluster::Conditions conditions;
  const std::optional<Status> usable = parts_.ownership.last();
  MutexLock lock(mutex_);
  const std::string not_collected = failed_rounds_ > 1 ? round_failure_ : "";
  lock.Unlock();
  if (usable && !*usable) {
    // `lfs_bucket_unusable`: A node cannot use the bucket that has the LFS files.
    conditions.push_back(
        {"lfs_bucket_unusable",
         usable->error().code() == Code::kConflict ? Severity::kWarning : Severity::kError,
         "cannot use the LFS bucket: " + usable->error().message(),
         "Bring the bucket back, or correct [lfs]. Uploads stay on the disks until then."});
  } else if (const std::string not_moved = parts_.mover.trouble();
             !not_moved.empty() || !not_collected.empty()) {
    // `lfs_bucket_stalled`: LFS files do not move, or the bucket is not checked and tidied.
    conditions.push_back({"lfs_bucket_stalled", Severity::kWarning,
                          not_moved.empty()
                              ? "cannot check and tidy the LFS bucket: " + not_collected
                              : "cannot move LFS files: " + not_moved,
                          "Remove that cause. The node tries again by itself."});
  }
  if (has_rival_) {
    // `lfs_bucket_shared`: A copy of this cluster uses the same LFS bucket, so nothing is deleted there.
    conditions.push_back({"lfs_bucket_shared", Severity::kWarning,
                          "has found that a copy of this cluster uses or has used the LFS bucket, "
                          "and deletes nothing there",
                          "Stop the copy. After a start from a snapshot, this ends by itself."});
  }
  if (const std::size_t damaged = damaged_; damaged > 0) {
    // `lfs_bucket_damaged`: An LFS file is missing or damaged in the bucket, and was not repaired yet.
    conditions.push_back(
        {"lfs_bucket_damaged", Severity::kError,
         fmt::format("has found {} missing or damaged LFS {} in the bucket", damaged,
                     damaged == 1 ? "file" : "files"),
         "`quorate lfs bucket status` lists them. If the archive lacks them, run `git "
         "lfs push --all` in a clone."});
  }
  return conditions;
}

}  // namespace quorate::offload
