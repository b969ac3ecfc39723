#include "cli/integrations/webhook_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "access/names.h"
#include "base/api_path.h"
#include "base/secret_text.h"
#include "base/to_utf8.h"
#include "cli/common/answers.h"
#include "cli/common/flag_names.h"
#include "cli/common/long_lists.h"
#include "cli/common/secret_input.h"
#include "cli/common/terminal.h"
#include "http_client/url.h"

namespace quorate::cli {
namespace {

constexpr std::string_view kWebhooks = "/api/v1/webhooks";

std::string WebhookPath(const std::string& name) {
  return fmt::format("{}/{}", kWebhooks, EncodePathSegments(name));
}

std::string PathOfStates(const std::string& repository) {
  return fmt::format("{}?repository={}", kWebhooks, PercentEncode(repository));
}

Result<std::string> ReadAuthorization(const std::string& path) {
  const Result<std::string> file = ReadSecretFile(path);
  if (!file) {  // Its message quotes `path`, which may be the value itself.
    return Error(
        Code::kInvalidArgument,
        "the file that --authorization-file names cannot be read, is empty, or is too long");
  }
  const std::vector<std::string> lines = SecretLines(*file);
  if (lines.size() != 1 || !Transcode(lines.front(), "UTF-8", "UTF-8")) {
    return Error(Code::kInvalidArgument, path + " must have one line, such as: Bearer TOKEN");
  }
  return lines.front();
}

bool IsPausedWebhook(const Json& webhook) {
  return webhook.value("deleted_owner", Json()).is_string();
}

// Empty if the webhook neither fails nor is paused.
std::string WebhookFailureOf(const Json& webhook, const std::string& repository) {
  if (IsPausedWebhook(webhook)) {
    return fmt::format(
        "paused, because its owner {} was deleted; `quorate webhook set {} --adopt` resumes it",
        Text(webhook, "deleted_owner"), Text(webhook, "name"));
  }
  if (webhook.value("attempts", 0) == 0) {
    return "";
  }
  return fmt::format(
      "failed {} times: {}", Text(webhook, "attempts"),
      NameWebhookCommands(Text(webhook, "reason"), repository, Text(webhook, "name")));
}

// The scopes of the webhooks and scripts for `post-receive` that the caller administers.
Result<std::vector<std::string>> FollowedScopes(ApiClient& client) {
  std::vector<std::string> scopes;
  const Json webhooks = QUORATE_TRY(Ask(client, "GET", kWebhooks));
  for (const Json& webhook : webhooks.value("webhooks", Json::array())) {
    scopes.push_back(Text(webhook, "scope"));
  }
  const Json caller = QUORATE_TRY(Ask(client, "GET", "/api/v1/whoami"));
  if (caller.value("administrator", false)) {
    const Json scripts = QUORATE_TRY(Ask(client, "GET", "/api/v1/hooks"));
    for (const Json& script : scripts.value("hooks", Json::array())) {
      if (Text(script, "event") == "post-receive") {
        scopes.push_back(Text(script, "scope"));
      }
    }
  }
  return scopes;
}

// Each repository keeps its own states, so this takes one request for each that has a webhook.
Result<Json> FindFailures(ApiClient& client, const std::string& prefix) {
  const std::vector<std::string> scopes = QUORATE_TRY(FollowedScopes(client));
  std::vector<std::string> names;
  QUORATE_TRY(
      ForEachRepository(client, [&names](const Json& one) { names.push_back(Text(one, "name")); }));
  Json failures = Json::array();
  Json errors = Json::array();
  for (const std::string& name : names) {
    const auto covers = [&name](const std::string& scope) { return access::Covers(scope, name); };
    if (!covers(prefix) || std::ranges::none_of(scopes, covers)) {
      continue;
    }
    const Result<Json> states = Ask(client, "GET", PathOfStates(name));
    if (!states) {
      errors.push_back({{"repository", name}, {"message", states.error().message()}});
      continue;
    }
    for (Json& state : states->value("webhooks", Json::array())) {
      if (state.value("attempts", 0) > 0 ||
          (IsPausedWebhook(state) && state.value("waiting", 0) > 0)) {
        state["repository"] = name;
        failures.push_back(std::move(state));
      }
    }
  }
  return Json{{"webhooks", std::move(failures)}, {"errors", std::move(errors)}};
}

void PrintFailures(const Json& failures, const Json& errors) {
  if (failures.empty() && errors.empty()) {
    Print("no webhook fails\n");
  }
  for (const Json& failure : failures) {
    Print("{:<20} {:<24} {}\n", Text(failure, "name"), Text(failure, "repository"),
          WebhookFailureOf(failure, Text(failure, "repository")));
  }
  for (const Json& error : errors) {
    Print("{:<20} {:<24} unknown: {}\n", "-", Text(error, "repository"), Text(error, "message"));
  }
}

Status ListFailures(ApiClient& client, const WebhookArguments& arguments) {
  const Json found = QUORATE_TRY(FindFailures(client, arguments.repository));
  const Json& errors = found["errors"];
  if (arguments.json) {
    PrintJson(found);
  } else {
    PrintFailures(found["webhooks"], errors);
  }
  if (!errors.empty()) {
    return Error(Code::kUnavailable,
                 fmt::format("{} of the repositories did not answer", errors.size()));
  }
  return Ok();
}

}  // namespace

Status WebhookAdd(ApiClient& client, const WebhookArguments& arguments) {
  Json request = {{"name", arguments.name},
                  {"url", arguments.url},
                  {"scope", arguments.scope},
                  {"secret", arguments.secret},
                  {"on_refusal", arguments.on_refusal}};
  if (arguments.feed) {
    request["feed"] = true;
  }
  if (!arguments.authorization_file.empty()) {
    request["authorization"] = QUORATE_TRY(ReadAuthorization(arguments.authorization_file));
  }
  const Json answer = QUORATE_TRY(Ask(client, "POST", kWebhooks, request.dump()));
  Print("{} is called after each {} {} from now on\n", http_client::HideCredential(arguments.url),
        arguments.feed ? "push and event in" : "push to", arguments.scope);
  PrintWarning(answer);
  return Ok();
}

Status WebhookSet(ApiClient& client, const WebhookArguments& arguments) {
  Json request = Json::object();
  for (const auto& [member, value] :
       {std::pair("url", arguments.url), std::pair("secret", arguments.secret),
        std::pair("on_refusal", arguments.on_refusal)}) {
    if (!value.empty()) {
      request[member] = value;
    }
  }
  if (arguments.feed || arguments.no_feed) {
    request["feed"] = arguments.feed;
  }
  if (arguments.no_secret) {
    request["secret"] = nullptr;
  }
  if (arguments.no_authorization) {
    request["authorization"] = nullptr;
  } else if (!arguments.authorization_file.empty()) {
    request["authorization"] = QUORATE_TRY(ReadAuthorization(arguments.authorization_file));
  }
  const Json answer =
      QUORATE_TRY(Ask(client, "PATCH", WebhookPath(arguments.name), request.dump()));
  if (request.empty()) {
    Print("{} is active, and gets the events that wait\n", Text(answer, "name"));
  } else {
    Print("changed {0}; `quorate webhook redeliver {0} REPOSITORY` retries waiting events now\n",
          Text(answer, "name"));
  }
  PrintWarning(answer);
  return Ok();
}

Status WebhookList(ApiClient& client, const WebhookArguments& arguments) {
  if (access::IsPrefix(arguments.repository)) {
    return ListFailures(client, arguments);
  }
  const bool states = !arguments.repository.empty();
  const Json document = QUORATE_TRY(
      Ask(client, "GET", states ? PathOfStates(arguments.repository) : std::string(kWebhooks)));
  if (arguments.json) {
    PrintJson(document);
    return Ok();
  }
  Print("{:<20} {:<24} {:<40} {}\n", "WEBHOOK", states ? "STATE" : "WHERE", "URL", "OWNER");
  for (const Json& webhook : document.value("webhooks", Json::array())) {
    std::string middle = Text(webhook, "scope");
    if (states) {
      const auto waiting = webhook.value("waiting", std::uint64_t{0});
      middle = waiting == 0
                   ? (webhook.value("refused", 0) > 0 ? "nothing waits" : "everything delivered")
                   : fmt::format("{} pushes wait", waiting);
    }
    const std::string url =
        Text(webhook, "url");  // Empty: the caller does not administer its scope.
    Print("{:<20} {:<24} {:<40} {}\n", Text(webhook, "name"), middle, url.empty() ? "-" : url,
          Text(webhook, "owner"));
    if (const std::string reason = WebhookFailureOf(webhook, arguments.repository);
        !reason.empty()) {
      Print("{:<20} {}\n", "", reason);
    }
    if (const Json feed = webhook.value("feed_delivery", Json()); feed.is_object()) {
      Print("{:<20} also gets the feed of events{}\n", "",
            feed.value("attempts", 0) == 0
                ? ""
                : fmt::format(", which failed {} times: {}", Text(feed, "attempts"),
                              Text(feed, "reason")));
    }
    if (const Json last = webhook.value("last_refused", Json()); last.is_object()) {
      Print("{:<20} {} refused and skipped, the last one of entry {}: {}\n", "",
            Text(webhook, "refused"), Text(last, "lsn"),
            NameWebhookCommands(Text(last, "reason"), arguments.repository, Text(webhook, "name")));
    }
  }
  return Ok();
}

Status WebhookRemove(ApiClient& client, const WebhookArguments& arguments) {
  QUORATE_TRY(Ask(client, "DELETE", WebhookPath(arguments.name)));
  Print("removed {}\n", arguments.name);
  return Ok();
}

Status WebhookRedeliver(ApiClient& client, const WebhookArguments& arguments) {
  Json request = {{"repository", arguments.repository}};
  if (arguments.from > 0) {
    request["from"] = arguments.from;
  }
  const Result<Json> answer = Ask(
      client, "POST",
      WebhookPath(arguments.name) + "/redeliver?repository=" + PercentEncode(arguments.repository),
      request.dump());
  if (!answer) {
    return Error(answer.error().code(), NameWebhookCommands(answer.error().message(),
                                                            arguments.repository, arguments.name));
  }
  Print("the next attempt begins now\n");
  return Ok();
}

Status WebhookSkip(ApiClient& client, const WebhookArguments& arguments) {
  const Json answer = QUORATE_TRY(
      Ask(client, "POST",
          WebhookPath(arguments.name) + "/skip?repository=" + PercentEncode(arguments.repository)));
  Print("skipped one event of entry {}; the next one is sent now\n", Text(answer, "lsn"));
  return Ok();
}

}  // namespace quorate::cli
