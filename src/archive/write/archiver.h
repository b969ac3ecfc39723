// Archiver writes every change that this node leads into an archive, some seconds after it was committed, and knows what
// the archive lacks of all replicas of this node.
//
//   a round, each second   reads only this node's store: finds what has changed, and sets the metrics
//   the control task       checks the target and its writers (writer_epoch.h), records positions (positions.h), and writes the files below server/
//   workers                one repository each: compare it with the archive in every term, and write its next segment
//   housekeeping           one at a time, because it may take long: a merged segment or a base
//   expiry                 on the leader of the meta partition (expiry_job.h)
//
// A target that hangs stops all but the rounds, so the lag still grows. A repository is opened only if something must be
// written. If its leader fails to do that before the group sleeps, another replica's node wakes it.
//
// archiver.cc has the rounds and the status, and archiver_work.cc what a worker does. Safe from any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "archive/contents/archived_state.h"
#include "archive/contents/identity.h"
#include "archive/contents/positions.h"
#include "archive/format/archive_files.h"
#include "archive/format/bucket_access.h"
#include "archive/restore/test_restore.h"
#include "archive/write/expiry_job.h"
#include "archive/write/listed_partitions.h"
#include "archive/write/renew.h"
#include "archive/write/server_writer.h"
#include "archive/write/writer_epoch.h"
#include "base/mutex.h"
#include "cluster/meta/key_watch.h"
#include "cluster/node.h"
#include "env/clock.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "env/random.h"
#include "env/strand.h"

namespace quorate::archive {

class Archiver {
 public:
  static constexpr int kWorkers = 4;
  // Besides the workers, there is a thread each for the rounds, the control task, the housekeeping
  // task, expiry, and an extra worker for CatchUp().
  static constexpr int kThreads = kWorkers + 5;

  // All references must outlive this object.
  struct Deps {
    cluster::Node& node;
    // A pool that only the archiver uses. Its threads may block.
    env::StrandPool& pool;
    env::Timers& timers;
    const env::Clock& clock;
    env::Random& random;
    env::Logger& logger;
    env::Metrics& metrics;
    // Expiry runs restore tests with this. It is required with a retention time.
    RestoreTestRunner restore_test{};
    // Stop() requests this stop. Files that may hang must be opened with its token, so that the
    // archiver never takes a cancelled call for a failure of the target.
    std::stop_source cancelled{};
    ReadFromBucket read_from_bucket{};
  };
  // `keep` is the retention time. If it is 0, nothing is ever deleted.
  Archiver(ArchiveFiles files, std::chrono::seconds keep, const Deps& deps);
  ~Archiver() { Stop(); }

  Archiver(const Archiver&) = delete;
  Archiver& operator=(const Archiver&) = delete;

  // Registers the archiver with the node (cluster::ArchiveLink), and starts the rounds.
  void Start();
  // Archives the remaining changes and a manifest at a planned stop. Returns whether that succeeded
  // within `timeout`, and logs a warning if not.
  bool Finish(std::chrono::nanoseconds timeout);
  // Cancels running work, and waits for it.
  void Stop();

  cluster::ArchiveDescription Describe() const;

 private:
  // The distance by which the archive lags behind one replica.
  struct Lag {
    Lsn archived{};
    // The time of the first change after `archived`, in microseconds.
    std::optional<std::int64_t> oldest{};
    // If false, the archive may have more changes, or another history.
    bool is_certain = true;
  };
  // The state of a repository that this node leads, or that needs work. Times are in seconds, from Now().
  struct Entry {
    // The name for messages. It may be a former name.
    std::string name;
    Lag lag{};
    // The applied LSN at which a round measured the lag.
    Lsn seen{};
    bool led = false;
    bool due = false;
    bool running = false;
    // True while the status is unknown, until a worker has finished this repository once.
    bool unchecked = false;
    // True if a worker must compare the replica with the archive, even if its position shows that
    // all is archived.
    bool compares = false;
    // True if the log may have changes that the stored state lacks.
    bool must_open = false;
    // The number of waiting calls of CatchUp().
    int urgent = 0;
    std::int64_t due_since = 0;
    std::int64_t not_before = 0;
    // This node does not wake the repository before this time, because the former leader's node may
    // archive it.
    std::int64_t wakes_at = 0;
    // The time at which the entry becomes due again, or 0 for never.
    std::int64_t recheck_at = 0;
    // The earliest time for the next merge or base.
    std::int64_t housekeeping_at = 0;
    // The fork's base waits until this time for the base of its origin. It is 0 if there is no
    // wait.
    std::int64_t origin_until = 0;
    // RecordAwaited() need not examine the repository before this time.
    std::int64_t recorded_until = 0;
    // The running worker owns this state.
    std::shared_ptr<ArchivedState> archived_state{};
    // The timeline of `archived_state`, or 0 if that is null.
    std::uint32_t timeline = 0;
    std::uint32_t timeline_noticed = 0;
    // True if neither `timeline` nor the recorded position has changed since the two were compared.
    bool fits_position = false;
    // The term in which the replica was compared with the archive.
    Term term{};
    std::string failure{};
  };
  enum class Next : std::uint8_t { kNothing, kAtOnce, kLater };

