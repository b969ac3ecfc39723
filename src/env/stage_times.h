// StageTimes records where the time of one request goes, for its log line and its answer.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "env/clock.h"

namespace quorate::env {

enum class Stage : std::uint8_t {
  kAdmission,    // Waits for a place or for memory.
  kWaking,       // Finds the repository, and opens or creates it.
  kChecks,       // Checks the pack, and applies the rules.
  kScripts,      // Runs `pre-receive` and `update`.
  kReplication,  // Waits for read barriers and commits.
};
inline constexpr auto kStageNames =
    std::to_array<std::string_view>({"admission", "waking", "checks", "scripts", "replication"});

// Safe from any thread.
class StageTimes {
 public:
  // Starts from zero. Timers record nothing before the first call. `clock` outlives this object.
  void Begin(const Clock& clock);
  void Add(Stage stage, std::chrono::nanoseconds time);

  // Returns the time since Begin().
  std::chrono::nanoseconds elapsed() const;
  std::chrono::nanoseconds of(Stage stage) const;

  // While it exists, the timers of this thread that name no StageTimes record in `times`.
  // REQUIRES: the work stays on its thread.
  class OnThisThread {
   public:
    explicit OnThisThread(StageTimes& times);
    ~OnThisThread();
    OnThisThread(const OnThisThread&) = delete;
    OnThisThread& operator=(const OnThisThread&) = delete;
  };

 private:
  std::atomic<const Clock*> clock_ = nullptr;
  std::atomic<std::int64_t> began_ = 0;
  std::array<std::atomic<std::int64_t>, kStageNames.size()> spent_{};
};

// Adds its lifetime to a stage.
class StageTimer {
 public:
  StageTimer(StageTimes& times, Stage stage)
      : times_(&times), stage_(stage), began_(times.elapsed()) {}
  // Uses StageTimes::OnThisThread, if there is one. Inner timers of this kind record nothing.
  explicit StageTimer(Stage stage);
  ~StageTimer();
  StageTimer(const StageTimer&) = delete;
  StageTimer& operator=(const StageTimer&) = delete;

 private:
  StageTimes* const times_;
  const Stage stage_;
  const std::chrono::nanoseconds began_;
  const bool is_of_thread_ = false;
};

}  // namespace quorate::env
