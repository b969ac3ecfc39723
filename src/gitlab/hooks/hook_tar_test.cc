#include "gitlab/hooks/hook_tar.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <vector>

namespace quorate::gitlab {
namespace {

using hooks::HookFile;
using hooks::HookFiles;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using enum HookFile::Kind;

constexpr std::size_t kSpaceForHooks = 1 << 20;

// The writer takes any names, so it can make bad tars.
std::string RefusalOf(const HookFiles& files) {
  const Result<HookFiles> parsed = ParseHookTar(RenderHookTar(files).value(), kSpaceForHooks);
  return parsed ? "accepted" : parsed.error().message();
}

std::vector<std::string> ProgramsOf(const HookFiles& files) {
  std::vector<std::string> programs;
  for (const hooks::HookProgram& program : hooks::FindHookPrograms(files, "update")) {
    programs.push_back(program.path + "=" + std::string(program.text));
  }
  return programs;
}

TEST(HookTarTest, KeepsFilesLinksAndNamesOfEveryLength) {
  for (std::size_t length = 1; length <= 255; ++length) {
    const std::string name(length, 'n');
    const HookFiles files = {{"d", {kFolder}},
                             {"d/" + name, {kPlain, std::string(4 * length, '\0')}},
                             {"link", {kLink, "d/" + name}},
                             {"update", {kExecutable, "text"}}};
    ASSERT_EQ(ParseHookTar(RenderHookTar(files).value(), kSpaceForHooks).value(), files) << length;
  }
}

TEST(HookTarTest, RefusesATarThatEndsEarlyOrHasADamagedHeader) {
  const std::string tar = RenderHookTar({{"a", {kPlain, "a"}}, {"b", {kPlain, "b"}}}).value();
  for (std::size_t size = 1; size < tar.size() - 512; ++size) {
    ASSERT_FALSE(ParseHookTar(tar.substr(0, size), kSpaceForHooks)) << size;
  }
  std::string damaged = tar;
  damaged[512 + 13] = 'c';
  EXPECT_FALSE(ParseHookTar(damaged, kSpaceForHooks));
}

TEST(HookTarTest, NoEntryLeavesTheFolder) {
  EXPECT_THAT(RefusalOf({{"../config", {kPlain}}}), HasSubstr("has '..'"));
  EXPECT_THAT(RefusalOf({{"d", {kFolder}}, {"l", {kLink, "d"}}, {"l/f", {kPlain}}}),
              HasSubstr("lies below a link"));
  EXPECT_THAT(RefusalOf({{"./l/f", {kPlain}}, {"l", {kLink, "."}}}),
              HasSubstr("both a folder and a file"));
  EXPECT_THAT(RefusalOf({{".", {kLink, "/"}}}), HasSubstr("must be a folder"));
}

TEST(HookTarTest, ALinkMustLeadToAnotherEntry) {
  for (const char* target :
       {"/f", "../f", "../custom_hooks/f", "missing", "l", "", "f/", "f/../f", "d/up/../f"}) {
    EXPECT_THAT(
        RefusalOf(
            {{"d/up", {kLink, "../e"}}, {"e", {kFolder}}, {"f", {kPlain}}, {"l", {kLink, target}}}),
        HasSubstr("'custom_hooks/l' is a link to no file"))
        << target;
  }
  EXPECT_EQ(RefusalOf({{"d/up", {kLink, "../l"}}, {"f", {kPlain}}, {"l", {kLink, "./d/../f"}}}),
            "accepted");
}

TEST(HookTarTest, BoundsEntriesAndBytes) {
  HookFiles files;
  while (files.size() < kHookFilesMax) {
    files[std::to_string(files.size())] = {kPlain};
  }
  EXPECT_EQ(RefusalOf(files), "accepted");
  files["more"] = {kPlain};
  EXPECT_THAT(RefusalOf(files), HasSubstr("more than 1000 entries"));
  EXPECT_THAT(RefusalOf({{"f", {kPlain, std::string(kSpaceForHooks + 1, 'x')}}}),
              HasSubstr("more than"));
}

TEST(HookTarTest, TheFolderOfAnEventMayBeALink) {
  EXPECT_THAT(ProgramsOf({{"all", {kFolder}},
                          {"all/B", {kExecutable, "1"}},
                          {"all/a", {kLink, "deep/x"}},
                          {"all/deep", {kFolder}},
                          {"all/deep/x", {kExecutable, "2"}},
                          {"update.d", {kLink, "all"}}}),
              ElementsAre("update.d/B=1", "update.d/a=2"));
}

}  // namespace

}  // namespace quorate::gitlab
