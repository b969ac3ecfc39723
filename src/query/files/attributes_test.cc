#include "query/files/attributes.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "query/testing/test_repo.h"

namespace quorate::query {
namespace {

class AttributesTest : public ::testing::Test {
 protected:
  AttributesTest() {
    for (const char* const folder : {"", "dir/", "dir/sub/", "dir/sub/deep/", "d[1]/", "other/"}) {
      for (const char* const name : {"a.c", "b.png", "top", "a b", "sub", "#x", "bad", "!n"}) {
        paths_ += std::string(folder) + name + "\n";
      }
    }
  }

  static Strings Sorted(Strings lines) {
    std::ranges::sort(lines);
    return lines;
  }
  Strings AnswersOfGit() {
    test_.git().Output({"read-tree", "main"});
    return Sorted(LinesIn(test_.git().Output({"check-attr", "--cached", "-a", "--stdin"}, paths_)));
  }

  TestRepo test_{CommitOfFiles(
      {{".gitattributes",
        "# comment\n[attr]mine one two=2 -three\n* text=auto\n*.c diff=cpp mine\r\n*.png binary\n"
        "/top anchored\n\"a b\" quoted\n  dir/** below\ndir/*.c -mine\nsub/ folder\n**/deep/a.c "
        "deep\n\\#x hash\n!n negated\ntop first=1 first=2 empty=\nbad good in/valid\n"},
       {"dir/.gitattributes",
        "[attr]local no\n*.c !diff local two=3\n/top -text\nsub/*.png diff\nsub here\n"},
       {"dir/sub/.gitattributes", "*.png -binary\n* mine=value\n"},
       {"d[1]/.gitattributes", "a.c odd\n"}})};
  std::string paths_;
};

TEST_F(AttributesTest, AreThoseOfGit) {
  using State = Attribute::State;
  Attributes attributes = Attributes::OfHead(test_.repo()).value();
  Strings found;
  for (const std::string& path : LinesIn(paths_)) {
    const Attributes::Values values = attributes.FindAll(path).value();
    for (const auto& [name, attribute] : values) {
      if (attribute.state != State::kUnspecified) {
        found.push_back(path + ": " + name + ": ");
        found.back() += attribute.state == State::kValue ? attribute.value
                        : attribute.state == State::kSet ? "set"
                                                         : "unset";
      }
    }
  }
  EXPECT_EQ(Sorted(found), AnswersOfGit());
}

TEST_F(AttributesTest, AProcessGetsTheSameFromOneFile) {
  GitCommand command{.arguments = {"check-attr", "-a", "--stdin"}, .input = paths_};
  ASSERT_TRUE(UseAttributes(test_.repo(), command));
  const Strings found = Sorted(LinesIn(test_.repo().AskGit(command).value()));
  EXPECT_EQ(found, AnswersOfGit());
}

TEST(WideAttributesTest, ManyFoldersWithLargeFilesHaveTheirOwn) {
  constexpr int kFolders = 700;
  std::map<std::string, std::string> files = {{".gitattributes", "* number=top"}};
  for (int i = 0; i < kFolders; ++i) {
    files[std::to_string(i) + "/.gitattributes"] =
        std::string(4000, '#') + "\nf number=" + std::to_string(i);
  }
  TestRepo test(CommitOfFiles(files));
  Attributes attributes = Attributes::OfHead(test.repo()).value();
  for (int i = 0; i < kFolders; ++i) {
    ASSERT_EQ(attributes.Find(std::to_string(i) + "/f", "number").value().value, std::to_string(i));
  }
  EXPECT_EQ(attributes.Find("none/f", "number").value().value, "top");
  const int reads = test.reads();
  EXPECT_EQ(attributes.Find("0/f", "number").value().value, "0");
  EXPECT_GT(test.reads(), reads) << "the first file was kept";
}

}  // namespace
}  // namespace quorate::query
