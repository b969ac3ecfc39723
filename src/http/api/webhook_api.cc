#include "http/api/webhook_api.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "access/ownership.h"
#include "base/field_error.h"
#include "base/secret_text.h"
#include "cluster/common/no_local_replica.h"
#include "hooks/allowed_hosts.h"
#include "hooks/redirect.h"
#include "hooks/target.h"
#include "hooks/webhook_state.h"
#include "http/common/json_request.h"
#include "http_client/url.h"
#include "service/commands/guard_warnings.h"
#include "service/commands/webhook_commands.h"
#include "service/events/feed_webhooks.h"
#include "txn/changes.h"

namespace quorate::http {
namespace {

constexpr std::size_t kWaitingMax = 1000;  // More are not counted.

// The secrets stay on the server.
Json WebhookJson(const std::string& name, const access::Webhook& webhook) {
  return {{"name", name},
          {"url", http_client::HideCredential(webhook.url)},
          {"scope", webhook.scope},
          {"signed", !webhook.secret.empty()},
          {"has_authorization", !webhook.authorization.empty()},
          {"on_refusal", webhook.skips_refused ? "skip" : "retry"},
          {"feed", !webhook.feed_after.empty()},
          {"created_unix", webhook.created_unix_micros / 1'000'000},
          {"owner", OrNull(access::FindPresentOwner(webhook.owner))},
          {"deleted_owner", OrNull(access::FindDeletedOwner(webhook.owner))}};
}

Result<Json> FeedDeliveryJson(const Request& request, const std::string& name,
                              const access::Webhook& webhook) {
  const service::FeedDelivery state = QUORATE_TRY(
      service::ReadFeedDelivery(QUORATE_TRY(request.node().meta().LocalSnapshot()), name, webhook));
  return Json{{"delivered", state.delivered},
              {"attempts", state.attempts},
              {"next_unix", state.attempts == 0 ? Json() : Json(state.next_unix)},
              {"reason", NullIfEmpty(state.reason)}};
}

// A header cannot begin or end with a blank.
Result<std::optional<std::string>> AuthorizationIn(const JsonRequest& json) {
  std::optional<std::string> value = QUORATE_TRY(json.Text("authorization"));
  if (!value || value->empty()) {
    return value;
  }
  const std::string_view trimmed = TrimSecret(*value);
  if (trimmed.empty()) {
    return FieldError("authorization", "\"authorization\" has only blanks");
  }
  return std::optional(std::string(trimmed));
}

// Only null removes a secret, because an empty text may come of a variable that is not set.
Result<std::optional<std::string>> SecretChange(const JsonRequest& json, const std::string& member,
                                                Result<std::optional<std::string>> value) {
  if (json.IsNull(member)) {
    return std::optional<std::string>("");
  }
  if (value && *value == "") {
    return FieldError(member, "\"" + member + "\" is empty; null removes the stored one");
  }
  return value;
}

Result<service::WebhookChange> ParseWebhookChange(const std::string& body) {
  const auto json = QUORATE_TRY(
      JsonRequest::Parse(body, {"url", "secret", "authorization", "on_refusal", "feed"}));
  service::WebhookChange change;
  change.url = QUORATE_TRY(json.Text("url"));
  change.secret = QUORATE_TRY(SecretChange(json, "secret", json.Text("secret")));
  change.authorization = QUORATE_TRY(SecretChange(json, "authorization", AuthorizationIn(json)));
  change.gets_feed = QUORATE_TRY(json.Flag("feed"));
  if (QUORATE_TRY(json.Text("on_refusal"))) {
    change.skips_refused = QUORATE_TRY(SkipsRefused(json));
  }
  return change;
}

}  // namespace

Result<Json> ListWebhooks(Request& request) {
  Json list = Json::array();
  for (const auto& [name, webhook] : request.node().access().Webhooks()) {
    if (request.Allows(service::Action::kShowSettings, webhook.scope)) {
      list.push_back(WebhookJson(name, webhook));
      if (!webhook.feed_after.empty()) {
        list.back()["feed_delivery"] = QUORATE_TRY(FeedDeliveryJson(request, name, webhook));
      }
    }
  }
  return Json{{"webhooks", std::move(list)}};
}

// How far each webhook is with one repository.
Result<Json> ShowWebhookStates(Request& request) {
  const service::RepositoryView& view = *request.view;
  Json list = Json::array();
  for (const auto& [hook, target] : hooks::TargetsOf(request.node().access())) {
    const access::Webhook& webhook = target.webhook;
    if (!hooks::Reaches(request.node().access(), target, request.name)) {
      continue;
    }
    const hooks::WebhookState state = QUORATE_TRY(
        hooks::ReadState(view.snapshot, view.info.id, hook, webhook, request.node().wall_clock()));
    const auto waiting = QUORATE_TRY(txn::ReadChanges(
        view.snapshot, {.repository = view.info.id, .name = hook, .acknowledged = state.delivered},
        kWaitingMax, txn::ChangeKinds::kWithoutLfs));
    Json json = WebhookJson(hook, webhook);
    std::string reason = state.reason;
    if (!request.Allows(service::Action::kShowSettings, webhook.scope)) {
      json["url"] = "";  // Its path or query may contain a token.
    } else if (!state.redirect.empty()) {
      reason += ": " + hooks::AdviseOnRedirect(webhook, state.redirect,
                                               request.Allows(service::Action::kCallAnyHost, ""));
    }
    json["delivered"] = state.delivered.value;
    json["waiting"] = waiting.size();
    json["attempts"] = state.attempts;
    json["next_unix"] = state.attempts == 0 ? Json() : Json(state.next_unix);
    json["reason"] = state.attempts == 0 ? Json() : Json(reason);
    json["refused"] = state.skipped.count;
    json["last_refused"] = state.skipped.count == 0 ? Json()
                                                    : Json{{"lsn", state.skipped.last.value},
                                                           {"reason", state.skipped.reason}};
    list.push_back(std::move(json));
  }
  return Json{{"webhooks", std::move(list)}};
}

Result<Json> PostWebhook(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(
      request.body, {"name", "url", "secret", "authorization", "scope", "on_refusal", "feed"}));
  const std::string name = QUORATE_TRY(json.RequiredText("name"));
  access::Webhook webhook;
  webhook.url = QUORATE_TRY(json.RequiredText("url"));
  webhook.secret = QUORATE_TRY(json.Text("secret")).value_or("");
  webhook.authorization = QUORATE_TRY(AuthorizationIn(json)).value_or("");
  webhook.scope = QUORATE_TRY(json.RequiredText("scope"));
  webhook.skips_refused = QUORATE_TRY(SkipsRefused(json));
  QUORATE_TRY(service::AddWebhook(request.services, request.context, name, webhook,
                                  QUORATE_TRY(json.Flag("feed")).value_or(false)));
  Json answer = {{"name", name}};
  const auto of_scope = service::WarningForScope(request.services, request.context,
                                                 QUORATE_TRY(access::ParseScope(webhook.scope)));
  const auto of_url = hooks::WarningFor(webhook.url, request.services.options.webhook_hosts);
  if (of_scope || of_url) {
    answer["warning"] =
        of_scope.value_or("") + (of_scope && of_url ? "\n" : "") + of_url.value_or("");
  }
  return answer;
}

