// Deliberate mistakes that cluster stories must notice.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "sim/cluster/simulate.h"

namespace quorate::sim {

struct StoryBug {
  std::string_view name;
  std::string_view what;
  std::uint64_t seeds;  // From 1 on: one of them notices it.
  // Once, before the story. Also changes what all nodes of this process share.
  void (*plant)(StoryOptions& options);
};

std::span<const StoryBug> StoryBugs();
const StoryBug* FindStoryBug(std::string_view name);

}  // namespace quorate::sim