  // archiver.cc
  void Post(std::function<void()> work);
  void RunRounds();
  Status Round();
  void MeasureLed();
  Status NoticeTimelines();
  Status NoticeRenewals();
  Status NoticeWriters();
  bool HasNoticed(const Writers& writers) const;
  void MeasureClosed();
  void MeasureOne(PartitionId partition, const std::function<void(Entry&)>& mark);
  Status ContinueSweep();
  void Dispatch() QUORATE_REQUIRES(mutex_);
  void Control();
  Status RecordPositions();
  Status RecordOverdue();
  void BeginExpiry();
  bool HasFinished() const;
  bool LacksChangeOfElecting() const;
  std::string FindUnknownState() const QUORATE_REQUIRES(mutex_);
  void Note(const std::string& what, std::string& failure, const Status& done)
      QUORATE_REQUIRES(mutex_);
  void Note(std::string_view what, const Status& done);

  // archiver_work.cc
  Result<Lag> Measure(const cluster::StoredRepository& stored, std::optional<Lsn> listed) const;
  void RunWorker();
  void FinishWork(PartitionId partition, const Entry& work, const Result<Next>& next)
      QUORATE_REQUIRES(mutex_);
  Result<Next> Work(PartitionId partition, Entry& work);
  Result<bool> NeedsOpening(const cluster::StoredRepository& stored, Entry& work);
  Status Poll(const cluster::StoredRepository& stored, Entry& work,
              std::chrono::seconds trusted_for);
  Result<Next> Write(const std::shared_ptr<cluster::Repository>& repository,
                     cluster::StoredRepository stored, Entry& work);
  Status NoteArchived(const cluster::StoredRepository& stored, Entry& work);
  Result<bool> NeedsBase(const cluster::StoredRepository& stored,
                         const ArchivedState& archived_state);
  bool WaitsForBaseOfOrigin(const cluster::StoredRepository& stored, Entry& work);
  Status BeginHousekeeping(const std::shared_ptr<cluster::Repository>& repository,
                           const cluster::StoredRepository& stored, std::int64_t now_unix_micros,
                           Entry& work);
  Status CatchUp(const std::string& name);
  Status AwaitListed(PartitionId partition, std::chrono::nanoseconds deadline);
  Result<bool> AwaitArchived(const cluster::StoredRepository& stored,
                             std::chrono::nanoseconds deadline);

  // Returns seconds for scheduling. The value does not follow a step of the wall clock.
  std::int64_t Now() const {
    return begun_unix_micros_ / 1'000'000 +
           (deps_.clock.Monotonic() - begun_) / std::chrono::seconds(1);
  }
  std::int64_t WallMicros() const { return deps_.node.wall_clock().Now().count(); }
  std::int64_t WallSeconds() const { return deps_.node.wall_clock().NowSeconds(); }
  bool AwaitsVersion() const;
  Result<Writers> ReadWriters() const;

  ArchiveFiles files_;
  const std::chrono::seconds keep_;
  const Deps deps_;
  const std::chrono::nanoseconds begun_;
  const std::int64_t begun_unix_micros_;
  env::Gauge& failing_;
  env::Gauge& behind_;
  env::Counter& segments_;
  std::stop_source cancelled_ = deps_.cancelled;
  std::atomic<bool> stopped_ = false;
  ArchiveIdentity identity_;
  WriterEpoch writer_epoch_;
  ServerWriter server_;
  ListedPartitions listed_;  // The control task updates it when a deletion asks.
  // The expiry task owns this while `expires_` is set, and the control task otherwise.
  ExpiryJob expiry_;
  KnownTips known_tips_{4 << 20};
  const std::unique_ptr<env::Strand> strand_;
  std::atomic<int> tasks_{0};
  std::atomic<bool> finishing_{false};
  std::atomic<bool> finished_{false};
  std::atomic<bool> usable_{false};
  std::atomic<bool> yielded_{false};
  // True once the control task has run since Finish() was called.
  std::atomic<bool> watched_last_{false};
  // True if the archive has had another history, and some replicas have yet to be compared.
  std::atomic<bool> distrusts_{false};
  std::atomic<bool> controls_{false};
  std::atomic<bool> keeps_up_{false};
  std::atomic<bool> expires_{false};
  std::atomic<bool> wants_listed_{false};
  std::atomic<std::int64_t> next_check_{0};
  // The time (from Now()) since which the control task has been waiting for the target, or 0.
  std::atomic<std::int64_t> touched_at_{0};

  // The following members are used only on `strand_`.
  std::unique_ptr<env::Timer> timer_;
  std::uint64_t led_cursor_ = 0;
  std::uint64_t closed_cursor_ = 0;
  // The replicas that have yet to be measured since the archiver started.
  std::deque<PartitionId> to_measure_;
  std::deque<PartitionId> to_compare_;
  std::optional<std::int64_t> swept_at_;
  std::uint32_t swept_version_ = 0;
  bool is_first_sweep_ = true;
  std::shared_ptr<cluster::KeyWatch> position_watch_;
  std::shared_ptr<cluster::KeyWatch> renewal_watch_;
  Renewals renewals_;

  // The control task owns this member.
  bool has_tidied_ = false;

  mutable Mutex mutex_;  // Guards what follows.
  std::map<PartitionId, Entry> entries_ QUORATE_GUARDED_BY(mutex_);
  std::deque<PartitionId> ready_ QUORATE_GUARDED_BY(mutex_);
  // The writers as of the last round.
  Writers writers_ QUORATE_GUARDED_BY(mutex_);
  int workers_ QUORATE_GUARDED_BY(mutex_) = 0;
  bool measured_all_ QUORATE_GUARDED_BY(mutex_) = false;
  // The last time at which the status was known.
  std::chrono::nanoseconds known_at_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, ArchivedPosition> to_record_ QUORATE_GUARDED_BY(mutex_);
  // The failures that concern no single repository, by their subject.
  std::map<std::string, std::string> failures_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::archive
