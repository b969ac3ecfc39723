#include "objects/internal/git_child.h"

#include <utility>

#include "git/command.h"

namespace quorate::objects::internal {

env::ChildOptions GitChild(const GitPlace& place, std::vector<std::string> arguments) {
  env::ChildOptions options = git::MakeCommand(
      std::move(arguments), {"GIT_DIR=" + place.git_dir, "GIT_OBJECT_DIRECTORY=" + place.objects});
  if (!place.alternates.empty()) {
    options.environment.push_back(git::AlternatesVariable(place.alternates));
  }
  if (place.allocation_max > 0) {
    options.environment.push_back("GIT_ALLOC_LIMIT=" + std::to_string(place.allocation_max));
  }
  options.limits.processor_seconds = place.processor_seconds_max;
  options.limits.file_bytes = place.file_bytes_max;
  options.directory = place.git_dir;
  return options;
}

}  // namespace quorate::objects::internal
