#include "cli/common/flag_names.h"

#include <gtest/gtest.h>

namespace quorate::cli {
namespace {

TEST(FlagNamesTest, ReplacesFieldsByFlags) {
  EXPECT_EQ(NameFlags(R"(give it again with "credential", or remove it with "credential": null)"),
            "give it again with --credential-file, or remove it with --no-credential");
  EXPECT_EQ(NameFlags(R"("host_key" is only for SSH)"), "--host-key is only for SSH");
}

TEST(FlagNamesTest, LeavesOtherQuotes) {
  for (const char* const text : {R"("name" is missing)", R"(refs/heads/"force" is protected)",
                                 "references that were set here differ", "set "}) {
    EXPECT_EQ(NameMirrorCommands(text, "tool", "old"), text);
  }
}

TEST(FlagNamesTest, GivesWholeCommands) {
  EXPECT_EQ(NameMirrorCommands(R"(set "lfs": false to go on; "force" deletes a)", "a b", "old"),
            "run `quorate mirror set 'a b' old --no-lfs` to go on; `quorate mirror sync 'a b' old "
            "--force` deletes a");
  EXPECT_EQ(NameWebhookCommands(R"(set "url": "https://a.test/b" and "authorization", then)",
                                "tool", "ci"),
            "run `quorate webhook set ci --url https://a.test/b --authorization-file FILE`, then");
}

TEST(FlagNamesTest, QuotesTheUrlOfAnotherServer) {
  EXPECT_EQ(NameMirrorCommands(R"x(set "url": "https://a.test/$(b)"c")x", "tool", "old"),
            R"x(run `quorate mirror set tool old --url 'https://a.test/$(b)"c'`)x");
}

}  // namespace
}  // namespace quorate::cli
