// YearLedger is what the team of a simulated year knows: what it has pushed, abandoned and deleted, and when.
// It is exact, because the team makes one request at a time. The checks compare the cluster with it.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "git/object/object_id.h"

namespace quorate::sim {

using UnixTime = std::chrono::microseconds;

// Whatever the clocks of the nodes show.
UnixTime TrueNow();

// The manual's periods. They are repeated here, so that a year notices a change of the defaults.
inline constexpr std::chrono::days kPrunedAfter(10);
inline constexpr std::chrono::weeks kScrubbedEvery(1);
inline constexpr std::chrono::days kTestedEvery(30);
// So long a node of a cluster may go on leading after its clock has jumped.
inline constexpr std::chrono::seconds kNoticedWithin(2);

struct YearRepository {
  struct Push {
    git::ObjectId commit;
    std::optional<Sha256Digest> lfs_file{};
    UnixTime time{};
    bool is_shared = false;  // A fork has linked its pack.
  };
  // The history that a forced push has left behind.
  struct Abandoned {
    std::vector<Push> pushes;
    UnixTime kept_until{};
    // Its period begins then at the latest. Nothing: pruning has not had the time to stamp it.
    std::optional<UnixTime> dated{};
  };

  std::string name;
  PartitionId partition{};
  UnixTime created{};
  bool is_busy =
      false;  // It gets a push after each leap. The others sleep, unless the team picks them.
  std::vector<Push> branch{};  // The tip is last.
  std::vector<Abandoned> abandoned{};

  const git::ObjectId& tip() const { return branch.back().commit; }
  bool HasHad(const git::ObjectId& commit) const;
  void NoteShared();  // All pushes so far.
};

struct YearLedger {
  // A time at which the archive had everything.
  struct Moment {
    UnixTime time{};
    UnixTime kept_until{};
    std::map<std::string, git::ObjectId> tips{};  // By the names of all repositories.
    bool may_name_clock =
        false;  // A clock was wrong then or later, so its restore may fail for that reason.
  };
  struct Deleted {
    std::string name;
    PartitionId partition{};
    UnixTime dated{};
  };

  // A clock was wrong by `ahead` between two true times.
  struct Episode {
    UnixTime begun{};
    UnixTime ended{};
    std::chrono::seconds ahead{};
    // What the running time has lacked since the true time reached the last time of that clock.
    std::chrono::microseconds uncounted{};
  };

  // A clock is wrong by `by` from now on; 0: all are right again. That shortens no period.
  void NoteClock(std::chrono::seconds by);
  // Before each check of what must be kept: gives up what is old enough.
  void NoteTime();
  // All nodes were stopped for so long, which must not count towards any period.
  void NoteStop(std::chrono::seconds time);
  // The cluster's running time lacks so much, so all that is due comes later.
  void NoteUncounted(std::chrono::microseconds time);

  static void NoteForcedPush(YearRepository& repository, UnixTime begun);
  bool NeedsStamps() const;  // Abandoned::dated
  void NoteStamps();
  void NoteDeletion(const YearRepository& repository);
  void NoteMoment();
  // The cluster continues with these repositories, from a snapshot or from another history.
  void GoBackTo(std::vector<YearRepository> former);

  // The latest time that a clock shows now.
  UnixTime LatestTime() const;

  std::chrono::seconds keep{};  // The archive's retention time.
  std::vector<YearRepository> repositories{};
  std::vector<Deleted> deleted{};
  std::vector<Moment> moments{};  // The oldest is first.
  std::vector<Episode> episodes{};
  std::chrono::seconds ahead{};
};

}  // namespace quorate::sim
