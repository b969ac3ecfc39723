#include "sim/cluster/year/ledger.h"

#include <algorithm>
#include <utility>

#include "env/posix/clock.h"

namespace quorate::sim {
namespace {

constexpr std::chrono::seconds kNoTime(0);

}  // namespace

UnixTime TrueNow() {
  return env::PosixClock().WallUnix();
}

bool YearRepository::HasHad(const git::ObjectId& commit) const {
  const auto has = [&commit](const std::vector<Push>& pushes) {
    return std::ranges::count(pushes, commit, &Push::commit) > 0;
  };
  return has(branch) || std::ranges::any_of(abandoned, has, &Abandoned::pushes);
}

void YearRepository::NoteShared() {
  const auto share = [](std::vector<Push>& pushes) {
    for (Push& push : pushes) {
      push.is_shared = true;
    }
  };
  share(branch);
  std::ranges::for_each(abandoned, share, &Abandoned::pushes);
}

UnixTime YearLedger::LatestTime() const {
  return TrueNow() + std::max(ahead, kNoTime);
}

void YearLedger::NoteClock(std::chrono::seconds by) {
  if (by == kNoTime) {
    episodes.back().ended = TrueNow();
  } else if (by != ahead) {
    episodes.push_back({.begun = TrueNow(), .ahead = by});
  }
  ahead = by;
  if (by != kNoTime) {
    for (Moment& moment : moments) {
      moment.may_name_clock = true;
    }
  }
}

void YearLedger::NoteTime() {
  const UnixTime now = TrueNow();
  for (YearRepository& repository : repositories) {
    for (YearRepository::Abandoned& one : repository.abandoned) {
      one.kept_until = one.kept_until <= now ? UnixTime() : one.kept_until;
    }
  }
  std::erase_if(moments, [now](const Moment& moment) { return moment.kept_until <= now; });
}

void YearLedger::NoteStop(std::chrono::seconds time) {
  for (YearRepository& repository : repositories) {
    for (YearRepository::Abandoned& one : repository.abandoned) {
      one.kept_until += one.kept_until == UnixTime() ? kNoTime : time;
    }
  }
  for (Moment& moment : moments) {
    moment.kept_until += time;
  }
}

void YearLedger::NoteUncounted(std::chrono::microseconds time) {
  for (YearRepository& repository : repositories) {
    for (YearRepository::Abandoned& one : repository.abandoned) {
      one.dated = one.dated ? std::optional(*one.dated + time) : std::nullopt;
    }
  }
  for (Deleted& one : deleted) {
    one.dated += time;
  }
  for (Episode& episode : episodes) {
    episode.uncounted += std::clamp<std::chrono::microseconds>(
        TrueNow() - (std::max(episode.begun, episode.ended) + episode.ahead), kNoTime, time);
  }
}

void YearLedger::NoteForcedPush(YearRepository& repository, UnixTime begun) {
  repository.abandoned.push_back(
      {.pushes = std::exchange(repository.branch, {}), .kept_until = begun + kPrunedAfter});
}

bool YearLedger::NeedsStamps() const {
  return std::ranges::any_of(repositories, [](const YearRepository& repository) {
    return std::ranges::any_of(repository.abandoned, [](const auto& one) { return !one.dated; });
  });
}

void YearLedger::NoteStamps() {
  for (YearRepository& repository : repositories) {
    for (YearRepository::Abandoned& one : repository.abandoned) {
      one.dated = one.dated.value_or(TrueNow());
    }
  }
}

void YearLedger::NoteDeletion(const YearRepository& repository) {
  deleted.push_back(
      {.name = repository.name, .partition = repository.partition, .dated = LatestTime()});
}

void YearLedger::NoteMoment() {
  NoteTime();
  const UnixTime now = TrueNow();
  Moment moment{.time = now, .kept_until = now + keep, .may_name_clock = ahead != kNoTime};
  for (const YearRepository& repository : repositories) {
    moment.tips.emplace(repository.name, repository.tip());
  }
  moments.push_back(std::move(moment));
}

void YearLedger::GoBackTo(std::vector<YearRepository> former) {
  for (const YearRepository& repository : std::exchange(repositories, std::move(former))) {
    NoteDeletion(repository);
  }
  // The running time goes back too, and a recovery voids all stamps.
  for (YearRepository& repository : repositories) {
    for (YearRepository::Abandoned& one : repository.abandoned) {
      one.dated.reset();
    }
  }
  // The archive has listed some of them as deleted, and lists them again now.
  std::erase_if(deleted, [this](const Deleted& one) {
    return std::ranges::count(repositories, one.partition, &YearRepository::partition) > 0;
  });
}

}  // namespace quorate::sim
