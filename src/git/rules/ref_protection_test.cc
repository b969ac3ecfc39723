#include "git/rules/ref_protection.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace quorate::git {
namespace {

using Names = std::vector<std::string>;
using Holder = RefProtection::Holder;

class RefProtectionTest : public ::testing::Test {
 protected:
  void Set(const std::string& name, const Names& values) {
    ASSERT_TRUE(CheckProtectionName(name)) << name;
    ReadProtection(name, values, rules_);
  }
  // The one who pushes is ann, who belongs to release.
  std::string Validate(std::string_view ref, bool deletes = false, bool forces = false) {
    return ValidateProtection(rules_,
                              {.ref = ref, .deletes = deletes, .forces = [&] { return forces; }},
                              [](const RefProtection::Holders& holders) {
                                return std::ranges::any_of(holders, [](const Holder& holder) {
                                  return holder.name == "ann" || holder.name == "release" ||
                                         holder.name == "nobody";
                                });
                              })
        .value();
  }

  std::vector<RefProtection> rules_;
};

TEST_F(RefProtectionTest, ARuleForbidsForceAndDeletionByDefault) {
  Set("protect.refs/heads/main.push", {"writers"});
  EXPECT_EQ(Validate("refs/heads/main"), "");
  EXPECT_EQ(Validate("refs/heads/main", false, true), "protected: nobody may force it");
  EXPECT_EQ(Validate("refs/heads/main", true), "protected: nobody may delete it");
  EXPECT_EQ(Validate("refs/heads/other", true), "");
}

TEST_F(RefProtectionTest, ListsNameUsersAndGroups) {
  Set("protect.refs/heads/release/*.push", {"bob", "qa"});
  EXPECT_EQ(Validate("refs/heads/release/1.0/x"), "protected: only bob, qa may push");
  Set("protect.refs/heads/release/*.push", {"release"});
  Set("protect.refs/heads/release/*.force", {"ann"});
  EXPECT_EQ(Validate("refs/heads/release/1.0", false, true), "");
  Set("protect.refs/heads/release/*.push", {"nobody"});
  EXPECT_EQ(Validate("refs/heads/release/1.0"), "protected: nobody may push");
}

TEST_F(RefProtectionTest, EveryRuleThatMatchesCounts) {
  Set("protect.refs/heads/*.push", {"writers"});
  Set("protect.refs/heads/v1.0.push", {"bob"});
  EXPECT_EQ(Validate("refs/heads/v1.0"), "protected: only bob may push");
}

TEST_F(RefProtectionTest, ARuleKeepsWhenItsHoldersWereCreated) {
  const RefProtection::Holders holders = {{.name = "ann", .created_unix_micros = 17},
                                          {.name = "writers"},
                                          {.name = "qa", .created_unix_micros = 4}};
  const Names stored = FormatHolders(holders).value();
  EXPECT_EQ(stored, (Names{"ann", "writers", "qa", "created:17,0,4"}));
  EXPECT_EQ(ParseHolders(stored), holders);
  EXPECT_EQ(ValuesForPeople("protect.refs/heads/main.push", stored),
            (Names{"ann", "writers", "qa"}));
  EXPECT_EQ(ValuesForPeople("quorate.note", stored), stored);
  EXPECT_EQ(FormatHolders({{.name = "nobody"}}).value(), Names{"nobody"});

  // As an earlier release stored them, and what somebody made up there.
  EXPECT_EQ(ParseHolders({"ann"}), RefProtection::Holders{{.name = "ann"}});
  for (const std::string odd : {"created:", "created:1,2", "created:x", "created:1,"}) {
    EXPECT_EQ(ParseHolders({"ann", odd}), (RefProtection::Holders{{.name = "ann"}, {.name = odd}}));
  }
  EXPECT_FALSE(FormatHolders(RefProtection::Holders(256, {.name = "a", .created_unix_micros = 1})));
}

TEST_F(RefProtectionTest, OtherNamesAreRefused) {
  for (const char* bad : {"protect.push", "protect.main.push", "protect.refs/heads/main.merge"}) {
    EXPECT_FALSE(CheckProtectionName(bad)) << bad;
  }
}

}  // namespace
}  // namespace quorate::git
