#include "service/download/git_tar.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "git/testing/git_repo.h"

namespace quorate::service {
namespace {

std::string TarOfGit() {
  git::GitRepo repo(git::ObjectFormat::kSha1);
  repo.Output({"fast-import", "--quiet"},
              fmt::format("commit refs/heads/main\ncommitter C <c@example.com> 1 +0000\ndata 0\n"
                          "M 100644 inline empty\ndata 0\n"
                          "M 100755 inline a/{0}\ndata 512\n{0}\n"
                          "M 120000 inline link\ndata 512\n{0}\n"
                          "M 100644 inline z\ndata 1\nz\n",
                          std::string(512, 'x')));
  return repo.Run({"archive", "main"}).out;
}

std::unique_ptr<MemberSink> JoinerInto(std::string& tar) {
  return NewGitTarJoiner(
      Compressor::Create(Compressor::Method::kNone, [&tar](std::string_view bytes) {
        tar += bytes;
        return Ok();
      }));
}

Result<std::string> SplitAndJoined(std::string_view tar, std::size_t piece) {
  std::string joined;
  const std::unique_ptr<MemberSink> joiner = JoinerInto(joined);
  GitTarSplitter splitter(*joiner);
  for (std::size_t at = 0; at < tar.size(); at += piece) {
    QUORATE_TRY(splitter.Write(tar.substr(at, piece)));
  }
  QUORATE_TRY(splitter.Finish());
  return joined;
}

TEST(GitTarTest, KeepsTheBytesOfGitWhereverThePiecesEnd) {
  const std::string tar = TarOfGit();
  for (const std::size_t piece : {1U, 511U, 512U, 513U, 100'000U}) {
    EXPECT_EQ(SplitAndJoined(tar, piece).value(), tar) << piece;
  }
}

TEST(GitTarTest, DoesNotCompleteATarThatIsCutOff) {
  const std::string tar = TarOfGit();
  for (std::size_t size = 0; size < tar.find_last_not_of('\0') + kUstarBytes; size += 256) {
    EXPECT_FALSE(SplitAndJoined(tar.substr(0, size), kUstarBytes)) << size;
  }
}

TEST(GitTarTest, WritesASizeOf8GiBInBinary) {
  std::string tar;
  const std::unique_ptr<MemberSink> joiner = JoinerInto(tar);
  ASSERT_TRUE(
      joiner->Add({.size = std::uint64_t{8} << 30, .tar_headers = std::string(kUstarBytes, '\0')}));
  ASSERT_TRUE(joiner->Finish());
  EXPECT_EQ(tar.substr(124, 12), std::string("\x80\0\0\0\0\0\0\2\0\0\0\0", 12));
}

}  // namespace
}  // namespace quorate::service
