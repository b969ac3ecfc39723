// The commands `quorate webhook ...`. They call the API of a running server.
//
// Each prints its result on standard output, or returns the error.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct WebhookArguments {
  std::string name;
  std::string url;
  std::string scope;
  std::string secret;
  bool no_secret = false;
  std::string authorization_file;  // "-": standard input.
  bool no_authorization = false;
  bool adopt = false;  // Every change adopts a paused webhook, so this only allows an empty change.
  std::string on_refusal = "retry";  // Empty: WebhookSet() keeps it.
  std::string repository;
  std::uint64_t from = 0;  // An entry; 0: where it stopped.
  bool feed = false;
  bool no_feed = false;
  bool json = false;
};

Status WebhookAdd(ApiClient& client, const WebhookArguments& arguments);
// Changes what `arguments` has.
Status WebhookSet(ApiClient& client, const WebhookArguments& arguments);
// With a repository: how far each webhook is there. With a prefix or "*": the failures below it.
Status WebhookList(ApiClient& client, const WebhookArguments& arguments);
Status WebhookRemove(ApiClient& client, const WebhookArguments& arguments);
Status WebhookRedeliver(ApiClient& client, const WebhookArguments& arguments);

Status WebhookSkip(ApiClient& client, const WebhookArguments& arguments);

}  // namespace quorate::cli
