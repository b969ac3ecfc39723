// The fields and error details that the protocol has gained between GitLab 18.9 and 19.5.
#include <gmock/gmock.h>

#include <atomic>
#include <string>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "gitlab/testing/project_world.h"
#include "txn/testing/await_commit.h"

namespace quorate::gitlab {
namespace {

class NewFieldsTest : public ProjectTest {
 protected:
  void SetUp() override {
    ProjectTest::SetUp();
    Commit("main", "add", {{"old", "text\n"}, {"z.d/f", "1\n"}});
    tips_["side"] =
        Commit("main", "rename\n\nChangelog: fixed\n", {{"old", ""}, {"new", "text\n"}});
    Commit("main", "ours", {{"z/f", "index 1\n"}, {"z/binary", std::string(1, '\0')}});
    Commit("side", "theirs", {{"z/f", "2\n"}});
    Commit("empty", "nothing", {});
    Load();
  }

  // Of all pages, as "PATH:SUBJECT".
  std::vector<std::string> ListTree(gitaly::GetTreeEntriesRequest request, int limit) {
    request.set_revision("main");
    request.set_path(".");
    request.mutable_pagination_params()->set_limit(limit);
    std::vector<std::string> entries;
    do {
      const auto page =
          Call("CommitService/GetTreeEntries", request).As<gitaly::GetTreeEntriesResponse>();
      for (const gitaly::TreeEntry& entry : page.entries()) {
        entries.push_back(entry.path() + ":" + entry.last_commit().subject());
      }
      request.mutable_pagination_params()->set_page_token(page.pagination_cursor().next_cursor());
    } while (!request.pagination_params().page_token().empty());
    return entries;
  }
};

TEST_F(NewFieldsTest, TreeEntriesHaveTheirLastCommits) {
  auto request = About<gitaly::GetTreeEntriesRequest>();
  request.set_with_last_commit(true);
  request.set_recursive(true);
  for (const int limit : {-1, 2}) {
    EXPECT_THAT(ListTree(request, limit),
                ::testing::ElementsAre("new:rename", "z.d:add", "z.d/f:add", "z:ours",
                                       "z/binary:ours", "z/f:ours"));
  }
}

TEST_F(NewFieldsTest, FoldersComeFirstInTheOrderOfTheirBytes) {
  auto request = About<gitaly::GetTreeEntriesRequest>();
  request.set_sort(gitaly::GetTreeEntriesRequest::TREES_FIRST_FILESYSTEM);
  for (const int limit : {-1, 1}) {
    EXPECT_THAT(ListTree(request, limit), ::testing::ElementsAre("z:", "z.d:", "new:"));
  }
}

TEST_F(NewFieldsTest, ListCommitsParsesTrailersAndFollowsARenameAcrossPages) {
  auto request = About<gitaly::ListCommitsRequest>();
  request.add_revisions("main");
  request.add_paths("new");
  request.set_trailers(true);
  request.set_follow(true);
  request.mutable_pagination_params()->set_limit(1);
  const auto first = Call("CommitService/ListCommits", request).As<gitaly::ListCommitsResponse>();
  ASSERT_EQ(first.commits_size(), 1);
  ASSERT_EQ(first.commits(0).trailers_size(), 1);
  EXPECT_EQ(first.commits(0).trailers(0).key(), "Changelog");
  request.mutable_pagination_params()->set_page_token(first.pagination_cursor().next_cursor());
  const auto second = Call("CommitService/ListCommits", request).As<gitaly::ListCommitsResponse>();
  ASSERT_EQ(second.commits_size(), 1);
  EXPECT_EQ(second.commits(0).subject(), "add");
  request.set_reverse(true);
  EXPECT_EQ(Call("CommitService/ListCommits", request).status.code,
            grpc::StatusCode::kInvalidArgument);
}

TEST_F(NewFieldsTest, TheWholeDiffIsHashedWithoutPositions) {
  auto request = About<gitaly::GetPatchIDRequest>();
  request.set_old_revision("main~");
  request.set_new_revision("main");
  request.set_whole_diff_hash(true);
  const std::string hashed =
      "diff --git a/z/binary b/z/binary\nnew file mode 100644\n" + std::string(40, '0') +
      git_.Output({"rev-parse", "main:z/binary"}) +
      "diff --git a/z/f b/z/f\nnew file mode 100644\n--- /dev/null\n+++ b/z/f\n+index 1\n";
  EXPECT_EQ(Call("DiffService/GetPatchID", request).As<gitaly::GetPatchIDResponse>().patch_id(),
            Sha256(hashed).ToHex());
  request.set_old_revision("main");
  EXPECT_EQ(Call("DiffService/GetPatchID", request).status.code,
            grpc::StatusCode::kFailedPrecondition);
}

TEST_F(NewFieldsTest, ARemoteIsSoughtAtTheAddressThatGitLabHasChecked) {
  std::atomic<bool> visited = false;
  const auto answer = [&visited](const std::string& /*request*/) {
    visited = true;
    return http_client::LoopbackServer::Reply{.status = 404};
  };
  // The name leads to `rails_`.
  const http_client::LoopbackServer checked(answer, {.host = "127.0.0.2", .port = rails_.port()});
  ASSERT_TRUE(checked.listens());
  gitaly::FindRemoteRepositoryRequest request;
  request.set_remote(fmt::format("http://localhost:{}/x.git", rails_.port()));
  request.set_resolved_address("127.0.0.2");
  EXPECT_EQ(Call("RemoteService/FindRemoteRepository", request).verdict(), "OK");
  EXPECT_TRUE(visited);
}

TEST_F(NewFieldsTest, AMergeToAReferenceNamesItsConflicts) {
  auto request = ByAnn<gitaly::UserMergeToRefRequest>();
  request.set_source_sha(tips_["side"]);
  request.set_first_parent_ref("refs/heads/main");
  request.set_target_ref("refs/merge-requests/1/merge");
  const auto detail =
      Call("OperationService/UserMergeToRef", request).DetailAs<gitaly::UserMergeToRefError>();
  EXPECT_THAT(detail.merge_conflict().conflicting_files(), ::testing::ElementsAre("z/f"));
  EXPECT_THAT(detail.merge_conflict().conflicting_commit_ids(),
              ::testing::ElementsAre(tips_["main"], tips_["side"]));
}

TEST_F(NewFieldsTest, AnArchiveNamesWhatIsMissing) {
  auto request = About<gitaly::GetArchiveRequest>();
  const auto refusal = [&] {
    return Call("RepositoryService/GetArchive", request).DetailAs<gitaly::GetArchiveError>();
  };
  request.set_commit_id("empty");
  EXPECT_TRUE(refusal().has_empty_root_tree());
  request.set_commit_id("main");
  request.add_exclude("new");
  request.add_exclude("./old");
  EXPECT_EQ(refusal().exclude_path_not_found().index(), 1U);
  EXPECT_EQ(refusal().exclude_path_not_found().path(), "./old");
  request.set_path("absent");
  EXPECT_EQ(refusal().archive_path_not_found().path(), "absent");
}

TEST_F(NewFieldsTest, RefExistsNamesAMissingObject) {
  const auto repository = world_.Find("gitlab/default/project").value();
  const git::ObjectId lost =
      git::ObjectId::FromHex(repository->format(), std::string(40, '1')).value();
  txn::Transaction damage = repository->transactions().Begin({}).value();
  ASSERT_TRUE(
      damage.StageRef({.repository = repository->id(),
                       .name = "refs/heads/lost",
                       .expected = {},
                       .value = txn::RefValue{.id = lost, .peeled = std::nullopt, .symref = ""}}));
  ASSERT_TRUE(txn::AwaitCommit(repository->transactions(), std::move(damage)));
  auto request = About<gitaly::RefExistsRequest>();
  request.set_ref("refs/heads/main");
  EXPECT_TRUE(Call("RefService/RefExists", request).As<gitaly::RefExistsResponse>().value());
  request.set_ref("refs/heads/lost");
  const auto detail = Call("RefService/RefExists", request).DetailAs<gitaly::RefExistsError>();
  EXPECT_EQ(detail.unresolvable_reference().oid(), lost.ToHex());
}

TEST_F(NewFieldsTest, FieldsAboutGitalysFilesAreAcceptedWithoutAWarning) {
  auto create = About<gitaly::CreateRepositoryRequest>("new.git");
  create.set_reference_backend(gitaly::REFERENCE_BACKEND_REFTABLE);
  EXPECT_EQ(Call("RepositoryService/CreateRepository", create).verdict(), "OK");
  auto check = About<gitaly::FsckRequest>();
  check.set_repo_only(true);
  EXPECT_EQ(Call("RepositoryService/Fsck", check).As<gitaly::FsckResponse>().error(), "");
  EXPECT_THAT(server_->DescribeUnknownFields(), ::testing::IsEmpty());
}

}  // namespace
}  // namespace quorate::gitlab
