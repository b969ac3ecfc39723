#include "objects/internal/common/git_child.h"

#include <cstddef>
#include <utility>

#include "git/command.h"
#include "git/memory_settings.h"

namespace quorate::objects::internal {

std::string CommandOf(const std::vector<std::string>& arguments) {
  std::size_t at = 0;
  while (at + 2 < arguments.size() && arguments[at] == "-c") {
    at += 2;
  }
  return at < arguments.size() ? arguments[at] : "";
}

env::ChildOptions GitChild(const GitPlace& place, std::vector<std::string> arguments) {
  const std::string command = CommandOf(arguments);
  std::vector<std::string> variables = git::ConfigVariables(
      command == "pack-objects" || command == "index-pack" ? git::PackingSettings()
                                                           : git::CacheSettings());
  variables.insert(variables.end(),
                   {"GIT_DIR=" + place.git_dir, "GIT_OBJECT_DIRECTORY=" + place.objects});
  env::ChildOptions options = git::MakeCommand(std::move(arguments), std::move(variables));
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
