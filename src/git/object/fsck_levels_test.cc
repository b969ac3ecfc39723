#include "git/object/fsck_levels.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <string>

#include "git/testing/git_repo.h"

namespace quorate::git {
namespace {

// Git lists the variables that it knows, fsck.<id> among them.
std::vector<std::string> IdsOfTheInstalledGit() {
  GitRepo repo;
  const std::string listed = repo.Run({"help", "--config"}).out;
  constexpr std::string_view kStart = "\nreceive.fsck.";
  std::vector<std::string> ids;
  for (std::size_t at = listed.find(kStart); at != std::string::npos;
       at = listed.find(kStart, at + 1)) {
    const std::size_t id = at + kStart.size();
    ids.push_back(listed.substr(id, listed.find('\n', id) - id));
  }
  return ids;
}

TEST(FsckLevelsTest, TheTableHasEveryMessageOfTheInstalledGit) {
  const std::vector<std::string> ids = IdsOfTheInstalledGit();
  ASSERT_GT(ids.size(), 50U);
  for (const std::string& id : ids) {
    const bool known = std::ranges::contains(kFsckMessages, id, &FsckMessage::id);
    // Git 2.39 lacks these, so IndexPack switches them off.
    const bool is_later = id == "largePathname" || id == "badRefName" || id == "badRefFiletype";
    EXPECT_TRUE(known || is_later || id == "skipList") << "the table in fsck_levels.h lacks " << id;
  }
}

TEST(FsckLevelsTest, UntidyHistoryIsRefusedOnlyByThoseWhoAskForIt) {
  EXPECT_EQ(FsckLevels().Of("missingEmail"), FsckLevel::kIgnore);
  EXPECT_EQ(FsckLevels(true).Of("missingEmail"), FsckLevel::kError);
  EXPECT_EQ(FsckLevels(false).Of("missingEmail"), FsckLevel::kIgnore);
  EXPECT_EQ(FsckLevels().Of("hasDotgit"), FsckLevel::kError);
  EXPECT_EQ(FsckLevels(true).Of("hasDotgit"), FsckLevel::kError);
  EXPECT_EQ(FsckLevels(false).Of("hasDotgit"), FsckLevel::kIgnore);
  EXPECT_EQ(FsckLevels(false).Of("badTree"), FsckLevel::kError);
}

TEST(FsckLevelsTest, ChangesNameAMessageInAnyCase) {
  FsckLevels levels;
  EXPECT_TRUE(levels.Apply({"MISSINGemail", "warn"}));
  EXPECT_TRUE(levels.Apply({"hasdotgit", "ignore"}));
  EXPECT_EQ(levels.Of("missingEmail"), FsckLevel::kWarn);
  EXPECT_EQ(levels.Of("hasDotgit"), FsckLevel::kIgnore);
  EXPECT_EQ(levels.Apply({"missingEmial", "warn"}).error().message(),
            "git fsck has no message 'missingEmial'; git-fsck(1) lists them");
  EXPECT_EQ(levels.Apply({"missingemail", "fatal"}).error().message(),
            "the level of missingEmail is 'fatal'; it must be error, warn or ignore");
}

TEST(FsckLevelsTest, WhatCannotBeReadStaysRefused) {
  FsckLevels levels(false);
  EXPECT_TRUE(levels.Apply({"badTree", "ignore"}));
  EXPECT_EQ(levels.Of("badTree"), FsckLevel::kError);
}

TEST(FsckLevelsTest, ARepositoryOverridesTheServer) {
  const std::vector<FsckChange> server = {{"missingEmail", "error"}, {"badDate", "warn"}};
  const FsckLevels unset = FsckLevels::Of(server, {.fsck_objects = {}, .changes = {}});
  EXPECT_EQ(unset.Of("missingEmail"), FsckLevel::kError);
  const FsckLevels own =
      FsckLevels::Of(server, {.fsck_objects = true, .changes = {{"missingemail", "warn"}}});
  EXPECT_EQ(own.Of("missingEmail"), FsckLevel::kWarn);
  EXPECT_EQ(own.Of("badDate"), FsckLevel::kError);
  EXPECT_EQ(own.Of("badName"), FsckLevel::kError);
  const FsckLevels none =
      FsckLevels::Of(server, {.fsck_objects = false, .changes = {{"badname", "error"}}});
  EXPECT_EQ(none.Of("missingEmail"), FsckLevel::kIgnore);
  EXPECT_EQ(none.Of("badName"), FsckLevel::kError);
}

TEST(FsckLevelsTest, IndexPackIsToldWhatDiffersFromItsOwnLevels) {
  FsckLevels levels(true);
  EXPECT_EQ(levels.IndexPackOption(), "--strict");
  ASSERT_TRUE(levels.Apply({"badDate", "warn"}));
  ASSERT_TRUE(levels.Apply({"badTagName", "error"}));
  EXPECT_EQ(levels.IndexPackOption(), "--strict=badDate=warn,badTagName=error");
}

}  // namespace
}  // namespace quorate::git
