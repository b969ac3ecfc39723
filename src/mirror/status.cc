#include "mirror/status.h"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <chrono>

#include "base/bytes.h"
#include "base/utf8.h"
#include "env/wall_clock.h"
#include "hooks/delivery.h"
#include "mirror/remedies.h"

namespace quorate::mirror {
namespace {

// The other server may repeat the credential in its message.
std::string WithoutCredential(std::string text, std::string_view credential) {
  constexpr std::size_t kBytesMax = 2000;
  const std::size_t colon = credential.find(':');
  const std::string secret(colon + 1 == credential.size() ? credential.substr(0, colon)
                                                          : credential.substr(colon + 1));
  absl::StrReplaceAll({{Base64Encode(credential), "[hidden]"}}, &text);
  absl::StrReplaceAll({{secret, "[hidden]"}}, &text);
  return VisibleText(text, kBytesMax);
}

// A refusal may have a passing cause, such as a lock.
std::int64_t PauseAfterRefusal(const RunStatus& before) {
  const std::int64_t last =
      before.problem.empty() ? 0 : before.next_unix - before.ended_unix_micros / 1'000'000;
  return std::clamp<std::int64_t>(2 * last, 5, 3600);
}

}  // namespace

std::string JoinReasons(const std::string& first, const std::string& second) {
  return first + (first.empty() || second.empty() ? "" : "; ") + second;
}

RunStatus StatusAfter(RunStatus status, const access::Mirror& mirror, const Result<Outcome>& result,
                      std::int64_t began_unix, std::int64_t now_unix_micros) {
  std::int64_t pause = mirror.every_seconds;
  if (result) {
    status.outcome = *result;
    if (!result->left_out.empty() && result->basis.empty()) {
      pause = std::min(pause, PauseAfterRefusal(status));
      status.outcome.left_out = WithoutCredential(result->left_out, mirror.credential);
    }
    status.failures = 0;
    status.problem = result->stop.empty() ? status.outcome.left_out : result->stop;
    status.success_unix = status.problem.empty() ? began_unix : status.success_unix;
  } else {
    const std::int64_t usual = hooks::PauseAfter(status.failures++, 0, mirror.id / 2);
    pause = mirror.pushes ? usual : std::min(pause, usual);
    status.problem =
        WithRemedy(WithoutCredential(result.error().message(), mirror.credential), mirror);
  }
  // It must replace the former status, whatever the clock of that node showed.
  status.ended_unix_micros = std::max(now_unix_micros, status.ended_unix_micros + 1);
  status.next_unix = now_unix_micros / 1'000'000 + pause;
  return status;
}

std::string_view StateOf(const access::Mirror& mirror, const RunStatus& status,
                         std::int64_t now_unix) {
  constexpr std::int64_t kGraceSeconds = 120;
  if (!mirror.is_active()) {
    return mirror.stopped.empty() ? "paused" : "stopped";
  }
  if (status.ended_unix_micros == 0) {
    return "unchecked";
  }
  if (!status.problem.empty()) {
    return status.failures > 0 ? "failing" : "partial";
  }
  return now_unix > status.next_unix + kGraceSeconds ? "late" : "ok";
}

std::int64_t SecondsWithoutSuccess(const access::Mirror& mirror, const RunStatus& status,
                                   std::int64_t now_unix) {
  std::int64_t last = 0;
  for (const std::int64_t time : {status.success_unix, mirror.success_unix, mirror.created_unix}) {
    const bool is_wrong =
        env::WallClock::IsFarAhead(std::chrono::seconds(time), std::chrono::seconds(now_unix));
    last = is_wrong ? last : std::max(last, time);
  }
  return last == 0 ? 0 : std::max<std::int64_t>(0, now_unix - last);
}

void StatusBoard::Merge(const RunStatuses& statuses) {
  const MutexLock lock(mutex_);
  for (const auto& [mirror, status] : statuses) {
    RunStatus& known = statuses_[mirror];
    const std::int64_t success = std::max(known.success_unix, status.success_unix);
    if (status.ended_unix_micros > known.ended_unix_micros) {
      known = status;
    } else if (status.ended_unix_micros == known.ended_unix_micros) {
      known.next_unix = std::min(known.next_unix, status.next_unix);
    }
    // A success after the next run has the time of a clock that was ahead.
    const bool is_wrong =
        known.next_unix != 0 && env::WallClock::IsFarAhead(std::chrono::seconds(success),
                                                           std::chrono::seconds(known.next_unix));
    known.success_unix = is_wrong ? known.success_unix : success;
  }
}

RunStatus StatusBoard::Find(std::uint64_t mirror) const {
  const MutexLock lock(mutex_);
  const auto found = statuses_.find(mirror);
  return found == statuses_.end() ? RunStatus() : found->second;
}

void StatusBoard::KeepOnly(const std::set<std::uint64_t>& mirrors) {
  const MutexLock lock(mutex_);
  std::erase_if(statuses_,
                [&mirrors](const auto& entry) { return !mirrors.contains(entry.first); });
}

}  // namespace quorate::mirror
