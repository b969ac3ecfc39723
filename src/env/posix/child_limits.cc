#include "env/posix/child_limits.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <limits>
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

std::atomic<int> own_statm = -1;
std::atomic<std::uint64_t> resident_pages_max = 0;

// Safe in a signal handler. 0: not known.
std::uint64_t ReadOwnResidentPages() {
  std::array<char, 64> text{};
  std::uint64_t pages = 0;
  if (::pread(own_statm, text.data(), text.size(), 0) > 0) {
    std::from_chars(std::find(text.begin(), text.end() - 1, ' ') + 1, text.end(), pages);
  }
  return pages;
}

void ExitIfTooLarge(int /*signal*/) {
  const int interrupted_errno = errno;
  if (ReadOwnResidentPages() > resident_pages_max) {
    ::_exit(kOutOfMemoryStatus);
  }
  errno = interrupted_errno;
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
  // Linux compares the limit as a signed number.
  if (limits.file_bytes > 0 && limits.file_bytes <= std::numeric_limits<std::int64_t>::max()) {
    const rlimit none{0, 0};  // The signal would leave a core file on a disk without space.
    const rlimit size{limits.file_bytes, limits.file_bytes};
    ::prlimit(child, RLIMIT_CORE, &none, nullptr);
    ::prlimit(child, RLIMIT_FSIZE, &size, nullptr);
  }
  // If the machine runs out of memory, the kernel kills a child before the node.
  std::ofstream(fmt::format("/proc/{}/oom_score_adj", child)) << 1000;
}

bool ExitBeyondOwnMemory(std::uint64_t more_bytes) {
  own_statm = ::open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  const std::uint64_t pages = ReadOwnResidentPages();
  resident_pages_max = pages + more_bytes / static_cast<std::uint64_t>(::getpagesize());
  struct ::sigaction action {};
  action.sa_handler = ExitIfTooLarge;
  action.sa_flags = SA_RESTART;
  // In processor time, so the check keeps pace on a busy machine, and costs an idle process nothing.
  constexpr ::timespec kPeriod = {.tv_sec = 0, .tv_nsec = 2'000'000};
  const ::itimerspec every = {.it_interval = kPeriod, .it_value = kPeriod};
  ::timer_t timer{};
  return pages > 0 && ::sigaction(SIGALRM, &action, nullptr) == 0 &&
         ::timer_create(CLOCK_PROCESS_CPUTIME_ID, nullptr, &timer) == 0 &&
         ::timer_settime(timer, 0, &every, nullptr) == 0;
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
