// The sequences of calls that `gitaly-backup` makes. Real Git stands in for Gitaly, which runs it for these RPCs.
#include <gmock/gmock.h>

#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "gitlab/testing/project_world.h"

namespace quorate::gitlab {
namespace {

class BackupTest : public ProjectTest, public ::testing::WithParamInterface<git::ObjectFormat> {
 protected:
  using Refs = std::map<std::string, std::string>;
  struct Step {
    Refs refs;
    std::string bundle{};  // Empty: the client has created no file.
  };

  BackupTest() : ProjectTest(GetParam()) {
    Commit("main", "first", {{"a", "1"}});
    git_.Output({"branch", "old", "main"});
    Tag("v1", "main");
  }

  void Tag(const std::string& name, const std::string& target) {
    git_.Output({"-c", "user.name=Ann", "-c", "user.email=ann@example.org", "tag", "-m", name, name,
                 target});
  }
  void WorkForADay() {
    Tag("v2", "main");
    Tag("of-a-blob", "main:a");
    git_.Output({"tag", "light", "main"});  // No increment has it, because its commit is old.
    git_.Output({"branch", "-D", "old"});
    Commit("main", "second", {{"a", "2"}});
    git_.Output({"update-ref", "refs/keep-around/x", Commit("side", "kept", {{"b", "1"}})});
    git_.Output({"symbolic-ref", "HEAD", "refs/heads/side"});
  }

  Refs List(const std::string& path) {
    auto request = About<gitaly::ListRefsRequest>(path);
    request.set_head(true);
    request.add_patterns("refs/");
    const auto listed = Call("RefService/ListRefs", request).As<gitaly::ListRefsResponse>();
    Refs refs;
    for (const auto& ref : listed.references()) {
      refs[ref.name()] = ref.target();
    }
    return refs;
  }
  TestAnswer AskFormat(const std::string& path) {
    return Call("RepositoryService/ObjectFormat", About<gitaly::ObjectFormatRequest>(path));
  }

  // Adds a step with the present state of `git_`, which the node bundles.
  void BackUp() {
    Load();
    format_ = AskFormat("project.git").As<gitaly::ObjectFormatResponse>().format();
    auto head = About<gitaly::FindDefaultBranchNameRequest>();
    head.set_head_only(true);
    head_ = Call("RefService/FindDefaultBranchName", head)
                .As<gitaly::FindDefaultBranchNameResponse>()
                .name();
    const Refs refs = List("project.git");
    const TestAnswer bundle = steps_.empty() ? Call("RepositoryService/CreateBundle",
                                                    About<gitaly::CreateBundleRequest>())
                                             : AskForIncrement(steps_.back().refs);
    EXPECT_THAT(bundle.verdict(), ::testing::MatchesRegex("OK|FailedPrecondition.*"));
    steps_.push_back({refs, bundle.data()});
    EXPECT_EQ(
        Call("RepositoryService/GetCustomHooks", About<gitaly::GetCustomHooksRequest>()).verdict(),
        "OK");
  }
  TestAnswer AskForIncrement(const Refs& known) {
    auto first = About<gitaly::CreateBundleFromRefListRequest>();
    auto second = first;
    first.add_patterns("--all");
    for (const auto& ref : known) {
      second.add_patterns("^" + ref.second);
    }
    return Call("RepositoryService/CreateBundleFromRefList", first, second);
  }
  // The same, but Git bundles.
  void BackUpWithGit() {
    std::string known;
    for (const auto& ref : steps_.empty() ? Refs() : steps_.back().refs) {
      known += "^" + ref.second + "\n";
    }
    BackUp();
    steps_.back().bundle =
        git_.Run({"bundle", "create", "-", "--ignore-missing", "--all", "--stdin"}, known).out;
  }

