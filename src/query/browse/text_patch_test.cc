#include "query/browse/text_patch.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "query/testing/test_repo.h"

namespace quorate::query {
namespace {

using FilesByPath = std::map<std::string, std::string>;

// The patch of the file "f" between two commits.
TextPatch PatchOfFile(const FilesByPath& before, const FilesByPath& after,
                      bool ignores_whitespace = false) {
  TestRepo test(CommitOfFiles(before) + CommitOfFiles(after));
  Repo& repo = test.repo();
  const git::CommitLinks tip = repo.ReadLinks(test.Branch("main")).value();
  const ObjectId old_tree = repo.ReadLinks(tip.parents.front()).value().tree;
  TextPatcher patcher{repo,
                      Attributes::OfHead(repo).value(),
                      {repo, old_tree, ""},
                      {repo, tip.tree, ""},
                      ignores_whitespace,
                      /*decodes_utf16=*/true};
  const ChangeList changes = FindChanges(repo, old_tree, tip.tree, {.paths = {{"f"}}}).value();
  return patcher.Make(changes.at(0)).value();
}

std::string Utf16Script(std::string_view first, int lines, std::string_view last) {
  std::string text = fmt::format("\uFEFF{}\r\n", first);
  for (int i = 0; i < lines; ++i) {
    text += fmt::format("GO {}\r\n", i);
  }
  return *Transcode(text.append(last).append("\r\n"), "UTF-8", "UTF-16LE");
}

TEST(TextPatchTest, EachVersionHasTheEncodingOfItsCommit) {
  const TextPatch patch =
      PatchOfFile({{".gitattributes", "f encoding=windows-1251"}, {"f", "\xC4\xE0\n"}},
                  {{".gitattributes", "f encoding=KOI8-R"}, {"f", "\xE4\xC1\n"}});
  EXPECT_EQ(patch.text, "@@ -1 +1 @@\n-Да\n+Да\n");
  EXPECT_EQ(patch.before.name + " " + patch.after.name, "windows-1251 koi8-r");
  EXPECT_EQ(patch.converted_lines, (std::vector<std::size_t>{1, 2}));
}

TEST(TextPatchTest, AWorkingTreeEncodingAppliesOnlyToVersionsFromBeforeIt) {
  const TextPatch patch = PatchOfFile(
      {{"f", "\xC4\xE0\n"}}, {{".gitattributes", "f working-tree-encoding=CP1251"}, {"f", "Да\n"}});
  EXPECT_EQ(patch.text, "@@ -1 +1 @@\n-Да\n+Да\n");
  EXPECT_EQ(patch.before.name + " " + patch.after.name, "cp1251 utf-8");
}

TEST(TextPatchTest, Utf16HasAPatchAtAnyNumberOfLines) {
  for (const int lines : {10, 6000}) {
    const FilesByPath before = {{"f", Utf16Script("a", lines, "b c")}};
    const FilesByPath after = {{"f", Utf16Script("ä", lines, "b  c")}};
    const TextPatch patch = PatchOfFile(before, after);
    EXPECT_EQ(patch.added, 2U);
    EXPECT_TRUE(patch.text.ends_with("\n-b c\r\n+b  c\r\n")) << patch.text;
    EXPECT_EQ(PatchOfFile(before, after, /*ignores_whitespace=*/true).added, 1U);
  }
  EXPECT_EQ(PatchOfFile({}, {{"f", Utf16Script("a", 12'000, "b")}}).added, 12'002U);
}

TEST(TextPatchTest, ALimitIsNotCalledBinary) {
  const TextPatch patch = PatchOfFile({}, {{"f", Utf16Script(std::string(2 << 20, 'a'), 0, "")}});
  EXPECT_TRUE(patch.too_large && !patch.binary);
}

TEST(TextPatchTest, BinaryFilesStayBinary) {
  const std::string text = Utf16Script("a", 0, "b");
  EXPECT_TRUE(PatchOfFile({{"f", text}}, {{"f", std::string(2, '\0')}}).binary);
  EXPECT_TRUE(PatchOfFile({}, {{".gitattributes", "f binary"}, {"f", text}}).binary);
}

}  // namespace
}  // namespace quorate::query
