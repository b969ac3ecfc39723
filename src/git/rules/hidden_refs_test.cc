#include "git/rules/hidden_refs.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <vector>

namespace quorate::git {
namespace {

HiddenRefs Hidden(std::initializer_list<std::string_view> values) {
  HiddenRefs hidden;
  for (const std::string_view value : values) {
    hidden.Add(value);
  }
  return hidden;
}

TEST(HiddenRefsTest, ANameHidesItselfAndWhatIsBelow) {
  const HiddenRefs hidden = Hidden({"refs/secret"});
  EXPECT_TRUE(hidden.Hides("refs/secret"));
  EXPECT_TRUE(hidden.Hides("refs/secret/x/y"));
  EXPECT_FALSE(hidden.Hides("refs/secrets"));
  EXPECT_FALSE(hidden.Hides("refs"));
  EXPECT_FALSE(hidden.Hides("HEAD"));
  EXPECT_TRUE(Hidden({"refs/secret//"}).Hides("refs/secret/x"));
  EXPECT_TRUE(Hidden({"HEAD"}).Hides("HEAD"));
}

TEST(HiddenRefsTest, TheLastValueThatMatchesDecides) {
  const HiddenRefs hidden = Hidden({"refs/heads", "!refs/heads/main", "refs/heads/main/old"});
  EXPECT_TRUE(hidden.Hides("refs/heads/topic"));
  EXPECT_FALSE(hidden.Hides("refs/heads/main"));
  EXPECT_FALSE(hidden.Hides("refs/heads/main/new"));
  EXPECT_TRUE(hidden.Hides("refs/heads/main/old"));
  EXPECT_TRUE(Hidden({"!refs/heads/main", "refs/heads"}).Hides("refs/heads/main"));
}

TEST(HiddenRefsTest, WithoutNamespacesACaretChangesNothing) {
  const HiddenRefs hidden = Hidden({"^refs/heads", "!^refs/heads/main"});
  EXPECT_TRUE(hidden.Hides("refs/heads/topic"));
  EXPECT_FALSE(hidden.Hides("refs/heads/main"));
  EXPECT_FALSE(Hidden({"^!refs/heads"}).Hides("refs/heads/main"));  // "!" must come first.
}

TEST(HiddenRefsTest, AnEmptyNameMatchesNothing) {
  for (const std::string_view value : {"", "/", "!", "^", "!^"}) {
    EXPECT_FALSE(Hidden({value}).Hides("refs/heads/main")) << value;
  }
  EXPECT_TRUE(Hidden({"refs/heads", "!"}).Hides("refs/heads/main"));
}

TEST(HiddenRefsTest, NoRuleShowsAHeldReference) {
  for (const HiddenRefs& hidden : {HiddenRefs(), Hidden({"!refs", "!refs/quorate/held/a"})}) {
    EXPECT_TRUE(hidden.Hides("refs/quorate/held/a"));
    EXPECT_EQ(hidden.SkipFrom("refs/quorate/held/a"), "refs/quorate/held0");
  }
}

TEST(HiddenRefsTest, SkippingPassesNoVisibleName) {
  const std::vector<std::string> names = {"r/a",     "r/a-x", "r/a/b", "r/a/b-x", "r/a/b/c",
                                          "r/a/b/d", "r/a/c", "r/a0",  "r/b"};
  const std::vector<std::string> values = {"r",      "r/a",      "!r/a",   "r/a/b",
                                           "!r/a/b", "!r/a/b/d", "r/a/b/c"};
  const std::size_t count = values.size();
  for (std::size_t choice = 0; choice < count * count * count; ++choice) {
    HiddenRefs hidden;
    for (const std::size_t value : {choice, choice / count, choice / count / count}) {
      hidden.Add(values[value % count]);
    }
    for (const std::string& from : names) {
      const std::string next = hidden.SkipFrom(from);
      ASSERT_GT(next, from);
      for (const std::string& name : names) {
        EXPECT_TRUE(name <= from || name >= next || hidden.Hides(name))
            << choice << " " << from << " " << name;
      }
    }
  }
  HiddenRefs hidden;
  hidden.Add("r/a");
  EXPECT_EQ(hidden.SkipFrom("r/a/b"), "r/a0");
}

}  // namespace
}  // namespace quorate::git