Result<Json> PatchWebhook(Request& request) {
  const std::string& name = request.arguments[0];
  const service::WebhookChange change = QUORATE_TRY(ParseWebhookChange(request.body));
  const access::Webhook webhook =
      QUORATE_TRY(service::ChangeWebhook(request.services, request.context, name, change));
  Json answer = WebhookJson(QUORATE_TRY(access::ParseName(name)), webhook);
  if (const auto warning = hooks::WarningFor(webhook.url, request.services.options.webhook_hosts)) {
    answer["warning"] = *warning;
  }
  return answer;
}

Result<Json> DeleteWebhook(Request& request) {
  QUORATE_TRY(service::RemoveWebhook(request.services, request.context, request.arguments[0]));
  return Json{{"removed", request.arguments[0]}};
}

Result<Json> PostRedelivery(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"repository", "from"}));
  const std::string repository = QUORATE_TRY(json.RequiredText("repository"));
  const std::int64_t from = QUORATE_TRY(json.Number("from")).value_or(0);
  if (from < 0) {
    return FieldError("from", "\"from\" must be the number of an entry");
  }
  const Status moved = service::Redeliver(request.services, request.context, request.arguments[0],
                                          repository, static_cast<std::uint64_t>(from));
  // The ticket for a repository counts only if the URL names that. So the request tries the nodes in turn.
  if (!moved && cluster::NoLocalReplicaOf(moved.error()) != nullptr && request.name != repository) {
    return request.node().membership().ReferElsewhere(
        Error(Code::kUnavailable, moved.error().message()), "");
  }
  QUORATE_TRY(moved);
  return Json{{"webhook", request.arguments[0]}, {"repository", repository}};
}

Result<Json> PostSkip(Request& request) {
  const Lsn skipped = QUORATE_TRY(
      service::SkipEvent(request.services, request.context, request.arguments[0], request.name));
  return Json{
      {"webhook", request.arguments[0]}, {"repository", request.name}, {"lsn", skipped.value}};
}

Result<bool> SkipsRefused(const JsonRequest& json) {
  const std::string choice = QUORATE_TRY(json.Text("on_refusal")).value_or("retry");
  if (choice != "retry" && choice != "skip") {
    return FieldError("on_refusal", "\"on_refusal\" must be retry or skip");
  }
  return choice == "skip";
}

}  // namespace quorate::http
