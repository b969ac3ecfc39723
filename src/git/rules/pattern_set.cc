#include "git/rules/pattern_set.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <ctime>
#include <utility>

#include "base/utf8.h"
#include "git/internal/pattern_dialects.h"
#include "git/internal/pattern_syntax.h"

namespace quorate::git {
namespace {

// Of all patterns that RE2 gets. It bounds the time of one match, which cannot be interrupted.
constexpr std::size_t kRe2SizeMax = 10'000;
// A match with fewer steps stays within kPatternTimePerText, and needs no clock.
constexpr std::size_t kUntimedStepsMax = 50'000;
constexpr std::size_t kDescriptionBytesMax = 4096;

std::chrono::nanoseconds ProcessorTimeOfThread() {
  ::timespec now{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

RE2::Options OptionsForPatterns() {
  RE2::Options options;  // Its limit of memory is 8 MiB.
  options.set_posix_syntax(true);
  options.set_one_line(true);
  options.set_dot_nl(true);
  options.set_word_boundary(true);
  options.set_never_capture(true);
  options.set_log_errors(false);
  return options;
}

Result<internal::PatternTokens> TokensOfPattern(const std::string& pattern) {
  std::optional<internal::PatternTokens> tokens = internal::ParsePattern(pattern);
  if (!tokens) {
    return Error(Code::kInvalidArgument, "it is not an extended regular expression");
  }
  return *std::move(tokens);
}

}  // namespace

class PatternSet::Matchers {
 public:
  Matchers(env::ChildLauncher& children, std::chrono::milliseconds time)
      : children_(children), time_(time), time_left_(time) {}

  Status Compile(const std::vector<std::string>& patterns) {
    std::string alternatives;
    std::vector<const std::string*> taken;
    for (const std::string& pattern : patterns) {
      const std::optional<internal::PatternTokens> tokens = internal::ParsePattern(pattern);
      const std::optional<internal::Re2Pattern> spelled =
          tokens ? internal::PatternForRe2(*tokens, kRe2SizeMax - re2_size_) : std::nullopt;
      if (!spelled) {
        QUORATE_TRY(GiveToProcess(pattern));
        continue;
      }
      alternatives += (taken.empty() ? "" : "|") + spelled->text;
      re2_size_ += spelled->size;
      taken.push_back(&pattern);
    }
    if (taken.empty() || re2_.emplace(alternatives, OptionsForPatterns()).ok()) {
      return Ok();
    }
    re2_.reset();  // They need too much memory.
    for (const std::string* pattern : taken) {
      QUORATE_TRY(GiveToProcess(*pattern));
    }
    return Ok();
  }

  Result<bool> Finds(std::string_view text) {
    if (text.size() > kMatchedTextBytesMax) {
      return Error(Code::kResourceExhausted,
                   fmt::format("the text has more than {} bytes", kMatchedTextBytesMax));
    }
    if (re2_ && QUORATE_TRY(FindsWithRe2(*re2_, internal::TextForRe2(text)))) {
      return true;
    }
    return process_ ? process_->Finds(internal::TextForRegcomp(text)) : false;
  }

 private:
  Status GiveToProcess(const std::string& pattern) {
    Status added = AddToProcess(pattern);
    return added ? Ok() : std::move(added).error().Wrap("pattern '" + VisibleText(pattern) + "'");
  }

  Status AddToProcess(const std::string& pattern) {
    const std::optional<std::string> spelled =
        internal::PatternForRegcomp(QUORATE_TRY(TokensOfPattern(pattern)));
    if (!spelled) {
      return Error(
          Code::kResourceExhausted,
          fmt::format("its brackets have more than {} characters", internal::kListedCharactersMax));
    }
    if (!process_) {
      process_ = QUORATE_TRY(PatternProcess::Start(children_, time_));
    }
    return process_->Add(*spelled);
  }

  Result<bool> FindsWithRe2(const RE2& re2, const std::string& text) {
    if (text.size() * re2_size_ <= kUntimedStepsMax) {
      return RE2::PartialMatch(text, re2);
    }
    const std::chrono::nanoseconds start = ProcessorTimeOfThread();
    const bool found = RE2::PartialMatch(text, re2);
    time_left_ += kPatternTimePerText - (ProcessorTimeOfThread() - start);
    return time_left_.count() < 0 ? Result<bool>(PatternsTookTooLong(time_)) : found;
  }

  env::ChildLauncher& children_;
  const std::chrono::milliseconds time_;
  std::chrono::nanoseconds time_left_;  // For RE2.
  std::optional<RE2> re2_;
  std::size_t re2_size_ = 0;
  std::optional<PatternProcess> process_;
};

bool IsPattern(std::string_view text) {
  return internal::ParsePattern(text).has_value();
}

PatternSet::PatternSet(const std::vector<std::string>& patterns, env::ChildLauncher& children,
                       std::chrono::milliseconds time)
    : patterns_(patterns), children_(children), time_(time) {
}

PatternSet::~PatternSet() = default;

Status PatternSet::Compile() {
  if (matchers_ == nullptr) {
    matchers_ = std::make_unique<Matchers>(children_, time_);
    if (const Status compiled = matchers_->Compile(patterns_); !compiled) {
      failed_ = compiled.error();
    }
  }
  return failed_ ? Status(*failed_) : Ok();
}

Result<bool> PatternSet::Finds(std::string_view text) {
  QUORATE_TRY(Compile());
  Result<bool> found = matchers_->Finds(text.substr(0, text.find('\0')));
  if (found) {
    return found;
  }
  failed_ = std::move(found).error().Wrap("match with " + Describe());
  return *failed_;
}

std::string PatternSet::Describe() const {
  std::string text;
  for (const std::string& pattern : patterns_) {
    if (text.size() > kDescriptionBytesMax) {
      return text + " or others";
    }
    text += (text.empty() ? "'" : " or '") + pattern + "'";
  }
  return text;
}

}  // namespace quorate::git
