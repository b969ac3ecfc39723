#include "cli/lfs/bucket_commands.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "base/byte_size.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"
#include "env/wait.h"

namespace quorate::cli {
namespace {

constexpr const char* kLfsBucketPath = "/api/v1/lfs/bucket";

std::string DescribeLfsFiles(const Json& status, const char* files, const char* bytes) {
  return fmt::format("{} ({})", Quantity(NumberOf(status, files), "file", "files"),
                     ReadableSize(NumberOf(status, bytes)));
}

std::string SummarizeLfsBucket(const Json& status) {
  return fmt::format("LFS: {} in {}, {} on the disks{}.",
                     DescribeLfsFiles(status, "files_in_bucket", "bytes_in_bucket"),
                     MemberOf(status, "target").is_null() ? "a bucket" : Text(status, "target"),
                     DescribeLfsFiles(status, "files_on_disks", "bytes_on_disks"),
                     status.value("recall", false) ? "; a recall is in force" : "");
}

void PrintLfsBucketFaults(const Json& status) {
  if (const std::uint64_t unread = NumberOf(status, "unread_repositories"); unread > 0) {
    Print("{} could not be counted.\n", Quantity(unread, "repository", "repositories"));
  }
  for (const Json& problem : MemberOf(status, "problems")) {
    Print("{}\n", problem.get<std::string>());
  }
  for (const Json& file : MemberOf(status, "damaged_list")) {
    Print("missing or damaged: {} in {}\n", Text(file, "oid"), List(file, "repositories"));
  }
}

}  // namespace

void PrintLfsBucketSummary(ApiClient& client) {
  const Result<Json> status = Ask(client, "GET", kLfsBucketPath);
  if (status) {
    Print("\n{}\n", SummarizeLfsBucket(*status));
  } else if (status.error().code() != Code::kPermissionDenied) {
    Print("\nThe state of the LFS bucket is unknown: {}.\n", status.error().message());
  }
}

Status LfsBucketStatus(ApiClient& client, const LfsBucketArguments& arguments) {
  const Json status = QUORATE_TRY(Ask(client, "GET", kLfsBucketPath));
  if (arguments.json) {
    PrintJson(status);
    return Ok();
  }
  Print("{}\n", SummarizeLfsBucket(status));
  if (MemberOf(status, "target").is_null()) {
    Print("This node has no lfs.target.\n");
  }
  if (const std::uint64_t unused = NumberOf(status, "unused_copies"); unused > 0) {
    Print("{} that no repository needs will be deleted after lfs.grace.\n",
          Quantity(unused, "copy", "copies"));
  }
  PrintLfsBucketFaults(status);
  return Ok();
}

Status LfsBucketRecall(ApiClient& client, const LfsBucketArguments& arguments) {
  using namespace std::chrono_literals;
  QUORATE_TRY(Ask(client, "PATCH", kLfsBucketPath, R"({"recall":true})"));
  if (arguments.no_wait) {
    Print("the recall has begun; `quorate lfs bucket status` shows its progress\n");
    return Ok();
  }
  auto progressed = std::chrono::steady_clock::now();
  for (std::uint64_t left = 0;;) {
    const auto begun = std::chrono::steady_clock::now();
    const Json status = QUORATE_TRY(Ask(client, "GET", kLfsBucketPath));
    const bool is_complete = NumberOf(status, "unread_repositories") == 0;
    if (is_complete &&
        NumberOf(status, "files_in_bucket") + NumberOf(status, "files_in_transit") == 0) {
      Print("all LFS files are on the disks, and stay there until `quorate lfs bucket resume`\n");
      return Ok();
    }
    if (std::exchange(left, NumberOf(status, "files_in_bucket")) !=
        NumberOf(status, "files_in_bucket")) {
      progressed = begun;
      Print("{} to go\n", DescribeLfsFiles(status, "files_in_bucket", "bytes_in_bucket"));
    } else if (begun - progressed > 1min &&
               (!is_complete || !MemberOf(status, "problems").empty())) {
      PrintLfsBucketFaults(status);
      return Error(Code::kUnavailable,
                   "the recall makes no progress. It continues by itself when the cause is gone");
    }
    env::Sleep(1s + 4 * (std::chrono::steady_clock::now() -
                         begun));  // Each answer reads the keys of all files.
  }
}

Status LfsBucketResume(ApiClient& client, const LfsBucketArguments& /*arguments*/) {
  QUORATE_TRY(Ask(client, "PATCH", kLfsBucketPath, R"({"recall":false})"));
  Print("LFS files move to the bucket\n");
  return Ok();
}

Status LfsBucketAdopt(ApiClient& client, const LfsBucketArguments& /*arguments*/) {
  const Json answer = QUORATE_TRY(Ask(client, "POST", std::string(kLfsBucketPath) + "/adopt"));
  Print(
      "the cluster uses {}. Files that it lacks come from the archive, if there is one. To undo "
      "this, set the former target and repeat the command\n",
      Text(answer, "target"));
  return Ok();
}

}  // namespace quorate::cli
