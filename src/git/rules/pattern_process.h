// A child process that matches patterns with regcomp() of glibc, which may need any amount of time
// and memory. The process limits both, and ends when it reaches a limit.
//
// The child is this program, started again with kPatternProcessArgument. Its main() must then call
// RunPatternProcess().
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "env/child.h"

namespace quorate::git {

inline constexpr std::string_view kPatternProcessArgument = "--match-patterns";
inline constexpr std::size_t kPatternMemoryBytesMax = 256 << 20;
// Processor time for the patterns of one rule in one push. Each text adds a little.
inline constexpr std::chrono::milliseconds kPatternTime{5000};
inline constexpr std::chrono::milliseconds kPatternTimePerText{1};

// Answers requests on the standard input until it ends. Returns the exit status.
int RunPatternProcess();

// The parent's end. Used by one thread; blocks. The destructor ends the child.
class PatternProcess {
 public:
  static Result<PatternProcess> Start(env::ChildLauncher& children, std::chrono::milliseconds time);

  // Neither a pattern nor a text has a NUL. After an error the process is of no further use.
  // kResourceExhausted: a limit was reached. kInvalidArgument: regcomp() refuses the pattern.
  Status Add(std::string_view pattern);
  // Whether one of the patterns matches a part of `text`.
  Result<bool> Finds(std::string_view text);

 private:
  PatternProcess(std::unique_ptr<env::Child> child, std::chrono::milliseconds time)
      : child_(std::move(child)), time_(time) {}
  Result<bool> Ask(char kind, std::string_view text);

  std::unique_ptr<env::Child> child_;
  std::chrono::milliseconds time_;
};

// Starts real processes. Safe from any thread.
env::ChildLauncher& PatternLauncher();

// The error for patterns that have used up `time`.
Error PatternsTookTooLong(std::chrono::milliseconds time);

}  // namespace quorate::git
