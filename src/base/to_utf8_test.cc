#include "base/to_utf8.h"

#include <gtest/gtest.h>

namespace quorate {
namespace {

TEST(ToUtf8Test, ConvertsWhatOldToolsWrote) {
  EXPECT_EQ(ToUtf8("J\xfcrgen", "ISO-8859-1"), "Jürgen");
  EXPECT_EQ(ToUtf8("\x93\xfa\x96\x7b", "Shift_JIS"), "日本");
}

TEST(ToUtf8Test, LeavesAloneWhatItCannotConvert) {
  for (const char* encoding : {"", "no such one", "ASCII", "ASCII//IGNORE"}) {
    EXPECT_EQ(ToUtf8("J\xfcrgen", encoding), "J\xfcrgen") << encoding;
  }
}

}  // namespace

}  // namespace quorate
