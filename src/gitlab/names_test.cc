#include "gitlab/names.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <vector>

#include "query/files/tree.h"

namespace quorate::gitlab {
namespace {

TEST(NamesTest, EscapesWhatANameMayNotHave) {
  for (const auto& [path, name] : std::initializer_list<std::pair<const char*, std::string>>{
           {"@hashed/6b/86/H.wiki.git", "@hashed/6b/86/H.wiki"},
           {"./a//b/../c.git/", "a/c"},
           {"a", "a="},
           {"a=.git", "a=3D"},
           {"a%?*\\.git", "a=25=3F=2A=5C"},
           {"a.git/b.GIT.git", "a=2Egit/b=2EGIT"},
           {"a/.git", "a/=2Egit="},
           {"...git", "=2E=2E"},
           {" a b .git", "=20a b=20"},
           {"\xc3\xa9\xff\n.git", "\xc3\xa9=FF=0A"}}) {
    EXPECT_EQ(NameOf("default", path).value(), "gitlab/default/" + name);
  }
}

TEST(NamesTest, RefusesPathsThatLeaveTheStorageOrAreTooLong) {
  for (const std::string& path : std::vector<std::string>{
           "", ".", "..", "/a.git", "../other/a.git", "a/../../a.git", std::string(5000, 'a')}) {
    EXPECT_EQ(NameOf("default", path).error().code(), Code::kInvalidArgument) << path;
  }
}

TEST(NamesTest, DifferentPathsGetDifferentNames) {
  const std::vector<std::string> parts = {"a", ".",   "/", ".git", ".GIT",
                                          "=", "=2E", " ", "\xc3", "\xa9"};
  std::mt19937 random(1);
  std::map<std::string, std::string> paths;
  for (int round = 0; round < 5000; ++round) {
    std::string path;
    for (std::size_t left = 1 + random() % 5; left > 0; --left) {
      path += parts[random() % parts.size()];
    }
    const std::string clean = query::CleanPath(path).value_or("");
    const Result<std::string> name = NameOf("s", path);
    ASSERT_EQ(name.has_value(), !clean.empty()) << path;
    if (name) {
      ASSERT_EQ(paths.emplace(*name, clean).first->second, clean);
    }
  }
}

TEST(NamesTest, ChecksTheNameOfAStorage) {
  EXPECT_TRUE(CheckStorageName("nfs-file_01.a"));
  EXPECT_TRUE(CheckStorageName(std::string(64, 'a')));
  EXPECT_FALSE(CheckStorageName(std::string(65, 'a')));
  for (const char* const storage : {"", ".", "..", "a/b", "a b", "a.git"}) {
    EXPECT_FALSE(CheckStorageName(storage)) << storage;
  }
}

}  // namespace
}  // namespace quorate::gitlab
