#include "env/posix/child_limits.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <vector>

namespace quorate::env {
namespace {

void AppendChildrenOf(pid_t process, std::vector<pid_t>& children) {
  std::error_code ended;
  for (std::filesystem::directory_iterator thread(fmt::format("/proc/{}/task", process), ended),
       end;
       !ended && thread != end; thread.increment(ended)) {
    std::ifstream list(thread->path() / "children");
    for (pid_t child = 0; list >> child;) {
      children.push_back(child);
    }
  }
}

std::uint64_t AnonymousPagesOf(pid_t process) {
  std::uint64_t size = 0;
  std::uint64_t resident = 0;
  std::uint64_t shared = 0;
  std::ifstream(fmt::format("/proc/{}/statm", process)) >> size >> resident >> shared;
  return resident - std::min(shared, resident);
}

}  // namespace

void LimitChild(pid_t child, const ChildOptions& options) {
  constexpr int kBackgroundNice = 10;
  const ChildLimits& limits = options.limits;
  if (const int nice = options.background ? kBackgroundNice : limits.nice; nice > 0) {
    ::setpriority(PRIO_PGRP, static_cast<id_t>(child), ::getpriority(PRIO_PROCESS, 0) + nice);
  }
  if (limits.memory_bytes > 0) {
    const rlimit memory{limits.memory_bytes, limits.memory_bytes};
    ::prlimit(child, RLIMIT_DATA, &memory, nullptr);
  }
  if (limits.processor_seconds > 0) {  // At the hard limit the kernel kills without a core file.
    const rlimit time{limits.processor_seconds, limits.processor_seconds};
    ::prlimit(child, RLIMIT_CPU, &time, nullptr);
  }
  // If the machine runs out of memory, the kernel kills a child before the node.
  std::ofstream(fmt::format("/proc/{}/oom_score_adj", child)) << 1000;
}

bool LimitOwnMemory(std::uint64_t more_bytes) {
  rlim_t pages = 0;
  std::ifstream("/proc/self/statm") >> pages;
  const rlim_t bytes = pages * static_cast<rlim_t>(::getpagesize()) + more_bytes;
  const ::rlimit limit = {.rlim_cur = bytes, .rlim_max = bytes};
  // EPERM: a lower limit holds already.
  return pages > 0 && (::setrlimit(RLIMIT_AS, &limit) == 0 || errno == EPERM);
}

std::uint64_t MeasureDescendants() {
  std::vector<pid_t> processes;
  AppendChildrenOf(::getpid(), processes);
  std::uint64_t pages = 0;
  while (!processes.empty()) {
    const pid_t process = processes.back();
    processes.pop_back();
    pages += AnonymousPagesOf(process);
    AppendChildrenOf(process, processes);
  }
  return pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace quorate::env
