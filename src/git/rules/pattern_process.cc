#include "git/rules/pattern_process.h"

#include <fmt/format.h>
#include <regex.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <clocale>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <deque>
#include <iostream>
#include <string>

#include "env/posix/child.h"
#include "env/posix/child_limits.h"

namespace quorate::git {
namespace {

// A request is one of these letters, a text and a NUL.
constexpr char kSetLimitsRequest = 'L';  // The text is the time in milliseconds.
constexpr char kAddPatternRequest = 'P';
constexpr char kMatchRequest = 'T';

// An answer is one byte. A process whose time is over gets SIGPROF and does not answer.
enum class PatternAnswer : char {
  kYes = 'y',
  kNo = 'n',
  kMalformed = 'i',
  kOutOfMemory = 'm',
  kNoLocale = 'l',
  kNoLimits = 'x',
};

std::chrono::microseconds OwnProcessorTime() {
  ::timespec now{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::microseconds(now.tv_nsec / 1000);
}

// The child's end. Its memory goes back to the system when the process exits.
class PatternMatcher {
 public:
  PatternAnswer Answer(const std::string& request) {
    const char* const text = request.c_str() + 1;
    switch (request.front()) {
      case kSetLimitsRequest:
        return SetLimits(text);
      case kAddPatternRequest:
        return Add(text);
      default:
        return AllowMore(kPatternTimePerText) ? Match(text) : PatternAnswer::kNoLimits;
    }
  }

 private:
  PatternAnswer SetLimits(std::string_view milliseconds) {
    if (::uselocale(::newlocale(LC_ALL_MASK, "C.UTF-8", nullptr)) == nullptr || MB_CUR_MAX == 1) {
      return PatternAnswer::kNoLocale;
    }
    ::prctl(PR_SET_DUMPABLE, 0);  // regcomp() may overflow the stack. That needs no core dump.
    std::int64_t count = 0;
    std::from_chars(milliseconds.begin(), milliseconds.end(), count);
    deadline_ = OwnProcessorTime();
    // After a failed allocation, regcomp() of glibc 2.36 can free memory twice.
    const bool limited = env::ExitBeyondOwnMemory(kPatternMemoryBytesMax) &&
                         AllowMore(std::chrono::milliseconds(count));
    return limited ? PatternAnswer::kYes : PatternAnswer::kNoLimits;
  }

  bool AllowMore(std::chrono::microseconds time) {
    deadline_ += time;
    const std::int64_t left = std::max<std::int64_t>(1, (deadline_ - OwnProcessorTime()).count());
    const ::itimerval timer = {
        .it_interval = {}, .it_value = {.tv_sec = left / 1'000'000, .tv_usec = left % 1'000'000}};
    return ::setitimer(ITIMER_PROF, &timer, nullptr) == 0;
  }

  PatternAnswer Add(const char* pattern) {
    errno = 0;
    const int error = ::regcomp(&patterns_.emplace_back(), pattern, REG_EXTENDED | REG_NOSUB);
    if (error == REG_ESPACE || errno == ENOMEM) {
      return PatternAnswer::kOutOfMemory;
    }
    return error == 0 ? PatternAnswer::kYes : PatternAnswer::kMalformed;
  }

  PatternAnswer Match(const char* text) const {
    for (const ::regex_t& pattern : patterns_) {
      errno = 0;
      const bool found = ::regexec(&pattern, text, 0, nullptr, 0) == 0;
      // glibc returns REG_NOMATCH for every error, which would let a forbidden file pass.
      if (errno == ENOMEM) {
        return PatternAnswer::kOutOfMemory;
      }
      if (found) {
        return PatternAnswer::kYes;
      }
    }
    return PatternAnswer::kNo;
  }

  std::deque<::regex_t> patterns_;
  std::chrono::microseconds deadline_{};
};

Error PatternsNeedTooMuchMemory() {
  return {Code::kResourceExhausted,
          fmt::format("it needs more than {} MiB of memory", kPatternMemoryBytesMax >> 20)};
}

}  // namespace

int RunPatternProcess() {
  std::ios::sync_with_stdio(false);
  PatternMatcher matcher;
  for (std::string request; std::getline(std::cin, request, '\0') && !request.empty();) {
    std::cout << static_cast<char>(matcher.Answer(request)) << std::flush;
  }
  return 0;
}

env::ChildLauncher& PatternLauncher() {
  static env::PosixChildLauncher launcher;
  return launcher;
}

Error PatternsTookTooLong(std::chrono::milliseconds time) {
  return {Code::kResourceExhausted,
          fmt::format("it needs more than {} ms of processor time", time.count())};
}

Result<PatternProcess> PatternProcess::Start(env::ChildLauncher& children,
                                             std::chrono::milliseconds time) {
  env::ChildOptions options;
  // This name also works after an upgrade has replaced the program's file.
  options.argv = {"/proc/self/exe", std::string(kPatternProcessArgument)};
  options.pipe_stdin = true;
  options.pipe_stdout = true;
  PatternProcess process(QUORATE_TRY(children.Launch(options)), time);
  QUORATE_TRY(process.Ask(kSetLimitsRequest, std::to_string(time.count())));
  return process;
}

Status PatternProcess::Add(std::string_view pattern) {
  QUORATE_TRY(Ask(kAddPatternRequest, pattern));
  return Ok();
}

Result<bool> PatternProcess::Finds(std::string_view text) {
  return Ask(kMatchRequest, text);
}

Result<bool> PatternProcess::Ask(char kind, std::string_view text) {
  const bool sent = child_->Write(kind + std::string(text) + '\0').has_value();
  const std::string answer = sent ? QUORATE_TRY(child_->ReadStdout(1)) : "";
  if (answer.empty()) {
    const int status = QUORATE_TRY(child_->Wait());
    if (status == 128 + SIGPROF) {
      return PatternsTookTooLong(time_);
    }
    // SIGSEGV: the stack could not grow.
    return status == env::kOutOfMemoryStatus || status == 128 + SIGSEGV
               ? PatternsNeedTooMuchMemory()
               : Error(Code::kUnavailable, fmt::format("its process ended with status {}", status));
  }
  switch (static_cast<PatternAnswer>(answer.front())) {
    case PatternAnswer::kYes:
      return true;
    case PatternAnswer::kNo:
      return false;
    case PatternAnswer::kMalformed:
      return Error(Code::kInvalidArgument, "it is not an extended regular expression");
    case PatternAnswer::kOutOfMemory:
      return PatternsNeedTooMuchMemory();
    case PatternAnswer::kNoLocale:
      return Error(Code::kInternal, "the server lacks the locale C.UTF-8");
    case PatternAnswer::kNoLimits:
      break;
  }
  return Error(Code::kInternal, "its process cannot limit its time and memory");
}

}  // namespace quorate::git
