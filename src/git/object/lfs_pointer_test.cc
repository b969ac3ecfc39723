#include "git/object/lfs_pointer.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <string_view>

namespace quorate::git {
namespace {

const std::string kLfsTestId = Sha256("x").ToHex();

std::string PointerText(std::string_view version, std::string_view end = "\n") {
  return fmt::format("version {0}{1}oid sha256:{2}{1}size 12{1}", version, end, kLfsTestId);
}

TEST(LfsPointerTest, ReadsWhatTheClientReads) {
  const std::string_view current = "https://git-lfs.github.com/spec/v1";
  const std::string extended = fmt::format(
      "version {0}\next-0-foo sha256:{1}\noid sha256:{1}\nsize 12", current, kLfsTestId);
  for (const std::string& text :
       {PointerText(current), PointerText(current, "\r\n"), " \n" + PointerText(current, "\n\n"),
        PointerText("https://hawser.github.com/spec/v1"), PointerText("http://git-media.io/v/2"),
        extended}) {
    EXPECT_EQ(ParseLfsPointer(text), (LfsPointer{.id = Sha256("x"), .size = 12})) << text;
  }
}

TEST(LfsPointerTest, FurtherKeysMayFollowTheVersion) {
  const std::string text = fmt::format(
      "version https://git-lfs.github.com/spec/v1\nname a b\noid sha256:{}\nowner.id 7\nsize "
      "12\ntype image\n",
      kLfsTestId);

  EXPECT_EQ(ParseLfsPointer(text), (LfsPointer{.id = Sha256("x"), .size = 12}));
  EXPECT_EQ(ParseLfsPointer("name a\n" + text), std::nullopt);
  EXPECT_EQ(ParseLfsPointer(text + "size 13\n"), std::nullopt);
}

TEST(LfsPointerTest, OtherBlobsAreNoPointers) {
  const std::string whole = PointerText("https://git-lfs.github.com/spec/v1");
  for (const std::string& text :
       {std::string(), PointerText("2"), whole + "more\n", "a\n" + whole,
        whole + std::string(1024, '\n'), whole.substr(0, whole.size() - 3),
        whole.substr(0, whole.size() - 3) + "-1\n"}) {
    EXPECT_EQ(ParseLfsPointer(text), std::nullopt) << text;
  }
}

TEST(LfsPointerTest, AnIdHas64DigitsInLowerCase) {
  EXPECT_EQ(ParseLfsId(kLfsTestId), Sha256("x"));
  EXPECT_EQ(ParseLfsId(kLfsTestId.substr(2)), std::nullopt);
  EXPECT_EQ(ParseLfsId(std::string(64, 'A')), std::nullopt);
}

}  // namespace

}  // namespace quorate::git
