#include "cluster/liveness/clock_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <sstream>

#include "cluster/liveness/node_health.h"

namespace quorate::cluster {
namespace {

using std::chrono::microseconds;
using Memory = env::WallClock::Memory;

constexpr std::chrono::minutes kSaveClockEvery(10);
static_assert(kSaveClockEvery < env::WallClock::kJumpMax);

std::array<microseconds*, 5> ListFields(Memory& memory) {
  return {&memory.last, &memory.set_back.first, &memory.set_back.last, &memory.behind.first,
          &memory.behind.last};
}

// A file that is cut within its last number still has five.
std::optional<Memory> DecodeClockMemory(const std::string& text) {
  if (!text.ends_with('\n')) {
    return std::nullopt;
  }
  std::istringstream words(text);
  Memory memory;
  for (microseconds* const field : ListFields(memory)) {
    std::int64_t micros = 0;
    if (!(words >> micros) || micros < 0) {
      return std::nullopt;
    }
    *field = microseconds(micros);
  }
  return memory;
}

}  // namespace

std::optional<microseconds> JudgeClock(const std::vector<microseconds>& ahead_of_others) {
  if (ahead_of_others.empty()) {
    return std::nullopt;
  }
  const auto is_far = [](microseconds ahead) {
    return std::chrono::abs(ahead) > env::WallClock::kJumpMax;
  };
  const microseconds ahead = AheadOfMost(ahead_of_others);
  const bool is_split =
      2 * std::ranges::count_if(ahead_of_others, is_far) > std::ssize(ahead_of_others);
  return is_split && !is_far(ahead) ? *std::ranges::find_if(ahead_of_others, is_far) : ahead;
}

void WarnOfClock(const env::WallClock& clock, std::vector<std::string>& warnings) {
  if (const std::optional<std::string> doubt = clock.Warning()) {
    warnings.push_back("removes no objects or backups by age, because " + *doubt);
  }
}

// Without a readable file the node knows of no earlier reading.
void ClockWatch::Start(bool has_other_nodes) {
  const Result<std::string> text = env_.files.ReadFile(path_);
  const std::optional<Memory> stored = text ? DecodeClockMemory(*text) : std::nullopt;
  env_.wall.Start(stored, has_other_nodes);
  saved_ = stored.value_or(Memory());
  Report();
}

Status ClockWatch::Poll(const std::vector<microseconds>& ahead_of_others) {
  env_.wall.NoteDifference(JudgeClock(ahead_of_others));
  if (ahead_of_others.size() >= 2) {  // Otherwise the last majority counts on.
    env_.wall.NoteMajority(AheadOfMost(ahead_of_others));
  }
  Report();
  Memory memory = env_.wall.Remember();
  if (std::chrono::abs(memory.last - saved_.last) < kSaveClockEvery) {
    memory.last = saved_.last;
  }
  return memory == saved_ ? Ok() : Save();
}

// Synced, because a power cut is a likely cause of a wrong clock.
Status ClockWatch::Save() {
  Memory memory = env_.wall.Remember();
  std::string text;
  for (microseconds* const field : ListFields(memory)) {
    text += fmt::format("{}{}", text.empty() ? "" : " ", field->count());
  }
  QUORATE_TRY(env_.files.WriteFile(path_, text + "\n"));
  QUORATE_TRY(env_.files.Sync(path_));
  QUORATE_TRY(env_.files.Sync(path_.substr(0, path_.rfind('/'))));
  saved_ = memory;
  return Ok();
}

void ClockWatch::Report() {
  const std::optional<std::string> doubt = env_.wall.Warning();
  if (doubt && !reported_) {
    env_.logger.Warn("clock in doubt", {{"reason", *doubt}});
  } else if (!doubt && reported_) {
    env_.logger.Info("clock trusted again", {});
  }
  reported_ = doubt.has_value();
  env_.metrics
      .GetGauge("quorate_clock_doubted",
                "1 while this node doubts its clock, and removes nothing by age.", {})
      .Set(doubt ? 1 : 0);
}

}  // namespace quorate::cluster
