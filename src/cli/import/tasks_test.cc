#include "cli/import/tasks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace quorate::cli {
namespace {

TEST(ImportTasksTest, AUrlLosesItsCredentialAndGivesAName) {
  const ImportTask task =
      TasksOfSource("https://ann:a%40b@c@old.example:8443/x@y/Tool.GIT/", "team/").at(0);
  EXPECT_EQ(task.source.text, "https://old.example:8443/x@y/Tool.GIT/");
  EXPECT_EQ(task.source.user, "ann");
  EXPECT_EQ(task.source.password, "a@b@c");
  EXPECT_EQ(task.name, "team/Tool");
}

TEST(ImportTasksTest, APasswordMayHaveASlash) {
  for (const std::string password : {"a/b=", "/a", "a/b@c"}) {
    const ImportTask task = TasksOfSource("https://ann:" + password + "@old/tool", "").at(0);
    EXPECT_EQ(task.source.text, "https://old/tool");
    EXPECT_EQ(task.source.password, password);
  }
  for (const char* url :
       {"http://old:80/x@y", "http://[::1]/x@y", "http://old/x:y@z", "http://bücher/x@y"}) {
    EXPECT_EQ(TasksOfSource(url, "").at(0).source.text, url);
  }
}

TEST(ImportTasksTest, SshKeepsItsUser) {
  for (const char* url : {"git@old.example:tool.git", "ssh://git@old.example/tool"}) {
    const ImportTask task = TasksOfSource(url, "").at(0);
    EXPECT_FALSE(task.source.is_path);
    EXPECT_EQ(task.source.text, url);
    EXPECT_EQ(task.name, "tool");
  }
}

TEST(ImportTasksTest, AListMayComeFromASpreadsheet) {
  for (const char* list :
       {"\"https://ann:pw@old/a\"\t\"a\"\r\n\"https://ann:pw@old/b\"\t\"b\"\"\"\r\n",
        "\"# one, two\"\rhttps://ann:pw@old/a\ta\r\t\rhttps://ann:pw@old/b\tb\"\r",
        "https://ann:pw@old/a\n\xef\xbb\xbfhttps://ann:pw@old/b\tb\"\n"}) {
    std::string found;
    const auto tasks = TasksOfList(list, "");
    for (const ImportTask& task : *tasks) {
      found += task.source.text + " " + task.source.password + " " + task.name + task.error + ";";
    }
    EXPECT_EQ(found, "https://old/a pw a;https://old/b pw b\";");
  }
}

TEST(ImportTasksTest, AMistypedUrlLosesItsPassword) {
  for (const char* url : {"'https://ann:pw@old/a'", "HTTPS://ann:pw@old/a", "htp://ann:pw@old/a"}) {
    EXPECT_THAT(TasksOfSource(url, "").at(0).source.text,
                ::testing::Not(::testing::HasSubstr("pw")));
  }
}

TEST(ImportTasksTest, FaultsOfAListAreNamed) {
  EXPECT_THAT(TasksOfList("https://old.example/a.git\tteam/a # the tool\n", "")->at(0).error,
              ::testing::HasSubstr("a comment"));
  EXPECT_THAT(TasksOfList("https://old.example/a.git team/a\n", "")->at(0).error,
              ::testing::HasSubstr("a tab"));
  EXPECT_THAT(TasksOfList(std::string("\xff\xfeh\0", 4), "").error().message(),
              ::testing::HasSubstr("UTF-16"));
  EXPECT_FALSE(TasksOfList("# nothing\r\n", ""));
}

}  // namespace

}  // namespace quorate::cli
