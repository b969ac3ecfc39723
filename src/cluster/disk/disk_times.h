// DiskTimes records the single writes and syncs of a node by volume: how long the open ones have waited, and how long
// syncs have taken. DiskStallDetector judges the result.
//
// The volumes are DATA/db, DATA/partitions, each DATA/partitions/<id> on another file system, and the rest of DATA.
// Ages count calls of Tick() instead of reading the clock, so that a process that was paused does not blame its disks.
//
// Safe from any thread. Nothing blocks.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"
#include "env/metrics.h"

namespace quorate::cluster {

enum class DiskWork : std::uint8_t {
  kWrite,
  kSync,
  kStoreWrite,
  kStoreSync,
  kSyncOfAll,  // A whole file system is synced.
  kProbe,      // DiskProbes writes its file (disk_probes.h).
};

class DiskTimes {
  struct Volume;
  struct Open {
    DiskWork work;
    std::uint64_t bytes;
    std::chrono::milliseconds since;  // The start of the operation, in the time that Tick() counts.
    bool queued = false;  // True if the operation has waited for another write of the store.

    bool is_large() const;
    bool is_of_store() const;
  };

 public:
  static constexpr std::chrono::milliseconds kPeriod{100};

  // An Operation records one call to the disk, which lasts as long as this object. It ignores a
  // path outside of the data directory.
  class Operation {
   public:
    Operation(DiskTimes& times, std::string_view path, DiskWork work, std::uint64_t bytes = 0);
    ~Operation();

    Operation(const Operation&) = delete;
    Operation& operator=(const Operation&) = delete;

    // Marks the operation as failed, so that its time does not count as a measure of the disk.
    void Failed() { failed_ = true; }

   private:
    DiskTimes& times_;
    const std::chrono::nanoseconds begun_;
    Volume* volume_ = nullptr;
    std::list<Open>::iterator open_;
    bool failed_ = false;
  };

  // State describes one volume. The ages leave out operations with much data, whose time has no
  // bound.
  struct State {
    std::string name;                           // The path below DATA, or "." for DATA itself.
    std::chrono::milliseconds oldest{0};        // The age of the oldest open operation.
    std::chrono::milliseconds oldest_store{0};  // The age of the oldest open write of the store.
    std::chrono::milliseconds probe{0};         // The age of the open probe.
    std::chrono::milliseconds silent{0};        // The time since the last sync ended.
    bool is_busy = false;                       // True if any operation is open.
    // True if an operation is open for which even a working disk may need this long.
    bool moves_much_data = false;
    std::chrono::microseconds sync_time{0};  // The median of recent small syncs; 0 if unknown.
    // True if `sync_time` is based on many samples, which probes alone do not give.
    bool syncs_often = false;
  };

  // `clock` and `metrics` outlive the DiskTimes.
  DiskTimes(std::string data, const env::Clock& clock, env::Metrics& metrics);

  const std::string& data() const { return data_; }
  // Notes that `path` lies on another file system than the folder above it.
  void NoteMount(const std::string& path);
  // Advances the ages, and returns the state of each volume. Call it once in each period, or
  // with the time since the last call. An open operation ages by only one period, because it may
  // have just begun.
  std::vector<State> Tick(std::chrono::milliseconds elapsed = kPeriod);
  // Returns the folder that has waited longest for a probe, if one is due. The folder is not due
  // again before that probe has ended.
  std::optional<std::string> TakeFolderToProbe(bool at_rest = false);
  // Returns whether an operation other than a probe is open, or has ended within `span`.
  bool WasUsedWithin(std::chrono::nanoseconds span);

 private:
  struct Sample {
    std::chrono::milliseconds at;
    std::chrono::nanoseconds took;
  };
  struct Volume {
    std::string path;
    std::string name;
    env::Histogram& small_syncs;
    env::Histogram& large_syncs;
    env::Gauge& wait;
    bool mounted = false;
    bool probing = false;
    std::uint64_t written = 0;  // The bytes written since the volume's file system was synced.
    std::chrono::milliseconds measured_at{0};
    std::chrono::milliseconds answered_at{0};
    std::list<Open> open{};        // Each thread has at most one open operation.
    std::deque<Sample> samples{};  // Each tick adds at most one sample.
  };

  void Add(std::string path, const std::string& name) QUORATE_REQUIRES(mutex_);
  Volume* Find(std::string_view path) QUORATE_REQUIRES(mutex_);
  void NoteSync(Volume& volume, const Open& sync, std::chrono::nanoseconds took)
      QUORATE_REQUIRES(mutex_);
  std::uint64_t TakeWritten(const Volume& synced) QUORATE_REQUIRES(mutex_);
  State Describe(Volume& volume) QUORATE_REQUIRES(mutex_);
  std::chrono::microseconds MedianSync(Volume& volume) QUORATE_REQUIRES(mutex_);

  const std::string data_;
  const env::Clock& clock_;
  env::Metrics& metrics_;

  Mutex mutex_;
  std::deque<Volume> volumes_ QUORATE_GUARDED_BY(mutex_);  // A folder precedes those inside it.
  std::chrono::milliseconds now_ QUORATE_GUARDED_BY(mutex_){0};
  // The time of the last use, by clock_ rather than in ticks.
  std::optional<std::chrono::nanoseconds> used_at_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
