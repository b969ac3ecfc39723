#include "gitlab/unknown_fields.h"

#include <gmock/gmock.h>

#include <cstddef>
#include <string>

#include "gitlab/schema.h"
#include "gitlab/self_check.h"
#include "gitlab/testing/project_world.h"

namespace quorate::gitlab {
namespace {

// A field with the value 1. REQUIRES: 16 <= number < 2048.
std::string FieldNumbered(int number) {
  return {static_cast<char>(number << 3 | 0x80), static_cast<char>(number >> 4), 1};
}

TEST(SchemaTest, FindsFieldsAndEnumValuesAtAnyDepth) {
  gitaly::UserCommitFilesRequest request;
  auto& header = *request.mutable_action()->mutable_header();
  ASSERT_TRUE(header.ParseFromString(FieldNumbered(91)));
  header.set_action(static_cast<gitaly::UserCommitFilesActionHeader::ActionType>(-7));
  const std::string bytes = request.SerializeAsString() + FieldNumbered(90);
  EXPECT_THAT(FindUnknownParts("OperationService/UserCommitFiles", bytes),
              ::testing::ElementsAre("field 90 of UserCommitFilesRequest",
                                     "field 91 of UserCommitFilesActionHeader",
                                     "value -7 of UserCommitFilesActionHeader.action"));
  for (std::size_t size = 0; size < request.ByteSizeLong(); ++size) {
    EXPECT_THAT(FindUnknownParts("OperationService/UserCommitFiles", bytes.substr(0, size)),
                ::testing::IsEmpty());
  }
}

TEST(SchemaTest, FindsAValueInAPackedListAndAFieldOfAnotherType) {
  gitaly::FindChangedPathsRequest request;
  request.add_diff_filters(static_cast<gitaly::FindChangedPathsRequest::DiffStatus>(1));
  request.add_diff_filters(static_cast<gitaly::FindChangedPathsRequest::DiffStatus>(70));
  EXPECT_THAT(
      FindUnknownParts("DiffService/FindChangedPaths", request.SerializeAsString() + "\x08\x01"),
      ::testing::ElementsAre("field 1 of FindChangedPathsRequest",
                             "value 70 of FindChangedPathsRequest.diff_filters"));
}

TEST(SchemaTest, KnowsMapsTimesTextsAndRetiredFields) {
  gitaly::CommitDiffRequest diff;
  (*diff.mutable_max_patch_bytes_for_file_extension())[".md"] = 1;
  diff.add_paths(FieldNumbered(90));
  EXPECT_THAT(FindUnknownParts("DiffService/CommitDiff", diff.SerializeAsString()),
              ::testing::IsEmpty());
  gitaly::ListCommitsRequest log;
  log.mutable_after()->set_nanos(1);
  EXPECT_THAT(FindUnknownParts("CommitService/ListCommits", log.SerializeAsString()),
              ::testing::IsEmpty());
  const std::string chunked_response = {4 << 3, 1};
  EXPECT_THAT(FindUnknownParts("RepositoryService/SearchFilesByContent", chunked_response),
              ::testing::IsEmpty());
}

TEST(UnknownFieldsTest, AFloodIsBoundedAndHidesNoOtherRpc) {
  env::RecordingLogger logger;
  env::FakeMetrics metrics;
  UnknownFields fields(logger, metrics);
  std::string all;
  for (int number = 100; number < 216; ++number) {
    fields.Examine("RefService/ListRefs", FieldNumbered(number));
    all += FieldNumbered(number);
  }
  EXPECT_EQ(FindUnknownParts("RefService/ListRefs", all).size(), kUnknownPartsMax);
  EXPECT_EQ(logger.lines().size(), UnknownFields::kNamedPerRpcMax + 1);
  fields.Examine("RefService/RefExists", FieldNumbered(90));
  EXPECT_THAT(fields.Describe(),
              ::testing::ElementsAre(::testing::HasSubstr("further fields (100 times)"),
                                     ::testing::HasSubstr("field 90 of RefExistsRequest (once)")));
}

TEST_F(ProjectTest, AnUnknownFieldOfALaterMessageIsLoggedCountedAndChecked) {
  Commit("main", "first", {{"a", "1"}});
  Load();
  const std::string rpc = "RepositoryService/CreateBundleFromRefList";
  auto first = About<gitaly::CreateBundleFromRefListRequest>();
  first.add_patterns("main");
  EXPECT_EQ(client_->Call(rpc, {first.SerializeAsString(), FieldNumbered(90), FieldNumbered(90)})
                .verdict(),
            "OK");
  EXPECT_EQ(world_.logger.Count("field 90 of CreateBundleFromRefListRequest"), 1);
  EXPECT_EQ(world_.metrics.Value("quorate_gitlab_unknown_fields_total", {{"rpc", rpc}}), 2);
  EXPECT_THAT(CheckSelf(&options_, clock_, "salt", server_->DescribeUnknownFields()),
              ::testing::HasSubstr(rpc + " was called with the unknown field 90"));
}

TEST(SelfCheckTest, NoticesANewerGitLab) {
  const auto is_newer = [](int major, int minor) {
    const http_client::LoopbackServer rails([&](const std::string& /*request*/) {
      return http_client::LoopbackServer::Reply{
          .body = fmt::format(R"({{"gitlab_version":"{}.{}.2-ee"}})", major, minor)};
    });
    const GitLabOptions options{.rails = {.url = rails.url(), .secret = "secret"}};
    return CheckSelf(&options, env::PosixClock(), "salt").find(R"("gitlab_is_newer":true)") !=
           std::string::npos;
  };
  EXPECT_FALSE(is_newer(kKnownMajorVersion - 1, 11));
  EXPECT_FALSE(is_newer(kKnownMajorVersion, kKnownMinorVersion));
  EXPECT_TRUE(is_newer(kKnownMajorVersion, kKnownMinorVersion + 10));
  EXPECT_TRUE(is_newer(kKnownMajorVersion + 1, 0));
}

}  // namespace
}  // namespace quorate::gitlab
