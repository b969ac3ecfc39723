#include "git/config/config_value.h"

#include <gtest/gtest.h>

#include <string>

#include "git/testing/git_repo.h"

namespace quorate::git {
namespace {

// Returns the value that the installed git reads from the same text; empty if git refuses it.
std::string AskGit(GitRepo& repo, const std::string& type, const std::string& value) {
  const GitOutcome outcome =
      repo.Run({"-c", "a.b=" + value, "config", "--type=" + type, "--get", "a.b"});
  return outcome.status == 0 ? outcome.out.substr(0, outcome.out.find('\n')) : "";
}

TEST(ConfigValueTest, BooleansAreReadAsGitReadsThem) {
  GitRepo repo;
  for (const char* value :
       {"true", "TRUE", "yes", "On",    "false", "No",    "off", "",   "0",     "1", "-1", "2k",
        "0x0",  "00",   "t",   "maybe", " true", "true ", "1 ",  "3g", "truee", "k", "+1", "1kk"}) {
    const std::optional<bool> ours = ParseConfigBool(value);
    EXPECT_EQ(ours ? (*ours ? "true" : "false") : "", AskGit(repo, "bool", value))
        << "'" << value << "'";
  }
}

TEST(ConfigValueTest, IntegersAreReadAsGitReadsThem) {
  GitRepo repo;
  for (const char* value : {"0",
                            "7",
                            "-7",
                            "+7",
                            " 7",
                            "7 ",
                            "010",
                            "0x10",
                            "1k",
                            "1K",
                            "5m",
                            "2G",
                            "1t",
                            "1kb",
                            "k",
                            "",
                            "seven",
                            "9223372036854775807",
                            "9223372036854775808",
                            "8589934592g",
                            "8589934591g",
                            "-1k",
                            "1.5k",
                            "1 k"}) {
    const std::optional<std::int64_t> ours = ParseConfigInteger(value);
    EXPECT_EQ(ours ? std::to_string(*ours) : "", AskGit(repo, "int", value)) << "'" << value << "'";
  }
}

}  // namespace
}  // namespace quorate::git
