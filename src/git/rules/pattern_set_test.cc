#include "git/rules/pattern_set.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <regex.h>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "base/testing/prng.h"
#include "env/posix/child.h"
#include "env/posix/child_limits.h"
#include "git/testing/no_children.h"

namespace quorate::git {
namespace {

using ::testing::HasSubstr;

// Starts the program git_pattern_process, which is built beside this one.
class PatternChildren final : public env::ChildLauncher {
 public:
  Result<std::unique_ptr<env::Child>> Launch(const env::ChildOptions& options) override {
    ++launched;
    env::ChildOptions changed = options;
    changed.argv[0] =
        std::filesystem::read_symlink(options.argv[0]).replace_filename("git_pattern_process");
    return real_.Launch(changed);
  }
  int launched = 0;

 private:
  env::PosixChildLauncher real_;
};

// What earlier releases did: regcomp() in the locale "C".
class BytePattern {
 public:
  explicit BytePattern(const std::string& text)
      : valid_(::regcomp(&compiled_, text.c_str(), REG_EXTENDED | REG_NOSUB) == 0) {}
  ~BytePattern() {
    if (valid_) {
      ::regfree(&compiled_);
    }
  }
  BytePattern(const BytePattern&) = delete;
  BytePattern& operator=(const BytePattern&) = delete;

  bool valid() const { return valid_; }
  bool Finds(const std::string& text) const {
    return ::regexec(&compiled_, text.c_str(), 0, nullptr, 0) == 0;
  }

 private:
  ::regex_t compiled_{};
  const bool valid_;
};

std::string RandomSequence(Prng& prng, const std::vector<std::string>& pieces, std::size_t most) {
  std::string text;
  for (std::uint64_t count = 1 + prng.Next() % most; count > 0; --count) {
    text += pieces[prng.Next() % pieces.size()];
  }
  return text;
}

std::string TimesOver(const std::string& text, int count) {
  std::string all;
  for (int i = 0; i < count; ++i) {
    all += text;
  }
  return all;
}

class PatternSetTest : public ::testing::Test {
 protected:
  // "yes", "no" or the error.
  std::string Answer(const std::vector<std::string>& patterns, const std::string& text,
                     std::chrono::milliseconds time = std::chrono::minutes(1)) {
    const Result<bool> found = PatternSet(patterns, children_, time).Finds(text);
    return !found ? found.error().message() : (*found ? "yes" : "no");
  }
  // Asks RE2, and the child process too. The added alternative never matches.
  void ExpectFromBoth(const std::string& pattern, const std::string& text, const char* expected) {
    const int before = children_.launched;
    EXPECT_EQ(Answer({pattern}, text), expected) << "RE2: " << pattern;
    EXPECT_EQ(children_.launched, before) << pattern;
    EXPECT_EQ(Answer({pattern + "|~{1001}"}, text), expected) << "child: " << pattern;
    EXPECT_EQ(children_.launched, before + 1) << pattern;
  }
  // Compares the patterns that `children` can serve with regcomp(). Returns their number.
  static int CompareWithRegcomp(env::ChildLauncher& children, int count, const std::string& end) {
    const std::vector<std::string> syntax = {
        "a",     "a",     "b",          "A",         "\n",    " ",     ".",     "(",
        "(",     ")",     ")",          "|",         "*",     "+",     "?",     "{2}",
        "{,1}",  "{1,}",  "{",          "}",         "^",     "$",     "\\<",   "\\>",
        "\\b",   "\\B",   "\\w",        "\\W",       "\\s",   "\\S",   "\\`",   "\\'",
        "\\d",   "\\\\",  "[",          "[^",        "]",     "-",     "[ab]",  "[Aa]",
        "[^a]",  "[\\w]", "[:alpha:]",  "[:punct:]", "[.-.]", "[=a=]", "(a|b)", "(^|a)",
        "(b|$)", "[]-a]", "[[:space:]]"};
    const std::vector<std::string> letters = {"a", "a", "b",  "A", "\n", " ", "-",
                                              "d", "w", "\\", "]", ")",  ""};
    Prng prng(1);
    int compared = 0;
    for (int i = 0; i < count && !HasFailure(); ++i) {
      const std::vector<std::string> patterns = {RandomSequence(prng, syntax, 7) + end};
      const BytePattern model(patterns[0]);
      EXPECT_EQ(IsPattern(patterns[0]), model.valid()) << patterns[0];
      PatternSet set(patterns, children);
      if (!model.valid() || !set.Compile()) {
        continue;
      }
      ++compared;
      for (int j = 0; j < 30; ++j) {
        const std::string text = RandomSequence(prng, letters, 5);
        EXPECT_EQ(set.Finds(text).value(), model.Finds(text)) << patterns[0] << " in " << text;
      }
    }
    return compared;
  }

