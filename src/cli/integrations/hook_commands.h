// The commands `quorate hook ...`. They call the API of a running server.
//
// Each prints its result on standard output, or returns the error.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct HookArguments {
  std::string event;
  std::string file;  // "-": standard input.
  std::string scope = "*";
  std::string on_refusal = "retry";
  bool json = false;
};

Status HookSet(ApiClient& client, const HookArguments& arguments);
Status HookList(ApiClient& client, const HookArguments& arguments);
Status HookShow(ApiClient& client, const HookArguments& arguments);
Status HookRemove(ApiClient& client, const HookArguments& arguments);

}  // namespace quorate::cli
