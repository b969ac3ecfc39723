#include "offload/rivals.h"

#include <fmt/format.h>

#include <string>
#include <vector>

#include "env/wait.h"

namespace quorate::offload {
namespace {

constexpr const char* kOwnersFolder = "owners/";
constexpr std::chrono::hours kBeatRemembered(1);  // The write of another node may arrive late.

Result<bool> IsAnyUnknown(const std::vector<archive::ListedFile>& beats,
                          const txn::Snapshot& meta) {
  for (const archive::ListedFile& beat : beats) {
    if (!QUORATE_TRY(meta.FindKey(std::string(kBeatKeys) + beat.name))) {
      return true;
    }
  }
  return false;
}

}  // namespace

Status Rivals::Watch() {
  if (answered_by_.load() != std::chrono::nanoseconds::max()) {
    if (!place_.node.meta().status().leading) {
      return Ok();
    }
    const std::optional<std::string> rival =
        QUORATE_TRY(QUORATE_TRY(place_.node.meta().LocalSnapshot()).FindKey(kRivalKey));
    const bool lacks_stamp =
        rival && !QUORATE_TRY(Moment::Take(place_.node.metadata())).AgeOf(*rival);
    return lacks_stamp || QUORATE_TRY(HasUnknownBeat()) ? Beat() : Ok();
  }
  // A cluster that has yet to write a copy cannot be the clone of one that has.
  const bool is_new = !QUORATE_TRY(QUORATE_TRY(place_.AwaitMeta()).FindKey(kUsedKey));
  QUORATE_TRY(Beat());
  answered_by_ =
      place_.clock.Monotonic() +
      (is_new ? std::chrono::seconds(0) : 2 * place_.options.watch() + std::chrono::seconds(5));
  return Ok();
}

Result<bool> Rivals::HasUnknownBeat() const {
  const std::vector<archive::ListedFile> beats =
      QUORATE_TRY(place_.files.plain().List(kOwnersFolder));
  // The barrier is needed only if this replica may lag.
  return QUORATE_TRY(IsAnyUnknown(beats, QUORATE_TRY(place_.node.meta().LocalSnapshot()))) &&
         QUORATE_TRY(IsAnyUnknown(beats, QUORATE_TRY(place_.AwaitMeta())));
}

Status Rivals::Beat() {
  archive::ArchiveFiles& files = place_.files.plain();
  const std::vector<archive::ListedFile> beats = QUORATE_TRY(files.List(kOwnersFolder));
  const txn::Snapshot meta = QUORATE_TRY(place_.AwaitMeta());
  const Moment now = QUORATE_TRY(Moment::Take(place_.node.metadata()));
  KeyBatch batch(place_.node.meta(), place_.cancelled);
  const std::optional<std::string> rival = QUORATE_TRY(meta.FindKey(kRivalKey));
  const bool has_rival = QUORATE_TRY(IsAnyUnknown(beats, meta));
  if (has_rival) {
    place_.logger.Warn("another cluster may use the LFS bucket",
                       {{"target", place_.files.address()}});
  }
  QUORATE_TRY(has_rival || (rival && !now.AgeOf(*rival)) ? batch.Set(kRivalKey, now.exact_stamp())
                                                         : Ok());
  const std::string name = fmt::format("{:016x}", place_.node.metadata().random.Next());
  QUORATE_TRY(batch.Set(std::string(kBeatKeys) + name, now.stamp()));
  QUORATE_TRY(batch.Flush());
  QUORATE_TRY(files.Write(kOwnersFolder + name, "\n"));
  for (const archive::ListedFile& beat : beats) {
    QUORATE_TRY(files.Remove(kOwnersFolder + beat.name));
  }
  QUORATE_TRY(ForEachRecord(meta, kBeatKeys, [&](std::string_view old, std::string_view stamp) {
    const auto age = now.AgeOf(stamp);
    return age && *age < kBeatRemembered
               ? Ok()
               : batch.Set(fmt::format("{}{}", kBeatKeys, old), std::nullopt);
  }));
  return batch.Flush();
}

Result<std::optional<std::chrono::microseconds>> FindRivalAge(const txn::Snapshot& meta,
                                                              const Moment& now) {
  const std::optional<std::string> rival = QUORATE_TRY(meta.FindKey(kRivalKey));
  return rival ? std::optional(now.AgeOf(*rival).value_or(std::chrono::microseconds(0)))
               : std::nullopt;
}

Result<bool> Rivals::HasRecent() const {
  constexpr int kWatches = 15;
  const txn::Snapshot meta = QUORATE_TRY(place_.node.meta().LocalSnapshot());
  if (!QUORATE_TRY(meta.FindKey(kRivalKey))) {
    return false;
  }
  return QUORATE_TRY(FindRivalAge(meta, QUORATE_TRY(Moment::Take(place_.node.metadata())))) <
         kWatches * place_.options.watch();
}

Status Rivals::CheckNone(const std::stop_token& cancelled) const {
  const env::RetryOptions patience{.pause = std::chrono::milliseconds(100),
                                   .timeout = std::chrono::minutes(2),
                                   .cancelled = env::OnStop(cancelled)};
  if (!env::RetryUntil(patience,
                       [this] { return place_.clock.Monotonic() >= answered_by_.load(); })) {
    return Error(Code::kUnavailable,
                 "the node has yet to find out whether another cluster uses the LFS bucket");
  }
  // The leader records a rival before it removes the beat, so the record is read last.
  const bool has_unknown = QUORATE_TRY(HasUnknownBeat());
  QUORATE_TRY(place_.AwaitMeta());
  return has_unknown || QUORATE_TRY(HasRecent())
             ? Status(Error(Code::kUnavailable, "another cluster may use the LFS bucket"))
             : Ok();
}

}  // namespace quorate::offload
