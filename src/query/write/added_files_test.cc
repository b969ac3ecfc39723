#include "query/write/added_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "query/files/blob.h"
#include "query/files/tree.h"
#include "query/testing/test_repo.h"

namespace quorate::query {
namespace {

// test/e2e/json_attributes.py compares the conversions themselves with `git add`.
class AddedFilesTest : public testing::Test {
 protected:
  FileAction Write(const std::string& path, const std::string& content) {
    return {.kind = FileAction::Kind::kWrite,
            .path = path,
            .blob = test_.repo().objects().Write(ObjectType::kBlob, content).value()};
  }
  static FileAction Move(const std::string& from, const std::string& to) {
    return {.kind = FileAction::Kind::kMove, .path = to, .from = from};
  }
  AddedFiles Add(const std::vector<FileAction>& actions, AttributeUse use = AttributeUse::kApply) {
    const ObjectId before = test_.TreeOf("main");
    const ObjectId after = ApplyActions(test_.repo(), before, actions).value();
    return ConvertAddedFiles(test_.repo(), before, after, actions, use).value();
  }
  std::string Stored(const AddedFiles& added, const std::string& path) {
    const auto entry = FindEntry(test_.repo(), added.tree, path).value();
    return entry ? ReadBlobStart(test_.repo(), entry->id, 1000).value() : "no file";
  }

  TestRepo test_{
      CommitOfFiles({{".gitattributes",
                      "*.txt text\n*.auto text=auto\n*.bin filter=lfs\n*.key filter=crypt\n"
                      "*.rc working-tree-encoding=UTF-16\n"},
                     {"old.txt", "a\r\n"},
                     {"old.auto", "a\r\n"},
                     {"old.key", "sealed"},
                     {"old.bin", "no pointer"}})};
};

TEST_F(AddedFilesTest, OnlyTheLastPathAndContentCount) {
  const AddedFiles added = Add({Write("a.bin", "1\r\n"),
                                Move("a.bin", "a.txt"),
                                Write("b.bin", "2"),
                                Write("b.bin", "33"),
                                Write("d/c.bin", "4"),
                                {.kind = FileAction::Kind::kDelete, .path = "d"}});
  EXPECT_EQ(Stored(added, "a.txt"), "1\n");
  ASSERT_EQ(added.lfs_files.size(), 1U);
  EXPECT_EQ(added.lfs_files[0].pointer.id, Sha256("33"));
  EXPECT_THAT(added.warnings, testing::IsEmpty());
  EXPECT_EQ(test_.processes(), 0);
}

TEST_F(AddedFilesTest, AMoveConvertsOnlyForOtherAttributes) {
  EXPECT_EQ(Stored(Add({Move("old.txt", "new.txt")}), "new.txt"), "a\r\n");
  EXPECT_EQ(Stored(Add({Move("old.auto", "new.txt")}), "new.txt"), "a\n");
  EXPECT_EQ(Stored(Add({Move("old.txt", "new.rc")}), "new.rc"), "a\r\n");
  EXPECT_EQ(Add({Move("old.txt", "new.bin")}).lfs_files.size(), 1U);
  EXPECT_EQ(Stored(Add({Move("old.bin", "new")}), "new"), "no pointer");
  EXPECT_THAT(Add({Move("old.key", "new")}, AttributeUse::kWarn).warnings,
              testing::ElementsAre(testing::HasSubstr("leaves filter=crypt")));
}

TEST_F(AddedFilesTest, AMovedFileKeepsItsRightToCrlf) {
  const AddedFiles added = Add({Move("old.auto", "new.auto"), Write("new.auto", "b\r\n")});
  EXPECT_EQ(Stored(added, "new.auto"), "b\r\n");
}

TEST_F(AddedFilesTest, WarningsChangeAndRefuseNothing) {
  using testing::HasSubstr;
  const AddedFiles added = Add({Write("a.bin", "1"), Write("b.key", "2"), Write("c.rc", "3"),
                                Write("d.txt", "4\r\n"), Write("e.txt", "5\n")},
                               AttributeUse::kWarn);
  EXPECT_THAT(added.warnings,
              testing::ElementsAre(HasSubstr("into LFS"), HasSubstr("filter=crypt"),
                                   HasSubstr("byte order mark"), HasSubstr("'d.txt'")));
  EXPECT_EQ(Stored(added, "a.bin") + Stored(added, "d.txt"), "14\r\n");
  EXPECT_TRUE(added.lfs_files.empty());
}

}  // namespace
}  // namespace quorate::query
