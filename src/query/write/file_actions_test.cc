#include "query/write/file_actions.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "query/files/tree.h"
#include "query/testing/test_repo.h"

namespace quorate::query {
namespace {

using Kind = FileAction::Kind;

class FileActionsTest : public testing::Test {
 protected:
  ObjectId Blob(const std::string& content) {
    return test_.repo().objects().Write(ObjectType::kBlob, content).value();
  }
  Result<ObjectId> Apply(const std::vector<FileAction>& actions) {
    return ApplyActions(test_.repo(), test_.TreeOf("main"), actions);
  }
  std::optional<FileFault::Kind> FaultOf(const FileAction& action) {
    const Result<ObjectId> tree = Apply({action});
    return tree ? std::nullopt : std::optional(FileFaultOf(tree.error())->kind);
  }

  TestRepo test_{CommitOfFiles({{"a", "1"}, {"d/e/f", "2"}, {"g/h", "3"}, {"g/i", "4"}})};
};

TEST_F(FileActionsTest, MakesTheTreeOfGit) {
  const ObjectId tree =
      Apply({{.kind = Kind::kMove, .path = "x/y", .from = "d/e/f"},
             {.kind = Kind::kCreate, .path = "d", .blob = Blob("5")},
             {.kind = Kind::kCreate, .path = "x.y", .blob = Blob("6")},
             {.kind = Kind::kUpdate, .path = "g/h", .blob = Blob("lost")},
             {.kind = Kind::kDelete, .path = "g"},
             {.kind = Kind::kWrite, .path = "g/j", .blob = Blob("7")},
             {.kind = Kind::kWrite, .path = "a", .blob = Blob("8"), .expected = Blob("1")},
             {.kind = Kind::kCreateFolder, .path = "new"}})
          .value();
  EXPECT_EQ(tree, TestRepo(CommitOfFiles({{"a", "8"},
                                          {"d", "5"},
                                          {"g/j", "7"},
                                          {"new/.gitkeep", ""},
                                          {"x.y", "6"},
                                          {"x/y", "2"}}))
                      .TreeOf("main"));
  EXPECT_EQ(Apply({}).value(), test_.TreeOf("main"));
  EXPECT_EQ(Apply({{.kind = Kind::kDelete, .path = "a"},
                   {.kind = Kind::kDelete, .path = "d/e"},
                   {.kind = Kind::kDelete, .path = "g"}})
                .value(),
            test_.repo().empty_tree());
}

TEST_F(FileActionsTest, KeepsAFolderOnRequest) {
  for (const Kind kind : {Kind::kCreate, Kind::kWrite, Kind::kMove, Kind::kDelete}) {
    EXPECT_EQ(
        FaultOf({.kind = kind, .path = "g", .from = "a", .blob = Blob("5"), .keeps_folder = true}),
        FileFault::Kind::kFolderExists);
  }
  EXPECT_EQ(FaultOf({.kind = Kind::kMove, .path = "g", .from = "g/h", .keeps_folder = true}),
            FileFault::Kind::kFolderExists);
  EXPECT_TRUE(Apply({{.kind = Kind::kMove, .path = "d", .from = "d/e/f", .keeps_folder = true}}));
}

TEST_F(FileActionsTest, AFileKeepsItsMode) {
  const ObjectId tree = Apply({{.kind = Kind::kChangeMode, .path = "a", .executable = true},
                               {.kind = Kind::kUpdate, .path = "a", .blob = Blob("new")},
                               {.kind = Kind::kMove, .path = "b", .from = "a"}})
                            .value();
  EXPECT_EQ(FindEntry(test_.repo(), tree, "b").value().value().mode, 0100755U);
}

TEST_F(FileActionsTest, NamesWhatIsInTheWay) {
  using Fault = FileFault::Kind;
  EXPECT_EQ(FaultOf({.kind = Kind::kCreate, .path = "a", .blob = Blob("")}), Fault::kFileExists);
  EXPECT_EQ(FaultOf({.kind = Kind::kMove, .path = "a", .from = "g/h"}), Fault::kFileExists);
  EXPECT_EQ(FaultOf({.kind = Kind::kCreateFolder, .path = "g"}), Fault::kFolderExists);
  EXPECT_EQ(FaultOf({.kind = Kind::kUpdate, .path = "g", .blob = Blob("")}), Fault::kNoFile);
  EXPECT_EQ(FaultOf({.kind = Kind::kDelete, .path = "a/b"}), Fault::kNoFile);
  EXPECT_EQ(FaultOf({.kind = Kind::kDelete, .path = "a", .expected = Blob("other")}),
            Fault::kNotAsExpected);
  EXPECT_EQ(
      FaultOf(
          {.kind = Kind::kWrite, .path = "a", .blob = Blob(""), .expected = test_.repo().zero()}),
      Fault::kNotAsExpected);
  EXPECT_EQ(Apply({{.kind = Kind::kCreate, .path = "a/b", .blob = Blob("")}}).error().code(),
            Code::kAlreadyExists);
}

TEST_F(FileActionsTest, RefusesPathsWithTooManyFolders) {
  std::string deep;
  while (deep.size() < 4000) {
    deep += "/a";
  }
  std::vector<FileAction> actions;
  actions.reserve(100);
  for (int i = 0; i < 100; ++i) {
    actions.push_back({.kind = Kind::kCreate, .path = std::to_string(i) + deep, .blob = Blob("")});
  }
  EXPECT_EQ(Apply(actions).error().code(), Code::kResourceExhausted);
  EXPECT_TRUE(Apply({actions.front()}));
}

TEST(FilePathTest, IsCleanedOrRefused) {
  EXPECT_EQ(CheckFilePath("/a/./b/../c/").value(), "a/c");
  for (const std::string& path :
       {std::string(), std::string("a//b"), std::string("a/../.."), std::string("."),
        std::string("a/.git/b"), std::string("a\0b", 3), std::string(5000, 'a')}) {
    EXPECT_EQ(CheckFilePath(path).error().code(), Code::kInvalidArgument) << path;
  }
}

TEST_F(FileActionsTest, ChangesSurviveWhenWideFoldersAreReadAgain) {
  constexpr int kFolders = 24;
  Repo& repo = test_.repo();
  const auto file = [&](const std::string& name) {
    return "100644 " + name + '\0' + std::string(Blob("").raw());
  };
  const auto top_with = [&](const std::string& last) {
    std::string top;
    for (int i = 0; i < kFolders; ++i) {
      const std::string wide = file(std::to_string(i) + std::string(1 << 20, 'w')) + file(last);
      top += "40000 " + std::to_string(100 + i) + '\0';
      top += repo.objects().Write(ObjectType::kTree, wide).value().raw();
    }
    return repo.objects().Write(ObjectType::kTree, top).value();
  };
  std::vector<FileAction> actions;
  for (const Kind kind : {Kind::kCreate, Kind::kDelete}) {
    for (int i = 0; i < kFolders; ++i) {
      actions.push_back(
          {.kind = kind,
           .path = std::to_string(100 + i) + (kind == Kind::kCreate ? "/new" : "/old")});
    }
  }
  EXPECT_EQ(ApplyActions(repo, top_with("old"), actions).value(), top_with("new"));
  EXPECT_GT(test_.reads(), 2 * kFolders) << "the editor has kept all folders";
}

}  // namespace

}  // namespace quorate::query
