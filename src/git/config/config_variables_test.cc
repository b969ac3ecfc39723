#include "git/config/config_variables.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "git/config/repository_config.h"
#include "git/testing/git_repo.h"

namespace quorate::git {
namespace {

// "": it may be set.
std::string Refusal(std::string_view name, const std::string& value) {
  const Status checked = CheckConfigValues(name, {value});
  return checked ? "" : checked.error().message();
}

// A value that no type has: variables that take it are free.
const std::string kNoValue = "\x01 ?";

// All variables that the installed git knows, canonical, with "x" for every placeholder.
std::vector<std::string> NamesThatGitKnows() {
  GitRepo repo;
  std::istringstream lines(repo.Output({"help", "--config-for-completion"}) + "\n" +
                           repo.Output({"help", "--config"}));
  std::vector<std::string> names;
  for (std::string line; std::getline(lines, line);) {
    std::replace(line.begin(), line.end(), '*', 'x');
    while (line.contains('<') && line.contains('>')) {
      line.replace(line.find('<'), line.find('>') - line.find('<') + 1, "x");
    }
    const std::optional<std::string> name = CanonicalConfigName(line);
    if (name && !line.contains(' ')) {
      names.push_back(*name);
    }
  }
  return names;
}

// The variables in the first column of the tables in docs/reference/repository_configuration.md.
std::set<std::string> DocumentedNames() {
  std::ifstream page("docs/reference/repository_configuration.md");
  std::set<std::string> names;
  for (std::string line; std::getline(page, line);) {
    if (!line.starts_with("| `")) {
      continue;
    }
    const std::string column = line.substr(0, line.find('|', 1));
    for (std::size_t at = column.find('`'); at != std::string::npos; at = column.find('`', at)) {
      const std::size_t end = column.find('`', at + 1);
      names.insert(CanonicalConfigName(column.substr(at + 1, end - at - 1)).value_or("none"));
      at = end + 1;
    }
  }
  return names;
}

TEST(ConfigVariablesTest, EachVariableThatGitKnowsIsObeyedAndDocumentedOrRefusedWithAReason) {
  const std::vector<std::string> names = NamesThatGitKnows();
  const std::set<std::string> documented = DocumentedNames();
  ASSERT_GT(names.size(), 700U);
  ASSERT_GT(documented.size(), 20U);
  for (const std::string& name : names) {
    const std::string refusal = Refusal(name, kNoValue);
    // Git 2.39 lacks the second section, so earlier releases have stored its variables.
    if (name.starts_with("gitweb.") || name.starts_with("bitmappseudomerge.")) {
      EXPECT_EQ(refusal, "") << name;
    } else if (!refusal.contains(" must be ")) {
      EXPECT_NE(refusal.find(" cannot be set: "), std::string::npos) << name;
      EXPECT_FALSE(documented.contains(name)) << name;
    } else if (!name.starts_with("receive.fsck.") && !name.starts_with("uploadpackfilter.x.")) {
      EXPECT_TRUE(documented.contains(name)) << name;
    }
  }
}

TEST(ConfigVariablesTest, SectionsThatGitDoesNotKnowAreFree) {
  for (const char* name : {"quorate.note", "gitweb.owner", "multimailhook.list", "lfs.url"}) {
    EXPECT_EQ(Refusal(name, kNoValue), "") << name;
    EXPECT_EQ(ValueForUploadPack(name, "true"), std::nullopt) << name;
  }
}

TEST(ConfigVariablesTest, ARefusalSaysWhatIsWrong) {
  EXPECT_EQ(Refusal("receive.denydelete", "true"),
            "receive.denydelete cannot be set: Git knows no such variable");
  EXPECT_EQ(Refusal("receive.denydeletes", "maybe"),
            "receive.denydeletes must be true or false, not 'maybe'");
  EXPECT_EQ(Refusal("core.compression", "10"),
            "core.compression must be a number from -1 to 9, perhaps with k, m or g, not '10'");
  EXPECT_EQ(Refusal("transfer.hiderefs", "refs/pull/*"),
            "transfer.hiderefs must be the name of a reference, which stands for all below it too, "
            "perhaps after '!' or '^', not 'refs/pull/*'");
  EXPECT_TRUE(CheckConfigValues("user.name", {}));  // Removes what an earlier version stored.
}

TEST(ConfigVariablesTest, ValuesHaveGitsTypes) {
  EXPECT_EQ(Refusal("receive.denynonfastforwards", "YES"), "");
  EXPECT_EQ(Refusal("receive.maxinputsize", "10m"), "");
  EXPECT_NE(Refusal("receive.maxinputsize", "-1"), "");
  EXPECT_EQ(Refusal("receive.denydeletecurrent", "Warn"), "");
  EXPECT_EQ(Refusal("receive.denydeletecurrent", "0"), "");
  EXPECT_EQ(Refusal("gui.encoding", "Shift_JIS"), "");
  EXPECT_NE(Refusal("gui.encoding", "Japanese"), "");
  EXPECT_EQ(Refusal("lsrefs.unborn", "allow"), "");
  EXPECT_NE(Refusal("lsrefs.unborn", "true"), "");
  EXPECT_EQ(Refusal("receive.fsck.missingemail", "ignore"), "");
  EXPECT_NE(Refusal("receive.fsck.missingemail", "true"), "");
  for (const char* name : {"refs/secret", "!refs/secret/", "^refs/a", "!^refs/a", "HEAD", "refs"}) {
    EXPECT_EQ(Refusal("receive.hiderefs", name), "") << name;
  }
}

TEST(ConfigVariablesTest, NothingThatRunsAProgramOrOpensAPathIsTold) {
  for (const char* name : {"core.sshcommand",
                           "uploadpack.packobjectshook",
                           "core.fsmonitor",
                           "include.path",
                           "includeif.gitdir:/.path",
                           "alias.upload-pack",
                           "alias.pack-objects",
                           "core.hookspath",
                           "core.gitproxy",
                           "core.pager",
                           "core.editor",
                           "core.askpass",
                           "core.attributesfile",
                           "core.excludesfile",
                           "core.worktree",
                           "core.alternaterefscommand",
                           "core.alternaterefsprefixes",
                           "credential.helper",
                           "diff.external",
                           "diff.x.command",
                           "diff.x.textconv",
                           "filter.x.clean",
                           "filter.x.smudge",
                           "filter.x.process",
                           "extensions.partialclone",
                           "extensions.objectformat",
                           "extensions.worktreeconfig",
                           "remote.origin.url",
                           "remote.origin.uploadpack",
                           "remote.origin.promisor",
                           "url.ext::sh.insteadof",
                           "protocol.ext.allow",
                           "gpg.program",
                           "trace2.normaltarget",
                           "trace2.eventtarget",
                           "safe.directory",
                           "core.bare",
                           "core.repositoryformatversion",
                           "pager.upload-pack",
                           "receive.fsck.skiplist",
                           "gc.recentobjectshook"}) {
    for (const char* value : {"true", "1", "/bin/sh", ""}) {
      EXPECT_EQ(ValueForUploadPack(name, value), std::nullopt) << name;
      EXPECT_NE(Refusal(name, value), "") << name;
    }
  }
}

TEST(ConfigVariablesTest, NoValueBreaksOutOfItsLine) {
  for (const char* value : {"9\n[core]\n\tsshCommand = /bin/sh", "9\n", "9 # ", "true\n",
                            "\"true\"", "9\\\n", "--1", "9mm", "m", "yes ", "TRUE; touch /tmp/x"}) {
    for (const char* name : {"core.compression", "uploadpackfilter.allow", "transfer.hiderefs"}) {
      EXPECT_EQ(ValueForUploadPack(name, value), std::nullopt) << name << " = " << value;
    }
  }
}

}  // namespace
}  // namespace quorate::git