  TestAnswer Fetch(const std::string& path, const std::string& bundle) {
    auto first = About<gitaly::FetchBundleRequest>(path);
    gitaly::FetchBundleRequest second;
    first.set_data(bundle.substr(0, bundle.find("PACK")));
    second.set_data(bundle.substr(first.data().size()));
    return Call("RepositoryService/FetchBundle", first, second);
  }
  bool ResetRefs(const std::string& path) {
    const Refs present = List(path);
    Refs wanted = steps_.back().refs;
    for (const auto& [name, id] : present) {
      wanted.emplace(name, std::string(id.size(), '0'));
    }
    std::vector<std::string> messages;
    auto request = About<gitaly::UpdateReferencesRequest>(path);
    for (const auto& [name, id] : wanted) {
      if (name != "HEAD" && (!present.contains(name) || present.at(name) != id)) {
        request.add_updates()->set_reference(name);
        request.mutable_updates(0)->set_new_object_id(id);
        messages.push_back(request.SerializeAsString());
        request.Clear();
      }
    }
    return messages.empty() ||
           client_->Call("RefService/UpdateReferences", messages).verdict() == "OK";
  }
  // The client sends bundles only if the references alone cannot be set.
  void ExpectRestored(const std::string& path) {
    if (AskFormat(path).status.code == grpc::StatusCode::kNotFound) {
      auto create = About<gitaly::CreateRepositoryRequest>(path);
      create.set_object_format(format_);
      ASSERT_EQ(Call("RepositoryService/CreateRepository", create).verdict(), "OK");
    }
    if (!ResetRefs(path)) {
      for (const Step& step : steps_) {
        ASSERT_EQ(Fetch(path, step.bundle).verdict(), "OK");
      }
      EXPECT_TRUE(ResetRefs(path));
    }
    auto head = About<gitaly::WriteRefRequest>(path);
    head.set_ref("HEAD");
    head.set_revision(head_);
    EXPECT_EQ(Call("RepositoryService/WriteRef", head).verdict(), "OK");
    EXPECT_EQ(List(path), steps_.back().refs);
    EXPECT_EQ(Call("RepositoryService/Fsck", About<gitaly::FsckRequest>(path))
                  .As<gitaly::FsckResponse>()
                  .error(),
              "");
  }
  void ExpectRestoredByGit() {
    git::GitRepo copy(GetParam());
    const std::string file = folder_.path() + "/step.bundle";
    for (const Step& step : steps_) {
      std::ofstream(file) << step.bundle;
      const git::GitOutcome fetched = copy.Run({"fetch", "--no-auto-gc", file, "+refs/*:refs/*"});
      ASSERT_EQ(fetched.status, 0) << fetched.err;
    }
    std::string tips;
    for (const auto& ref : steps_.back().refs) {
      tips += ref.second + "\n";
    }
    EXPECT_EQ(copy.Run({"rev-list", "--objects", "--stdin"}, tips).status, 0);
  }

  std::vector<Step> steps_;
  gitaly::ObjectFormat format_{};
  std::string head_;
};

TEST_P(BackupTest, IncrementsRestoreHereAndInGit) {
  BackUp();
  BackUp();
  EXPECT_THAT(steps_.back().bundle, ::testing::EndsWith("\n\n"));
  WorkForADay();
  BackUp();
  EXPECT_THAT(steps_.back().bundle, ::testing::Not(::testing::HasSubstr("refs/tags/v1")));
  ExpectRestored("copy.git");
  ExpectRestoredByGit();
}

TEST_P(BackupTest, IncrementsOfGitRestore) {
  BackUpWithGit();
  BackUpWithGit();
  WorkForADay();
  BackUpWithGit();
  ExpectRestored("copy.git");
}

TEST_P(BackupTest, ARestoreMovesAnExistingProjectForwardAndBack) {
  BackUp();
  ExpectRestored("copy.git");
  WorkForADay();
  BackUp();
  ExpectRestored("copy.git");
  steps_.pop_back();
  head_ = "refs/heads/main";
  ExpectRestored("copy.git");
}

// The last step also excludes a commit that the project no longer has.
TEST_P(BackupTest, ABranchMayBecomeAFolderAndABranchAgain) {
  BackUp();
  git_.Output({"branch", "-D", "old"});
  Commit("old/new", "below", {{"b", "1"}});
  BackUp();
  git_.Output({"branch", "-D", "old/new"});
  Commit("old", "above", {{"b", "2"}});
  BackUp();
  ExpectRestored("copy.git");
}

TEST_P(BackupTest, ABundleKeepsOtherReferencesAndNeedsAPackForItsOwn) {
  BackUp();
  const std::string first = steps_.back().bundle;
  EXPECT_THAT(Fetch("project.git", first.substr(0, first.find("PACK"))).verdict(),
              ::testing::HasSubstr("cut off"));
  git_.Output({"branch", "ol", "main"});
  git_.Output({"branch", "older/x", "main"});
  BackUp();
  EXPECT_EQ(Fetch("project.git", first).verdict(), "OK");
  EXPECT_EQ(Fetch("project.git", steps_.back().bundle).verdict(), "OK");
  EXPECT_EQ(List("project.git"), steps_.back().refs);
}

INSTANTIATE_TEST_SUITE_P(Formats, BackupTest,
                         ::testing::Values(git::ObjectFormat::kSha1, git::ObjectFormat::kSha256),
                         [](const auto& test) { return std::string(git::FormatName(test.param)); });

}  // namespace
}  // namespace quorate::gitlab
