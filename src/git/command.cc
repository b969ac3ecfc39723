#include "git/command.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <iomanip>
#include <sstream>
#include <utility>

#include "env/posix/resources.h"

namespace quorate::git {
namespace {

// Git counts the processors of the host, and ignores the limits of a container. Each thread caches delta bases.
std::uint64_t ThreadsOfGit() {
  constexpr std::uint64_t kMemoryPerThread = 512 << 20;
  const auto processors = static_cast<std::uint64_t>(env::UsableProcessors());
  // The rule of `git index-pack`: more threads gain nothing.
  const std::uint64_t useful =
      std::min(processors, std::clamp<std::uint64_t>(processors / 2, 3, 20));
  return std::clamp<std::uint64_t>(env::UsableMemoryBytes() / kMemoryPerThread, 1, useful);
}

// `-c` takes precedence over these settings. GIT_CONFIG_KEY_<n> does not, so a choice in `variables` is left out.
std::string SettingsVariable(const std::vector<std::string>& variables) {
  // From 2.43 on, Git would refuse to repack or send deep trees that a push has brought.
  std::string settings = "GIT_CONFIG_PARAMETERS='core.maxTreeDepth=1000000'";
  for (const std::string key : {"pack.threads", "grep.threads"}) {
    const auto chooses = [&key](const std::string& variable) {
      return variable.starts_with("GIT_CONFIG_KEY_") && variable.ends_with("=" + key);
    };
    if (std::ranges::none_of(variables, chooses)) {
      settings += " '" + key + "=" + std::to_string(ThreadsOfGit()) + "'";
    }
  }
  return settings;
}

}  // namespace

env::ChildOptions MakeCommand(std::vector<std::string> arguments,
                              std::vector<std::string> variables) {
  env::ChildOptions options;
  options.argv = std::move(arguments);
  options.argv.insert(options.argv.begin(), "git");
  options.environment = std::move(variables);
  options.environment.insert(
      options.environment.end(),
      {"PATH=" + SearchPath(), "HOME=/nonexistent",
       "LC_CTYPE=C.UTF-8",  // Patterns match letters, not bytes.
       "TZ=UTC",            // A zip has local times, and must be the same on all nodes.
       "GIT_ATTR_NOSYSTEM=1", "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_NOSYSTEM=1",
       SettingsVariable(options.environment), "GIT_NO_LAZY_FETCH=1",
       "GIT_NO_REPLACE_OBJECTS=1",  // A replacement could lead to a hidden object.

       // The server reads and writes HEAD and packed-refs, and names any other hash itself. Git 3.0 has other defaults.
       "GIT_DEFAULT_REF_FORMAT=files", "GIT_DEFAULT_HASH=sha1", "GIT_OPTIONAL_LOCKS=0",
       "GIT_TERMINAL_PROMPT=0"});
  options.pipe_stdin = true;
  options.pipe_stdout = true;
  options.pipe_stderr = true;
  return options;
}

std::vector<std::string> ConfigVariables(
    const std::vector<std::pair<std::string, std::string>>& config) {
  std::vector<std::string> variables = {"GIT_CONFIG_COUNT=" + std::to_string(config.size())};
  for (std::size_t i = 0; i < config.size(); ++i) {
    variables.push_back("GIT_CONFIG_KEY_" + std::to_string(i) + "=" + config[i].first);
    variables.push_back("GIT_CONFIG_VALUE_" + std::to_string(i) + "=" + config[i].second);
  }
  return variables;
}

std::string SearchPath() {
  const char* const path = std::getenv("PATH");  // NOLINT(concurrency-mt-unsafe)
  return path != nullptr ? path : "/usr/local/bin:/usr/bin:/bin";
}

// Git splits the list at colons, except within quotes. Scripts read it too, and expect no quotes.
std::string AlternatesVariable(const std::vector<std::string>& directories) {
  std::ostringstream list;
  const char* separator = "";
  for (const std::string& path : directories) {
    list << std::exchange(separator, ":");
    if (!path.contains(':')) {
      list << path;
    } else {
      list << std::quoted(path);
    }
  }
  return "GIT_ALTERNATE_OBJECT_DIRECTORIES=" + list.str();
}

}  // namespace quorate::git
