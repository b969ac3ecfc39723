// Archiver writes every change that this node leads into an archive, some seconds after it was committed, and knows what
// the archive lacks of all replicas of this node.
//
//   a round, each second   reads only this node's store: finds what has changed, and sets the metrics
//   the control task       checks the target and its writers (tenure.h), records positions (positions.h), and writes the files below server/
//   workers                one repository each: compare it with the archive in every term, and write its next segment
//   the housekeeping task        one at a time, because it may take long: a joint segment or a base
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
#include <vector>

#include "archive/contents/archived_state.h"
#include "archive/contents/identity.h"
#include "archive/contents/positions.h"
#include "archive/format/archive_files.h"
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
#include "env/wall_clock.h"

namespace quorate::archive {

class Archiver {
 public:
  static constexpr int kWorkers = 4;
  // Also for the rounds, the control task, the housekeeping task, expiry, and one more worker for CatchUp().
  static constexpr int kThreads = kWorkers + 5;

  // All outlive it.
  struct Deps {
    cluster::Node& node;
    env::StrandPool& pool;  // May block. Of its own.
    env::Timers& timers;
    const env::Clock& clock;
    env::Random& random;
    env::Logger& logger;
    env::Metrics& metrics;
    RestoreTestRunner restore_test{};  // For expiry. Required with a retention time.
  };
  // `keep` is the retention time; 0: nothing is ever deleted.
  Archiver(ArchiveFiles files, std::chrono::seconds keep, const Deps& deps);
  ~Archiver() { Stop(); }

  Archiver(const Archiver&) = delete;
  Archiver& operator=(const Archiver&) = delete;

  // Also tells the node of itself.
  void Start();
  // The last round of a planned stop: archives what is left, and a manifest. Logs and returns whether that took less than `timeout`.
  bool Finish(std::chrono::nanoseconds timeout);
  // Waits for what is under way. The caller cancels `files` first, if the target may hang.
  void Stop();

  cluster::ArchiveDescription Describe() const;

 private:
  // What the archive lacks of one replica.
  struct Lag {
    Lsn archived{};
    std::optional<std::int64_t>
        oldest{};            // The time of the first change after that, in microseconds.
    bool is_certain = true;  // Otherwise the archive may have more, or another history.
  };
  // A repository that this node leads, or that needs work. Times are those of Now().
  struct Entry {
    std::string name;  // For messages. It may be a former one.
    Lag lag{};
    Lsn seen{};  // What was applied when a round measured the lag.
    bool led = false;
    bool due = false;
    bool running = false;
    bool unchecked = false;  // The status is unknown until a worker has finished it once.
    bool compares = false;   // With the archive, although its position may say that all is there.
    bool must_open = false;  // Its log may have changes that the stored state lacks.
    int urgent = 0;          // Calls of CatchUp() that wait.
    std::int64_t due_since = 0;
    std::int64_t not_before = 0;
    std::int64_t wakes_at = 0;         // Until then the former leader's node may archive it.
    std::int64_t recheck_at = 0;       // It becomes due again; 0: it does not.
    std::int64_t housekeeping_at = 0;  // Not before.
    // Its base waits so long for that of its origin; 0: it does not.
    std::int64_t origin_until = 0;
    std::int64_t recorded_until = 0;                  // RecordAwaited() need not look at it before.
    std::shared_ptr<ArchivedState> archived_state{};  // The worker that runs owns it.
    std::uint32_t timeline = 0;                       // Of `archived_state`; 0: there is none.
    std::uint32_t timeline_noticed = 0;
    bool fits_position = false;  // Neither has changed since they were compared.
    Term term{};                 // In which it was compared.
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

  // For pauses. It does not follow a clock that is set.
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
  std::stop_source cancelled_;
  ArchiveIdentity identity_;
  WriterEpoch writer_epoch_;
  ServerWriter server_;
  ListedPartitions listed_;  // The control task updates it when a deletion asks.
  ExpiryJob
      expiry_;  // Of the expiry task while `expires_` is set, and otherwise of the control task.
  KnownTips known_tips_{4 << 20};
  const std::unique_ptr<env::Strand> strand_;
  std::atomic<int> tasks_{0};
  std::atomic<bool> finishing_{false};
  std::atomic<bool> finished_{false};
  std::atomic<bool> usable_{false};
  std::atomic<bool> yielded_{false};
  std::atomic<bool> watched_last_{false};  // Since Finish() was called.
  std::atomic<bool> distrusts_{
      false};  // The archive has had another history, and some replicas have yet to be compared.
  std::atomic<bool> controls_{false};
  std::atomic<bool> keeps_up_{false};
  std::atomic<bool> expires_{false};
  std::atomic<bool> wants_listed_{false};
  std::atomic<std::int64_t> next_check_{0};
  std::atomic<std::int64_t> touched_at_{
      0};  // Since when the control task waits for the target; 0: it does not.

  // Used on strand_ alone.
  std::unique_ptr<env::Timer> timer_;
  std::uint64_t led_cursor_ = 0;
  std::uint64_t closed_cursor_ = 0;
  std::deque<PartitionId> to_measure_;  // After the start.
  std::deque<PartitionId> to_compare_;
  std::optional<std::int64_t> swept_at_;
  std::uint32_t swept_version_ = 0;
  bool is_first_sweep_ = true;
  std::shared_ptr<cluster::KeyWatch> position_watch_;
  std::shared_ptr<cluster::KeyWatch> renewal_watch_;
  Renewals renewals_;

  // Of the control task.
  bool has_tidied_ = false;

  mutable Mutex mutex_;  // Guards what follows.
  std::map<PartitionId, Entry> entries_ QUORATE_GUARDED_BY(mutex_);
  std::deque<PartitionId> ready_ QUORATE_GUARDED_BY(mutex_);
  Writers writers_ QUORATE_GUARDED_BY(mutex_);  // At the last round.
  int workers_ QUORATE_GUARDED_BY(mutex_) = 0;
  bool measured_all_ QUORATE_GUARDED_BY(mutex_) = false;
  std::chrono::nanoseconds known_at_ QUORATE_GUARDED_BY(mutex_);  // When the status was last known.
  std::map<PartitionId, ArchivedPosition> to_record_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::string, std::string> failures_
      QUORATE_GUARDED_BY(mutex_);  // Of what is not a repository.
};

}  // namespace quorate::archive
