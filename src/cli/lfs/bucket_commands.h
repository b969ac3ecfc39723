// `quorate lfs bucket`: where the LFS files of all repositories are.
#pragma once

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct LfsBucketArguments {
  bool json = false;
  bool no_wait = false;
};

// Prints the line for `quorate cluster status`.
void PrintLfsBucketSummary(ApiClient& client);

Status LfsBucketStatus(ApiClient& client, const LfsBucketArguments& arguments);
// Waits until the bucket has no file of a repository. Fails if a fault has stopped the progress for a minute.
Status LfsBucketRecall(ApiClient& client, const LfsBucketArguments& arguments);
Status LfsBucketResume(ApiClient& client, const LfsBucketArguments& arguments);
Status LfsBucketAdopt(ApiClient& client, const LfsBucketArguments& arguments);

}  // namespace quorate::cli
