#include "git/config/repository_config.h"

#include <gtest/gtest.h>

#include <string>

namespace quorate::git {
namespace {

std::string Canonical(std::string_view name) {
  return CanonicalConfigName(name).value_or("(none)");
}

TEST(RepositoryConfigTest, ANameHasOneSpelling) {
  EXPECT_EQ(Canonical("core.compression"), "core.compression");
  EXPECT_EQ(Canonical("Core.bigFileThreshold"), "core.bigfilethreshold");
  EXPECT_EQ(Canonical("Branch.Main.Merge"), "branch.Main.merge");
  EXPECT_EQ(Canonical("url.https://a.b/C.insteadOf"), "url.https://a.b/C.insteadof");
  EXPECT_EQ(Canonical("a..b"), "a..b");  // An empty subsection.
}

TEST(RepositoryConfigTest, WhatIsNotANameIsRefused) {
  for (const std::string& name :
       {std::string(), std::string("core"), std::string(".a"), std::string("core."),
        std::string("co re.a"), std::string("core.a b"), std::string("core.1a"),
        std::string("core.a\nb.c"), std::string("core.a\0b.c", 10), std::string("core]\n[a.b"),
        "core." + std::string(kConfigNameBytesMax, 'a')}) {
    EXPECT_EQ(Canonical(name), "(none)") << name;
  }
}

TEST(RepositoryConfigTest, ValuesAreRenderedInGitsSimplestSpelling) {
  EXPECT_EQ(RenderConfigEntries({{"core.compression", {"9"}},
                                 {"pack.windowmemory", {"64m"}},
                                 {"transfer.hiderefs", {"refs/a\"b", "!refs/a"}},
                                 {"uploadpackfilter.allow", {"OFF", "yes"}},
                                 {"uploadpackfilter.tree.maxdepth", {"0x3"}}}),
            "[core]\n\tcompression = \"9\"\n"
            "[pack]\n\twindowmemory = \"67108864\"\n"
            "[transfer]\n\thiderefs = \"refs/a\\\"b\"\n"
            "[transfer]\n\thiderefs = \"!refs/a\"\n"
            "[uploadpackfilter]\n\tallow = \"false\"\n"
            "[uploadpackfilter]\n\tallow = \"true\"\n"
            "[uploadpackfilter \"tree\"]\n\tmaxdepth = \"3\"\n");
}

TEST(RepositoryConfigTest, WhatGitMustNotKnowIsLeftOut) {
  EXPECT_EQ(RenderConfigEntries({{"core.sshcommand", {"/bin/sh"}},
                                 {"pack.depth", {"9\n[core]\n\tsshCommand = /bin/sh"}},
                                 {"quorate.note", {"x"}},
                                 {"receive.denydeletes", {"true"}}}),
            "");
}

}  // namespace
}  // namespace quorate::git