  PatternChildren children_;
};

TEST_F(PatternSetTest, Re2AgreesWithRegcompOnAscii) {
  NoChildren none;
  EXPECT_GT(CompareWithRegcomp(none, 20'000, ""), 4000);
}

TEST_F(PatternSetTest, TheChildAgreesWithRegcompOnAscii) {
  EXPECT_GT(CompareWithRegcomp(children_, 300, "|~\\B~"), 100);
  EXPECT_GT(children_.launched, 100);
}

TEST_F(PatternSetTest, CountsCharacters) {
  ExpectFromBoth("^.{1,50}$", TimesOver("я", 50), "yes");
  ExpectFromBoth("^.{1,50}$", TimesOver("я", 51), "no");
  ExpectFromBoth("^[^a]{3}$", "é漢😀", "yes");
  ExpectFromBoth("^[а-я]+ é?$", "привет ", "yes");
  ExpectFromBoth("[а-я]", "Жé", "no");
  ExpectFromBoth("[а-Я]", "Я", "yes");
}

TEST_F(PatternSetTest, ClassesAndWordsAreAscii) {
  ExpectFromBoth(R"([[:alpha:]]|\w|\s)", "é\u2003", "no");
  ExpectFromBoth(R"(\<(key|pem)\>)", "ékeyя", "yes");
  ExpectFromBoth(R"(\<(key|pem)\>)", "keys", "no");
}

TEST_F(PatternSetTest, AByteThatIsNotUtf8IsACharacter) {
  for (const std::string odd : {"\xff", "\xc3", "\xed\xa0\x80", "\xf4\x90\x83\xa9", "\xc0\xaf"}) {
    ExpectFromBoth(R"(^secret/.*\.pem$)", "secret/" + odd + ".pem", "yes");
    ExpectFromBoth("[^ -~é]", odd, "yes");
    ExpectFromBoth("^.{" + std::to_string(odd.size()) + "}$", odd, "yes");
  }
}

TEST_F(PatternSetTest, AnchorsMeanTheWholeText) {
  ExpectFromBoth("^b|a$", "a\nb", "no");
  ExpectFromBoth("^a.b$", "a\nb", "yes");
  EXPECT_EQ(Answer({".*^Signed"}, "a\nSigned"), "yes");  // As in glibc.
}

TEST_F(PatternSetTest, OneOfSeveralIsEnough) {
  const std::vector<std::string> patterns = {"^A$", R"(^(.+) \1$)", "^[Aa]$"};
  PatternSet set(patterns, children_);
  EXPECT_TRUE(set.Finds("a").value());
  EXPECT_TRUE(set.Finds("да да").value());
  EXPECT_FALSE(set.Finds("да до").value());
  EXPECT_EQ(children_.launched, 1);
  EXPECT_EQ(Answer({"A", "[Aa]"}, "a"), "yes");
  EXPECT_EQ(Answer({}, "a"), "no");
}

TEST_F(PatternSetTest, WhatIsTooLargeForRe2StillWorks) {
  EXPECT_EQ(Answer({"^.{1200}$"}, TimesOver("я", 1200)), "yes");
  std::vector<std::string> patterns(20, "a{1000}");
  patterns.emplace_back("b{1000}");
  EXPECT_EQ(Answer(patterns, std::string(1000, 'b')), "yes");
  EXPECT_EQ(children_.launched, 2);
}

TEST_F(PatternSetTest, AMalformedPatternIsNamed) {
  EXPECT_FALSE(IsPattern(""));
  EXPECT_EQ(Answer({"a", "("}, "a"), "pattern '(': it is not an extended regular expression");
  EXPECT_EQ(Answer({"(a)\\2"}, "a"), "pattern '(a)\\2': it is not an extended regular expression");
}

TEST_F(PatternSetTest, MemoryIsLimited) {
  EXPECT_THAT(
      Answer({"((a{1,500}){1,500}){1,500}"}, "a", std::chrono::seconds(20)),
      ::testing::StartsWith("pattern '((a{1,500}){1,500}){1,500}': it needs more than 256 MiB"));
  EXPECT_THAT(Answer({"[一-😀]\\B"}, "a"), HasSubstr("more than 100000 characters"));
  EXPECT_THAT(Answer({"a"}, std::string(kMatchedTextBytesMax + 1, 'a')),
              HasSubstr("more than 65536 bytes"));
}

// With a limit on allocations, this pattern made regcomp() free memory twice.
TEST_F(PatternSetTest, TheChildExitsAtTheMemoryLimitWithoutACrash) {
  env::ChildOptions options;
  options.argv = {"/proc/self/exe", std::string(kPatternProcessArgument)};
  options.pipe_stdin = true;
  options.pipe_stdout = true;
  const auto child = children_.Launch(options).value();
  using namespace std::string_literals;
  ASSERT_TRUE(child->Write("L60000\0P((a{1,100}){1,100}){1,100}\0\0"s));
  EXPECT_EQ(child->Wait().value(), env::kOutOfMemoryStatus);
}

TEST_F(PatternSetTest, TimeIsLimited) {
  Prng prng(1);
  std::string noise;
  while (noise.size() < 60'000) {
    noise += RandomSequence(prng, {"a", "b"}, 1);
  }
  for (const char* slow : {R"((.*)(.*)(.*)\3\2\1c$)", "a[ab]{900}[cd]"}) {
    const std::vector<std::string> patterns = {slow};
    PatternSet set(patterns, children_, std::chrono::milliseconds(20));
    EXPECT_THAT(set.Finds(noise).error().message(), HasSubstr("more than 20 ms")) << slow;
    EXPECT_EQ(set.Finds("").error().code(), Code::kResourceExhausted);
  }
}

}  // namespace
}  // namespace quorate::git
