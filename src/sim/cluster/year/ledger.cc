#include "sim/cluster/year/ledger.h"

#include <algorithm>
#include <utility>

#include "env/posix/clock.h"

namespace quorate::sim {
namespace {

constexpr std::chrono::seconds kNoTime(0);
constexpr int kLooks = 2;

bool IsLookDue(const YearRepository::Abandoned& one) {
  return one.looks_needed == kLooks ||
         (one.looks_needed > 0 && one.dated + kPrunedAfter < TrueNow());
}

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

void YearLedger::NoteClock(std::chrono::seconds by, bool is_believed) {
  NoteTime();
  if (by == kNoTime) {
    episodes.back().ended = TrueNow();
  } else if (by != ahead) {
    episodes.push_back({.begun = TrueNow(), .ahead = by});
  }
  for (YearRepository& repository : repositories) {
    for (YearRepository::Abandoned& one : repository.abandoned) {
      const bool is_shown_again = one.dated > TrueNow() + by && one.kept_until != UnixTime();
      // To a node, a second jump ahead looks like the correction of the time since the first.
      const bool is_between =
          by > kNoTime && std::ranges::any_of(episodes, [&](const Episode& episode) {
            return episode.ended <= one.dated && TrueNow() < episode.ended + episode.ahead;
          });
      one.looks_needed = is_shown_again || is_between ? kLooks : one.looks_needed;
    }
  }
  ahead = by;
  believed_ahead = is_believed ? by : kNoTime;
  if (by != kNoTime) {
    for (Moment& moment : moments) {
      moment.may_name_clock = true;
    }
  }
  NoteTime();
}

void YearLedger::NoteTime() {
  const UnixTime believed = TrueNow() + believed_ahead;
  const UnixTime latest = std::max(TrueNow(), believed);
  for (YearRepository& repository : repositories) {
    for (YearRepository::Abandoned& one : repository.abandoned) {
      one.kept_until = one.kept_until <= latest ? UnixTime() : one.kept_until;
    }
  }
  // A base that is written now looks as old as the clock is behind, and replaces the files before it.
  for (Moment& moment : moments) {
    moment.kept_until = std::min(moment.kept_until, believed + keep);
  }
  std::erase_if(moments, [latest](const Moment& moment) { return moment.kept_until <= latest; });
}

void YearLedger::NoteForcedPush(YearRepository& repository, UnixTime begun) const {
  const bool is_unnoticed = ahead != kNoTime && begun < episodes.back().begun + kNoticedWithin;
  const bool is_misdated = std::ranges::any_of(episodes, [&](const Episode& episode) {
    // To a node, a correction that a long stop follows looks like a clock that was behind.
    const auto has_shown = [&episode](UnixTime time) {
      return time >= episode.begun + std::min(episode.ahead, kNoTime) &&
             time <= episode.ended + std::max(episode.ahead, kNoTime);
    };
    const auto has_its_file = [&](const YearRepository::Push& push) {
      return push.lfs_file &&
             has_shown(std::max(push.time, repository.created));  // A fork dates it anew.
    };
    // Within the year, an earlier change of the repository will seem to contradict the time of this one.
    return (begun < episode.ended + episode.ahead && episode.ahead < std::chrono::years(1)) ||
           std::ranges::any_of(repository.branch, has_its_file);
  });
  repository.abandoned.push_back(
      {.pushes = std::exchange(repository.branch, {}),
       .kept_until =
           begun + std::min(is_unnoticed ? ahead : believed_ahead, kNoTime) + kPrunedAfter,
       .dated = TrueNow(),
       .looks_needed = ahead == kNoTime && !is_misdated ? 0 : kLooks});
}

bool YearLedger::NeedsLook() const {
  return std::ranges::any_of(repositories, [](const YearRepository& repository) {
    return std::ranges::any_of(repository.abandoned, IsLookDue);
  });
}

void YearLedger::NoteLook() {
  for (YearRepository& repository : repositories) {
    for (YearRepository::Abandoned& one : repository.abandoned) {
      if (IsLookDue(one)) {
        --one.looks_needed;
        one.dated = TrueNow();
      }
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
  // The archive has listed some of them as deleted, and lists them again now.
  std::erase_if(deleted, [this](const Deleted& one) {
    return std::ranges::count(repositories, one.partition, &YearRepository::partition) > 0;
  });
}

}  // namespace quorate::sim
