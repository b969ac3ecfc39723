// cluster_seeds: plays simulation runs, each in a process of its own.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>

#include "env/testing/scheduler/baton.h"
#include "env/testing/temporary_folder.h"
#include "git/object/libgit2.h"
#include "sim/cluster/bugs.h"
#include "sim/cluster/simulate.h"
#include "sim/cluster/simulation_run.h"
#include "sim/runtime/read_arguments.h"
#include "sim/runtime/seed_runner.h"

namespace quorate::sim {
namespace {

constexpr std::string_view kUsage =
    "usage: cluster_seeds --seeds A..B [--jobs J] [--events N] [--often EVENT] [--bug NAME]\n"
    "                   [--grey] [--read-replicas] [--year] [--capacity] [--lfs-bucket]\n"
    "                   [--log] [--twice] [--kernel-threads]\n"
    "       cluster_seeds --bugs [--jobs J]      shows that each planted bug is noticed\n"
    "       --events: so many befall the cluster. --log: prints the log of a good story, too\n"
    "       --year: a year passes with a server's periods, and every job must run by itself\n"
    "       --capacity: pushes fill the disks, and must return after one way out\n"
    "       --lfs-bucket: LFS files move to a folder that fails, and are recalled and purged\n"
    "       --twice: plays all again, and fails if anything goes differently\n"
    "       --kernel-threads: slower, but a debugger finds each thread\n"
    "       --often: every other event is this one:";
constexpr std::string_view kGreyUsage =
    "\n       --grey: short runs with one fault, during which requests must succeed. --often "
    "chooses it:";
constexpr unsigned kSecondsMax = 1200;  // A simulation run that takes as long hangs.

struct Arguments {
  std::uint64_t first = 1;
  std::uint64_t last = 1;
  unsigned jobs = 1;
  int events = ClusterRunOptions().events;
  std::string often;
  const ClusterBug* bug = nullptr;
  bool all_bugs = false;
  bool grey = false;
  bool read_replicas = false;
  bool year = false;
  bool capacity = false;
  bool lfs_bucket = false;
  bool log = false;
  bool twice = false;
  bool kernel_threads = false;
};

bool ParseOption(std::string_view name, std::string_view value, Arguments& arguments) {
  if (name == "--seeds") {
    const std::size_t dots = value.find("..");
    return ParseNumber(value.substr(0, dots), arguments.first) &&
           ParseNumber(dots == std::string_view::npos ? value : value.substr(dots + 2),
                       arguments.last) &&
           arguments.first <= arguments.last;
  }
  if (name == "--jobs") {
    return ParseNumber(value, arguments.jobs) && arguments.jobs > 0;
  }
  if (name == "--often") {
    arguments.often = value;
    return true;
  }
  if (name == "--bug") {
    arguments.bug = FindClusterBug(value);
    return arguments.bug != nullptr;
  }
  return name == "--events" && ParseNumber(value, arguments.events);
}

std::optional<Arguments> ParseArguments(int argc, char** argv) {
  Arguments arguments;
  const bool good = ReadArguments(argc, argv,
                                  {{"--log", &arguments.log},
                                   {"--grey", &arguments.grey},
                                   {"--read-replicas", &arguments.read_replicas},
                                   {"--year", &arguments.year},
                                   {"--capacity", &arguments.capacity},
                                   {"--lfs-bucket", &arguments.lfs_bucket},
                                   {"--bugs", &arguments.all_bugs},
                                   {"--twice", &arguments.twice},
                                   {"--kernel-threads", &arguments.kernel_threads}},
                                  [&arguments](std::string_view name, std::string_view value) {
                                    return ParseOption(name, value, arguments);
                                  });
  const auto events = SimulationRun::EventsOf(arguments.grey, arguments.read_replicas);
  const bool known = arguments.often.empty() ||
                     std::ranges::count(events, arguments.often, &SimulationRun::Event::name) > 0;
  const bool fits =
      (!arguments.year && !arguments.capacity) ||
      (arguments.year != arguments.capacity && !arguments.grey && arguments.often.empty());
  const bool has_events = !arguments.year && !arguments.capacity && !arguments.grey;
  return good && known && fits && (has_events || !arguments.lfs_bucket) ? std::optional(arguments)
                                                                        : std::nullopt;
}

std::string LogOf(const env::TemporaryFolder& folder, std::uint64_t seed) {
  return fmt::format("{}/{}.log", folder.path(), seed);
}

void PrintLog(const env::TemporaryFolder& folder, std::uint64_t seed) {
  std::cout << std::ifstream(LogOf(folder, seed)).rdbuf() << std::flush;
}

SeedsDone Play(const Arguments& arguments, const env::TemporaryFolder& folder) {
  return RunSeeds(arguments.first, arguments.last - arguments.first + 1, arguments.jobs,
                  [&](std::uint64_t seed) -> SeedReport {
                    ::alarm(kSecondsMax);
                    if (arguments.kernel_threads) {
                      env::Baton::UseKernelThreads();
                    }
                    ClusterRunOptions options{.seed = seed,
                                              .folder = fmt::format("{}/{}", folder.path(), seed),
                                              .log = LogOf(folder, seed),
                                              .events = arguments.events,
                                              .often = arguments.often,
                                              .grey = arguments.grey,
                                              .year = arguments.year,
                                              .capacity = arguments.capacity,
                                              .read_replicas = arguments.read_replicas,
                                              .lfs_bucket = arguments.lfs_bucket};
                    std::filesystem::create_directory(options.folder);
                    if (arguments.bug != nullptr) {
                      arguments.bug->inject(options);
                    }
                    const ClusterRunResult result = SimulateCluster(options);
                    std::filesystem::remove_all(options.folder);
                    if (!result.failure && !arguments.log) {
                      std::filesystem::remove(options.log);
                    }
                    return {.failure = result.failure,
                            .note = arguments.twice ? result.digest : result.acknowledged};
                  });
}

int Run(const Arguments& arguments) {
  const env::TemporaryFolder folder;
  const SeedsDone done = Play(arguments, folder);
  if (done.failed) {
    PrintLog(folder, done.failed->seed);
    fmt::print("seed {} FAILED ({})\n", done.failed->seed, done.failed->what);
    return 1;
  }
  for (std::uint64_t seed = arguments.first; arguments.log && seed <= arguments.last; ++seed) {
    PrintLog(folder, seed);
  }
  if (arguments.twice && done.note == 0) {
    fmt::print(stderr,
               "threads run as they like in this build, so no story goes the same way twice\n");
    return 1;
  }
  if (arguments.twice) {
    Arguments again = arguments;
    again.kernel_threads = true;
    const bool same = Play(again, env::TemporaryFolder()).note == done.note;
    fmt::print("{} stories went {} the second time\n", done.count,
               same ? "the same way" : "DIFFERENTLY");
    return same ? 0 : 1;
  }
  fmt::print("{} stories, {} writes acknowledged: all well\n", done.count, done.note);
  return 0;
}

int HuntAll(Arguments arguments) {
  int status = 0;
  for (const ClusterBug& bug : ClusterBugs()) {
    const env::TemporaryFolder folder;
    arguments.bug = &bug;
    arguments.first = 1;
    arguments.last = bug.seeds;
    const SeedsDone done = Play(arguments, folder);
    if (done.failed) {
      fmt::print("{}: seed {} notices it ({})\n", bug.name, done.failed->seed, done.failed->what);
    } else {
      fmt::print("{} ({}) is NOT NOTICED in {} seeds\n", bug.name, bug.what, bug.seeds);
      status = 1;
    }
    std::fflush(stdout);
  }
  return status;
}

}  // namespace
}  // namespace quorate::sim

int main(int argc, char** argv) {
  if (::access("/dev/shm", W_OK) == 0) {  // Files in memory are cheaper, unless TMPDIR is set.
    // NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread.
    ::setenv("TMPDIR", "/dev/shm", /*replace=*/0);
  }
  quorate::git::StartLibgit2();  // Once for all simulation runs.
  const auto arguments = quorate::sim::ParseArguments(argc, argv);
  if (!arguments) {
    fmt::print(stderr, "{}", quorate::sim::kUsage);
    for (const auto& event : quorate::sim::SimulationRun::Events()) {
      fmt::print(stderr, " {}", event.name);
    }
    fmt::print(stderr, "{}", quorate::sim::kGreyUsage);
    for (const auto& event : quorate::sim::SimulationRun::GreyEvents()) {
      fmt::print(stderr, " {}", event.name);
    }
    fmt::print(stderr, "\n       --read-replicas: the cluster has some, and these events:");
    for (const auto& event : quorate::sim::SimulationRun::ReadReplicaEvents()) {
      fmt::print(stderr, " {}", event.name);
    }
    fmt::print(stderr, "\n");
    return 2;
  }
  return arguments->all_bugs ? quorate::sim::HuntAll(*arguments) : quorate::sim::Run(*arguments);
}
