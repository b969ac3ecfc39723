#include "objects/internal/git_child.h"

#include <algorithm>
#include <utility>

#include "env/posix/resources.h"
#include "git/command.h"

namespace quorate::objects::internal {
namespace {

// Git's defaults suit a machine of this size. Below it, they shrink in proportion.
constexpr std::uint64_t kMemoryOfGitDefaults = 2ULL << 30;
constexpr std::uint64_t kDeltaWindowBytesMax = 256 << 20;

std::uint64_t ScaledToMemory(std::uint64_t bytes) {
  return bytes * std::min(env::UsableMemoryBytes(), kMemoryOfGitDefaults) / kMemoryOfGitDefaults;
}

void AddMemorySettings(std::vector<std::string>& environment) {
  if (env::UsableMemoryBytes() >= kMemoryOfGitDefaults) {
    return;
  }
  environment.insert(environment.end(),
                     {"GIT_CONFIG_COUNT=3", "GIT_CONFIG_KEY_0=core.deltaBaseCacheLimit",
                      "GIT_CONFIG_VALUE_0=" + std::to_string(ScaledToMemory(96 << 20)),
                      "GIT_CONFIG_KEY_1=pack.deltaCacheSize",
                      "GIT_CONFIG_VALUE_1=" + std::to_string(ScaledToMemory(256 << 20)),
                      "GIT_CONFIG_KEY_2=pack.windowMemory",
                      "GIT_CONFIG_VALUE_2=" + std::to_string(DeltaWindowBytes())});
}

}  // namespace

std::uint64_t DeltaWindowBytes() {
  return ScaledToMemory(kDeltaWindowBytesMax);
}

env::ChildOptions GitChild(const GitPlace& place, std::vector<std::string> arguments) {
  env::ChildOptions options = git::MakeCommand(
      std::move(arguments), {"GIT_DIR=" + place.git_dir, "GIT_OBJECT_DIRECTORY=" + place.objects});
  if (!place.alternates.empty()) {
    options.environment.push_back(git::AlternatesVariable(place.alternates));
  }
  if (place.allocation_max > 0) {
    options.environment.push_back("GIT_ALLOC_LIMIT=" + std::to_string(place.allocation_max));
  }
  AddMemorySettings(options.environment);
  options.limits.processor_seconds = place.processor_seconds_max;
  options.limits.file_bytes = place.file_bytes_max;
  options.directory = place.git_dir;
  return options;
}

}  // namespace quorate::objects::internal
