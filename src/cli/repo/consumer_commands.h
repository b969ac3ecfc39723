// The commands `quorate repo follow` and `quorate repo consumer ...`, for readers of a repository's
// changes.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct FollowArguments {
  std::string name;
  std::string consumer;
  bool once = false;  // Stop when there is nothing more to read.
};
// Prints each change as a line of JSON, and acknowledges the changes that were written to standard
// output. The reader thus sees each change at least once, even after a crash. kNotFound: no such
// consumer, or it was cut off.
Status RepoFollow(ApiClient& client, const FollowArguments& arguments);

Status ConsumerList(ApiClient& client, const std::string& name, bool json);
Status ConsumerCreate(ApiClient& client, const std::string& name, const std::string& consumer);
Status ConsumerRemove(ApiClient& client, const std::string& name, const std::string& consumer);

}  // namespace quorate::cli
