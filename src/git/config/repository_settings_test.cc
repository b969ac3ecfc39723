#include "git/config/repository_settings.h"

#include <gtest/gtest.h>

namespace quorate::git {
namespace {

using DenyAction = RepositorySettings::DenyAction;

TEST(RepositorySettingsTest, BooleansHaveGitsForms) {
  for (const char* value : {"true", "YES", "on", "1", "4k"}) {
    const RepositorySettings settings = ParseRepositorySettings(
        {{"receive.denydeletes", {value}}, {"receive.denynonfastforwards", {value}}});
    EXPECT_TRUE(settings.deny_deletes) << value;
    EXPECT_TRUE(settings.deny_non_fast_forwards) << value;
  }
  for (const char* value : {"false", "No", "OFF", "0", "", "perhaps"}) {
    EXPECT_FALSE(ParseRepositorySettings({{"receive.denydeletes", {value}}}).deny_deletes) << value;
  }
}

TEST(RepositorySettingsTest, TheLastOfSeveralValuesCounts) {
  EXPECT_FALSE(ParseRepositorySettings({{"receive.denydeletes", {"true", "false"}}}).deny_deletes);
}

TEST(RepositorySettingsTest, DenyDeleteCurrentKnowsActionsAndBooleans) {
  const auto parsed = [](const char* value) {
    return ParseRepositorySettings({{"receive.denydeletecurrent", {value}}}).deny_delete_current;
  };
  EXPECT_EQ(parsed("ignore"), DenyAction::kIgnore);
  EXPECT_EQ(parsed("Warn"), DenyAction::kWarn);
  EXPECT_EQ(parsed("refuse"), DenyAction::kRefuse);
  EXPECT_EQ(parsed("true"), DenyAction::kRefuse);
  EXPECT_EQ(parsed("0"), DenyAction::kIgnore);
  EXPECT_EQ(parsed("what"), DenyAction::kUnset);
  EXPECT_EQ(ParseRepositorySettings({}).deny_delete_current, DenyAction::kUnset);
}

TEST(RepositorySettingsTest, SizesHaveUnits) {
  const auto parsed = [](const char* value) {
    return ParseRepositorySettings({{"receive.maxinputsize", {value}}}).max_input_bytes;
  };
  EXPECT_EQ(parsed("1500"), 1500U);
  EXPECT_EQ(parsed("2m"), 2U << 20);
  EXPECT_EQ(parsed("-5"), 0U);
  EXPECT_EQ(parsed("much"), 0U);
}

TEST(RepositorySettingsTest, TheServicesOwnHideRefsComeAfterTheCommonOnes) {
  const RepositorySettings settings =
      ParseRepositorySettings({{"receive.hiderefs", {"!refs/pull"}},
                               {"transfer.hiderefs", {"refs/pull", "refs/keep"}},
                               {"uploadpack.hiderefs", {"!refs/keep"}}});
  EXPECT_FALSE(settings.hidden_from_pushes.Hides("refs/pull/1"));
  EXPECT_TRUE(settings.hidden_from_pushes.Hides("refs/keep/1"));
  EXPECT_TRUE(settings.hidden_from_fetches.Hides("refs/pull/1"));
  EXPECT_FALSE(settings.hidden_from_fetches.Hides("refs/keep/1"));
}

TEST(RepositorySettingsTest, FsckVariablesAreHandedOnAsWritten) {
  const RepositorySettings settings =
      ParseRepositorySettings({{"receive.fsck.badtimezone", {"error", "Ignore"}},
                               {"receive.fsckobjects", {"yes"}},
                               {"transfer.fsckobjects", {"no"}}});
  ASSERT_EQ(settings.fsck.size(), 1U);
  EXPECT_EQ(settings.fsck[0].id, "badtimezone");
  EXPECT_EQ(settings.fsck[0].level, "Ignore");
  EXPECT_EQ(settings.receive_fsck_objects, true);
  EXPECT_EQ(settings.transfer_fsck_objects, false);
  EXPECT_EQ(ParseRepositorySettings({}).receive_fsck_objects, std::nullopt);
}

TEST(RepositorySettingsTest, FetchesAreAllowedMoreThanGitAllowsUntilTheyAreToldNotTo) {
  const RepositorySettings open = ParseRepositorySettings({});
  EXPECT_TRUE(open.allow_filter && open.allow_any_id_in_want);
  EXPECT_EQ(open.unborn, RepositorySettings::Unborn::kAdvertise);
  const RepositorySettings strict =
      ParseRepositorySettings({{"uploadpack.allowfilter", {"false"}},
                               {"uploadpack.allowanysha1inwant", {"no"}},
                               {"lsrefs.unborn", {"ignore"}}});
  EXPECT_FALSE(strict.allow_filter || strict.allow_any_id_in_want);
  EXPECT_EQ(strict.unborn, RepositorySettings::Unborn::kIgnore);
}

}  // namespace
}  // namespace quorate::git
