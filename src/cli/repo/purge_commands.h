// The commands `quorate repo purge` and `quorate repo purged`.
//
// The server only lists the relatives of a repository. The command then asks or purges each with a request of its own,
// which finds a replica and is authorized like any other.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct PurgeArguments {
  std::string name;
  std::vector<std::string> objects;
  bool family = false;
  bool json = false;
};

// Fails if the repository may keep an object on some node, or with `family` if a relative may.
Status RepoPurge(ApiClient& client, const PurgeArguments& arguments);
Status RepoPurgedList(ApiClient& client, const PurgeArguments& arguments);
Status RepoPurgedLift(ApiClient& client, const PurgeArguments& arguments);

}  // namespace quorate::cli
