#include "service/push/push_policy.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace quorate::service {
namespace {

const git::ObjectId kNone = git::ObjectId::Zero(git::ObjectFormat::kSha1);
const git::ObjectId kOld =
    *git::ObjectId::FromRaw(git::ObjectFormat::kSha1, std::string(20, '\x01'));
const git::ObjectId kNew =
    *git::ObjectId::FromRaw(git::ObjectFormat::kSha1, std::string(20, '\x02'));

git::PushCommand Command(const std::string& ref, const git::ObjectId& from,
                         const git::ObjectId& to) {
  return {.old_id = from, .new_id = to, .ref = ref};
}

class PushPolicyTest : public ::testing::Test {
 protected:
  // Returns the reason of the refusal, with main as the current branch. "" if the command is
  // allowed.
  std::string Validate(const std::vector<git::ConfigEntry>& config,
                       const git::PushCommand& command) {
    const IsAncestor is_ancestor = [this](const git::ObjectId& ancestor,
                                          const git::ObjectId& descendant) {
      EXPECT_EQ(ancestor, kOld);
      EXPECT_EQ(descendant, kNew);
      walks_ += 1;
      return forward_;
    };
    const PolicyVerdict verdict = ValidateByPolicy(git::ParseRepositorySettings(config), command,
                                                   "refs/heads/main", is_ancestor)
                                      .value();
    message_ = verdict.message;
    return std::string(verdict.refusal);
  }

  Result<bool> forward_ = false;
  int walks_ = 0;
  std::string message_;
};

TEST_F(PushPolicyTest, WithoutConfigurationOnlyTheCurrentBranchIsProtected) {
  EXPECT_EQ(Validate({}, Command("refs/heads/main", kOld, kNew)), "");
  EXPECT_EQ(Validate({}, Command("refs/heads/side", kOld, kNone)), "");
  EXPECT_EQ(Validate({}, Command("refs/heads/main", kOld, kNone)),
            "deletion of the current branch prohibited");
  EXPECT_EQ(message_, "error: refusing to delete the current branch: refs/heads/main\n");
  EXPECT_EQ(walks_, 0);
}

TEST_F(PushPolicyTest, DenyDeletesKeepsBranches) {
  const std::vector<git::ConfigEntry> config = {{"receive.denydeletes", {"true"}}};
  EXPECT_EQ(Validate(config, Command("refs/heads/side", kOld, kNone)), "deletion prohibited");
  EXPECT_EQ(Validate(config, Command("refs/tags/v1", kOld, kNone)), "");
  EXPECT_EQ(Validate(config, Command("refs/heads/side", kOld, kNew)), "");
}

TEST_F(PushPolicyTest, DenyDeleteCurrentHasThreeActions) {
  const git::PushCommand command = Command("refs/heads/main", kOld, kNone);
  EXPECT_EQ(Validate({{"receive.denydeletecurrent", {"ignore"}}}, command), "");
  EXPECT_EQ(message_, "");
  EXPECT_EQ(Validate({{"receive.denydeletecurrent", {"warn"}}}, command), "");
  EXPECT_EQ(message_, "warning: deleting the current branch\n");
  EXPECT_NE(Validate({{"receive.denydeletecurrent", {"refuse"}}}, command), "");
}

TEST_F(PushPolicyTest, DenyNonFastForwardsLooksAtBranchesThatMove) {
  const std::vector<git::ConfigEntry> config = {{"receive.denynonfastforwards", {"true"}}};
  EXPECT_EQ(Validate(config, Command("refs/heads/main", kOld, kNew)), "non-fast-forward");
  EXPECT_EQ(message_, "error: denying non-fast-forward refs/heads/main (you should pull first)\n");
  EXPECT_EQ(Validate(config, Command("refs/tags/v1", kOld, kNew)), "");
  EXPECT_EQ(Validate(config, Command("refs/heads/new", kNone, kNew)), "");
  EXPECT_EQ(walks_, 1);
  forward_ = true;
  EXPECT_EQ(Validate(config, Command("refs/heads/main", kOld, kNew)), "");
  forward_ = Error(Code::kNotFound, "no such commit");  // The transaction will find the conflict.
  EXPECT_EQ(Validate(config, Command("refs/heads/main", kOld, kNew)), "");
}

TEST_F(PushPolicyTest, HiddenReferencesCannotBeWritten) {
  const std::vector<git::ConfigEntry> config = {{"transfer.hiderefs", {"refs/secret"}},
                                                {"uploadpack.hiderefs", {"refs/heads"}}};
  EXPECT_EQ(Validate(config, Command("refs/secret/x", kNone, kNew)), "deny updating a hidden ref");
  EXPECT_EQ(Validate(config, Command("refs/secret/x", kOld, kNone)), "deny deleting a hidden ref");
  EXPECT_EQ(Validate(config, Command("refs/heads/main", kOld, kNew)), "");
}

}  // namespace
}  // namespace quorate::service
