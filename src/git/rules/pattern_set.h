// The patterns of one rule: POSIX extended regular expressions that count characters of UTF-8
// (docs/using/rules.md).
//
// RE2 matches them in this process, in linear time. A PatternProcess takes those that RE2 cannot
// express, such as back-references and very large counts.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/child.h"
#include "git/rules/pattern_process.h"

namespace quorate::git {

inline constexpr std::size_t kMatchedTextBytesMax = 64 << 10;

// Whether `text` has the syntax of a pattern. Pure and quick.
bool IsPattern(std::string_view text);

// Lives for one push, because its time is limited. Compiles nothing before its first use. Used by
// one thread; may block on the child process.
class PatternSet {
 public:
  // `patterns` and `children` outlive it.
  explicit PatternSet(const std::vector<std::string>& patterns,
                      env::ChildLauncher& children = PatternLauncher(),
                      std::chrono::milliseconds time = kPatternTime);
  ~PatternSet();

  // The messages of errors are for the user. kResourceExhausted: a limit was reached.
  // kInvalidArgument: a pattern is malformed. After an error all calls return that error.
  Status Compile();
  // Whether one of the patterns matches a part of `text`, which ends at its first NUL.
  Result<bool> Finds(std::string_view text);

  bool empty() const { return patterns_.empty(); }
  // For people: "'a' or 'b'".
  std::string Describe() const;

 private:
  class Matchers;

  const std::vector<std::string>& patterns_;
  env::ChildLauncher& children_;
  const std::chrono::milliseconds time_;
  std::unique_ptr<Matchers> matchers_;
  std::optional<Error> failed_;
};

}  // namespace quorate::git
