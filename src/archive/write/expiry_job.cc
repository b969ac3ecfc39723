#include "archive/write/expiry_job.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "archive/contents/positions.h"
#include "archive/contents/restore_test_records.h"
#include "archive/format/words.h"
#include "archive/write/expiry.h"
#include "base/catch_exceptions.h"
#include "cluster/common/overdue_jobs.h"
#include "env/wall_clock.h"
#include "txn/blocking.h"

namespace quorate::archive {
namespace {

constexpr const char* kExpiryPassKey = "archive/expiry";
// A start may follow a repair or a shorter retention time, so it brings a run that is not due.
constexpr std::chrono::seconds kFirstExpiryAfter = std::chrono::minutes(10);
constexpr std::chrono::seconds kDueExpiryAfter(10);

}  // namespace

std::string ExpiryJob::Pass::Encode() const {
  return fmt::format("{} {} {}", due, next.value, has_refusal ? "refused" : "-");
}

std::optional<ExpiryJob::Pass> ExpiryJob::Pass::Decode(std::string_view text) {
  const std::vector<std::string_view> words = WordsOf(text);
  const auto time = words.size() >= 3 ? ParseNumber<std::int64_t>(words[0]) : std::nullopt;
  const auto partition = time ? ParseNumber<std::uint64_t>(words[1]) : std::nullopt;
  if (!time || !partition) {
    return std::nullopt;
  }
  return Pass{.due = *time, .next = PartitionId{*partition}, .has_refusal = words[2] == "refused"};
}

ExpiryJob::ExpiryJob(std::chrono::seconds keep, Deps deps)
    : keep_(keep),
      interval_(SweepInterval(keep)),
      deps_(std::move(deps)),
      not_before_(deps_.clock.Monotonic() + std::min(kDueExpiryAfter, interval_)),
      first_at_(deps_.clock.Monotonic() + std::min(kFirstExpiryAfter, interval_)) {
}

Result<std::optional<ExpiryJob::Pass>> ExpiryJob::ReadPass() const {
  const txn::Snapshot meta = QUORATE_TRY(deps_.metadata.meta.LocalSnapshot());
  return Pass::Decode(QUORATE_TRY(meta.FindKey(kExpiryPassKey)).value_or(""));
}

Status ExpiryJob::RecordPass(const Pass& pass) const {
  QUORATE_TRY(CommitKeys(deps_.metadata.meta, {{kExpiryPassKey, pass.Encode()}}, deps_.cancelled));
  QUORATE_TRY(txn::AwaitSnapshot(deps_.metadata.meta, deps_.cancelled));
  return Ok();
}

// Without its mount, every file looks missing.
Status ExpiryJob::RecordVerdict(const Status& verdict) const {
  QUORATE_TRY(deps_.identity.CheckMounted());
  QUORATE_TRY(RecordExpiry(deps_.metadata.meta, verdict, deps_.cancelled));
  QUORATE_TRY(txn::AwaitSnapshot(deps_.metadata.meta, deps_.cancelled));
  return Ok();
}

bool ExpiryJob::IsResponsible() const {
  return keep_.count() > 0 && deps_.metadata.meta.status().leading &&
         deps_.metadata.running_time.ages_data();
}

Status ExpiryJob::SetMetric() const {
  const std::optional<Pass> pass = IsResponsible() ? QUORATE_TRY(ReadPass()) : std::nullopt;
  const std::int64_t late = pass ? deps_.metadata.wall_clock.NowSeconds() - pass->due : 0;
  cluster::ReportOverdue(deps_.metrics, "expiry", std::chrono::seconds(late));
  return Ok();
}

Result<bool> ExpiryJob::IsDue() {
  const env::WallClock& wall = deps_.metadata.wall_clock;
  if (!IsResponsible()) {
    return false;
  }
  const std::optional<Pass> pass = QUORATE_TRY(ReadPass());
  if (!pass) {
    QUORATE_TRY(
        RecordPass({.due = wall.NowSeconds() + std::min(kFirstExpiryAfter, interval_).count()}));
    return false;
  }
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  return now >= not_before_ &&
         ((first_at_ && now >= *first_at_) || pass->next != PartitionId{} ||
          wall.HasPassed(std::chrono::seconds(pass->due) - interval_, interval_));
}

void ExpiryJob::Run() {
  const std::chrono::nanoseconds begun = deps_.clock.Monotonic();
  const Status expired = CatchExceptions([this] { return RunPass(); });
  if (!expired && !deps_.cancelled.stop_requested()) {
    deps_.logger.Warn("archive not expired", {{"reason", expired.error().message()}});
  }
  // The pause doubles, because each run may download much.
  if (!expired && expired.error().code() != Code::kCorruption) {
    pause_ = std::min(std::max(2 * pause_, kFirstExpiryAfter), interval_);
    not_before_ = deps_.clock.Monotonic() + pause_;
  } else {
    pause_ = {};
    first_at_.reset();
    not_before_ = begun + std::min(kDueExpiryAfter, interval_);
  }
}

Status ExpiryJob::RunPass() {
  const std::int64_t begun = deps_.metadata.wall_clock.NowSeconds();
  QUORATE_TRY(deps_.confirm_alone());
  Pass pass = QUORATE_TRY(ReadPass()).value_or(Pass{.due = begun});
  pass.due = std::min(pass.due, begun);
  const PartitionId resumed = pass.next;
  const bool was_refused = pass.has_refusal;
  const ExpiryProgress progress{.may_try = [&](PartitionId partition) -> Result<bool> {
                                  if (partition < resumed) {
                                    return false;
                                  }
                                  pass.next =
                                      PartitionId{partition.value + (partition == resumed ? 1 : 0)};
                                  QUORATE_TRY(RecordPass(pass));
                                  return true;
                                },
                                .on_refusal = [&](const Status& verdict) -> Status {
                                  pass.has_refusal = true;
                                  QUORATE_TRY(RecordVerdict(verdict));
                                  return RecordPass(pass);
                                },
                                .on_end = [&] { return RecordPass({.due = pass.due}); }};
  const ExpiryWitnesses witnesses{
      .restore_test = deps_.restore_test,
      .is_live = [this](PartitionId id) { return deps_.metadata.catalog.FindName(id).has_value(); },
      .confirm = deps_.confirm_alone};
  std::size_t deleted = 0;
  const auto since = Expire(
      deps_.files, keep_, witnesses, deps_.clock, [&deleted](const ListedFile&) { ++deleted; },
      progress);
  Status expired = since ? Ok() : Status(since.error());
  if (deleted > 0) {
    deps_.logger.Info("archive expired", {{"files", deleted}});
  }
  // Any other error leaves the last verdict standing, and the pass due.
  if (expired || expired.error().code() == Code::kCorruption) {
    QUORATE_TRY(expired && was_refused ? Ok() : RecordVerdict(expired));
    QUORATE_TRY(RecordPass({.due = begun + interval_.count()}));
  }
  return expired;
}

}  // namespace quorate::archive
