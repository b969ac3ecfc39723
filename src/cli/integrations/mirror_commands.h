// The commands `quorate mirror ...`. They call the API of a running server.
//
// Each prints its result on standard output, or returns the error.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/common/answers.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct MirrorArguments {
  std::string repository;
  std::string name;
  std::string scope = "*";
  std::string from;
  std::string to;
  std::string url;
  std::vector<std::string> refs;
  std::string every;
  std::string credential_file;
  std::string host_key;
  std::string private_key;
  bool no_credential = false;
  bool lfs = false;
  bool no_lfs = false;
  bool adopt = false;  // Every change adopts a paused mirror, so this only allows an empty change.
  bool force = false;
  bool strict = false;
  bool json = false;
};

Status MirrorAdd(ApiClient& client, const MirrorArguments& arguments);
Status MirrorSet(ApiClient& client, const MirrorArguments& arguments);
Status MirrorList(ApiClient& client, const MirrorArguments& arguments);
// Fails unless both sides are equal afterwards.
Status MirrorSync(ApiClient& client, const MirrorArguments& arguments);
Status MirrorRemove(ApiClient& client, const MirrorArguments& arguments);

// For the member `mirrors` of the cluster's status.
void PrintMirrorSummary(const Json& summary);

}  // namespace quorate::cli
