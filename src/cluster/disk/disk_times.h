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
  kSyncOfAll,  // Of a whole file system.
  kProbe,      // disk_probes.h
};

class DiskTimes {
  struct Volume;
  struct Open {
    DiskWork work;
    std::uint64_t bytes;
    std::chrono::milliseconds since;  // In the time that Tick() counts.
    bool queued = false;              // It has waited for another write of the store.

    bool is_large() const;
    bool is_of_store() const;
  };

 public:
  static constexpr std::chrono::milliseconds kPeriod{100};

  // One call to the disk, which lasts as long as this object. It ignores a path outside of the data directory.
  class Operation {
   public:
    Operation(DiskTimes& times, std::string_view path, DiskWork work, std::uint64_t bytes = 0);
    ~Operation();

    Operation(const Operation&) = delete;
    Operation& operator=(const Operation&) = delete;

    // Its time says nothing about the disk.
    void Failed() { failed_ = true; }

   private:
    DiskTimes& times_;
    const std::chrono::nanoseconds begun_;
    Volume* volume_ = nullptr;
    std::list<Open>::iterator open_;
    bool failed_ = false;
  };

  // The ages leave out operations with much data, whose time has no bound.
  struct State {
    std::string name;                           // The path below DATA, or "." for DATA itself.
    std::chrono::milliseconds oldest{0};        // The age of the oldest open operation.
    std::chrono::milliseconds oldest_store{0};  // The same among the writes of the store.
    std::chrono::milliseconds probe{0};         // The age of the open probe.
    std::chrono::milliseconds silent{0};        // Since the last sync ended.
    bool moves_much_data =
        false;  // An operation is open for which a working disk may need so long.
    std::chrono::microseconds sync_time{0};  // The median of recent small syncs; 0 if unknown.
    bool syncs_often = false;  // That median has many samples, which probes alone do not give.
  };

  // `clock` and `metrics` outlive it.
  DiskTimes(std::string data, const env::Clock& clock, env::Metrics& metrics);

  const std::string& data() const { return data_; }
  // `path` lies on another file system than the folder above it.
  void NoteMount(const std::string& path);
  // Once in each period.
  std::vector<State> Tick();
  // The folder that has waited longest for a probe, if one is due. It is not due again before that probe has ended.
  std::optional<std::string> TakeFolderToProbe();
  // Whether an operation other than a probe is open, or has ended within `span`.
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
    std::uint64_t written = 0;  // Bytes since its file system was synced.
    std::chrono::milliseconds measured_at{0};
    std::chrono::milliseconds answered_at{0};
    std::list<Open> open{};        // At most one for each thread.
    std::deque<Sample> samples{};  // At most one for each tick.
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
  std::optional<std::chrono::nanoseconds> used_at_ QUORATE_GUARDED_BY(mutex_);  // By the clock.
};

}  // namespace quorate::cluster
