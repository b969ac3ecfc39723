#include "http/internal/webhook_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "hooks/delivery.h"
#include "hooks/target.h"
#include "hooks/webhook_state.h"
#include "http/internal/identity.h"
#include "http/internal/json_answers.h"
#include "http/internal/json_request.h"
#include "http/internal/uri.h"
#include "net/hop.h"
#include "txn/blocking.h"
#include "txn/changes.h"

namespace quorate::http {
namespace {

constexpr std::size_t kWaitingMax = 1000;  // More are not counted.

// The secret stays on the server.
Json WebhookJson(const std::string& name, const access::Webhook& webhook) {
  return {{"name", name},
          {"url", webhook.url},
          {"scope", webhook.scope},
          {"signed", !webhook.secret.empty()},
          {"created_unix", webhook.created_unix_micros / 1'000'000}};
}

// Nobody but administrators of the whole server may have it call any host.
std::optional<Refusal> WhyNotCall(const Services& services, const Exchange& exchange,
                                  const std::string& scope, const std::string& host) {
  const auto& allowed = services.options.webhook_hosts;
  if (std::ranges::find(allowed, host) != allowed.end()) {
    return WhyNot(services, exchange, scope, access::Level::kAdmin);
  }
  return WhyNotAdministrator(services, exchange);
}

Awaitable<void> Add(const Services& services, Exchange& exchange) {
  const std::optional<std::string> body = co_await ReadJsonBody(exchange);
  if (!body) {
    co_return;
  }
  std::string host;
  std::string name;
  access::Webhook webhook;
  const auto parse = [&]() -> Status {
    const auto json = QUORATE_TRY(JsonRequest::Parse(*body, {"name", "url", "secret", "scope"}));
    name = QUORATE_TRY(json.RequiredText("name"));
    webhook.url = QUORATE_TRY(json.RequiredText("url"));
    webhook.secret = QUORATE_TRY(json.Text("secret")).value_or("");
    webhook.scope = QUORATE_TRY(json.RequiredText("scope"));
    host = QUORATE_TRY(hooks::HostOf(webhook.url));
    return Ok();
  };
  if (const Status parsed = parse(); !parsed) {
    co_await SendJsonError(exchange, parsed.error());
    co_return;
  }
  if (std::optional<Refusal> refusal = WhyNotCall(services, exchange, webhook.scope, host)) {
    co_await Refuse(exchange, Surface::kApi, *std::move(refusal));
    co_return;
  }
  auto work = [&]() -> Status {
    QUORATE_TRY(services.deps.node.access().CheckRoomForWebhook());
    QUORATE_TRY(services.deps.node.ChangeAccess(exchange.actor()).AddWebhook(name, webhook));
    services.deps.node.ShareAccess();
    return Ok();
  };
  const Status added = co_await net::OnPool(services.deps.git, std::move(work));
  if (!added) {
    co_await SendJsonError(exchange, added.error());
    co_return;
  }
  const Json json = {{"name", name}};
  co_await SendJson(exchange, 201, json);
}

Awaitable<void> Remove(const Services& services, Exchange& exchange, std::string name) {
  auto work = [&]() -> Status {
    QUORATE_TRY(services.deps.node.ChangeAccess(exchange.actor()).RemoveWebhook(name));
    services.deps.node.ShareAccess();
    return Ok();
  };
  const Status removed = co_await net::OnPool(services.deps.git, std::move(work));
  if (!removed) {
    co_await SendJsonError(exchange, removed.error());
    co_return;
  }
  const Json json = {{"removed", name}};
  co_await SendJson(exchange, 200, json);
}

// How far each webhook is with one repository.
Awaitable<void> ShowStates(const Services& services, Exchange& exchange, std::string name) {
  const Result<RepositoryHandle> repository = co_await FindRepository(services, name);
  if (!repository) {
    co_await SendJsonError(exchange, repository.error());
    co_return;
  }
  auto read = [&](const RepositoryView& view) -> Result<Json> {
    Json list = Json::array();
    for (const auto& [hook, target] : hooks::TargetsOf(services.deps.node.access())) {
      const access::Webhook& webhook = target.webhook;
      if (!access::Covers(webhook.scope, name)) {
        continue;
      }
      const hooks::WebhookState state =
          QUORATE_TRY(hooks::ReadState(view.snapshot, view.info.id, hook, webhook));
      const auto waiting = QUORATE_TRY(txn::ReadChanges(
          view.snapshot,
          {.repository = view.info.id, .name = hook, .acknowledged = state.delivered},
          kWaitingMax));
      Json json = WebhookJson(hook, webhook);
      json["delivered"] = state.delivered.value;
      json["waiting"] = waiting.size();
      json["attempts"] = state.attempts;
      json["next_unix"] = state.attempts == 0 ? Json() : Json(state.next_unix);
      json["reason"] = state.attempts == 0 ? Json() : Json(state.reason);
      list.push_back(std::move(json));
    }
    return Json{{"webhooks", std::move(list)}};
  };
  const Result<Json> json = co_await ReadRepository(services, **repository, std::move(read));
  if (!json) {
    co_await SendJsonError(exchange, json.error());
    co_return;
  }
  co_await SendJson(exchange, 200, *json);
}

// Administrators of repositories manage the webhooks of these, and see no others.
std::optional<Refusal> WhyNotManage(const Services& services, const Exchange& exchange,
                                    const std::string& name,
                                    const std::optional<std::string>& repository) {
  const auto targets = hooks::TargetsOf(services.deps.node.access());
  const auto target = targets.find(name);
  if (target != targets.end()) {
    return WhyNot(services, exchange, target->second.webhook.scope, access::Level::kAdmin);
  }
  if (repository) {
    return WhyNot(services, exchange, *repository, access::Level::kAdmin);
  }
  return name.empty() && !exchange.caller().user.empty() ? std::nullopt
                                                         : WhyNotAdministrator(services, exchange);
}

Awaitable<void> List(const Services& services, Exchange& exchange) {
  Json list = Json::array();
  for (const auto& [name, webhook] : services.deps.node.access().Webhooks()) {
    if (!WhyNot(services, exchange, webhook.scope, access::Level::kAdmin)) {
      list.push_back(WebhookJson(name, webhook));
    }
  }
  const Json json = {{"webhooks", std::move(list)}};
  co_await SendJson(exchange, 200, json);
}

// Sets the webhook back to an entry. The leader of the repository notices.
Awaitable<void> Redeliver(const Services& services, Exchange& exchange, std::string name) {
  const std::optional<std::string> body = co_await ReadJsonBody(exchange);
  if (!body) {
    co_return;
  }
  std::string repository_name;
  std::int64_t from = 0;
  const auto parse = [&]() -> Status {
    const auto json = QUORATE_TRY(JsonRequest::Parse(*body, {"repository", "from"}));
    repository_name = QUORATE_TRY(json.RequiredText("repository"));
    from = QUORATE_TRY(json.Number("from")).value_or(0);
    return Ok();
  };
  const auto targets = hooks::TargetsOf(services.deps.node.access());
  const auto target = targets.find(name);
  Status parsed = parse();
  if (parsed && target == targets.end()) {
    parsed = Error(Code::kNotFound, "there is no webhook " + name);
  } else if (parsed && !access::Covers(target->second.webhook.scope, repository_name)) {
    // The caller administers the scope, and may know nothing of other repositories.
    parsed = Error(Code::kNotFound, fmt::format("{} has no webhook {}", repository_name, name));
  }
  if (!parsed) {
    co_await SendJsonError(exchange, parsed.error());
    co_return;
  }
  const Result<RepositoryHandle> repository = co_await FindRepository(services, repository_name);
  if (!repository) {
    co_await SendJsonError(exchange, repository.error());
    co_return;
  }
  auto work = [&]() -> Status {
    const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot((*repository)->transactions()));
    hooks::WebhookState state =
        QUORATE_TRY(hooks::ReadState(snapshot, (*repository)->id(), name, target->second.webhook));
    if (from > 0 && Lsn{static_cast<std::uint64_t>(from)} > snapshot.lsn().Next()) {
      return Error(Code::kInvalidArgument, fmt::format("the last entry of {} is {}",
                                                       repository_name, snapshot.lsn().value));
    }
    const Lsn delivered = from > 0 ? Lsn{static_cast<std::uint64_t>(from) - 1} : state.delivered;
    return hooks::WriteState(**repository, name, target->second.webhook, {.delivered = delivered});
  };
  const Status done = co_await net::OnPool(services.deps.git, std::move(work));
  if (!done) {
    co_await SendJsonError(exchange, done.error());
    co_return;
  }
  const Json json = {{"webhook", name}, {"repository", repository_name}};
  co_await SendJson(exchange, 202, json);
}

}  // namespace

Awaitable<void> HandleWebhookApi(const Services& services, Exchange& exchange,
                                 std::string_view path, std::string_view query) {
  const std::string_view method = exchange.head().method();
  std::string_view rest = path.substr(kWebhooksPath.size());
  std::optional<Refusal> lasting = WhyNotLasting(exchange);
  if (lasting && method != "GET") {
    co_await Refuse(exchange, Surface::kApi, *std::move(lasting));
    co_return;
  }
  if (rest.empty() && method == "POST") {
    co_await Add(services, exchange);
    co_return;
  }
  constexpr std::string_view kRedeliver = "/redeliver";
  const bool again = rest.ends_with(kRedeliver);
  rest.remove_suffix(again ? kRedeliver.size() : 0);
  std::string name = rest.empty() ? "" : PercentDecode(rest.substr(1)).value_or("");
  std::optional<std::string> repository = FindQueryValue(query, "repository");
  if (std::optional<Refusal> refusal = WhyNotManage(services, exchange, name, repository)) {
    co_await Refuse(exchange, Surface::kApi, *std::move(refusal));
    co_return;
  }
  if (rest.empty() && method == "GET") {
    if (repository) {
      co_await ShowStates(services, exchange, *std::move(repository));
    } else {
      co_await List(services, exchange);
    }
  } else if (!rest.empty() && again && method == "POST") {
    co_await Redeliver(services, exchange, std::move(name));
  } else if (!rest.empty() && !again && method == "DELETE") {
    co_await Remove(services, exchange, std::move(name));
  } else {
    const std::string_view allowed = rest.empty() ? "GET, POST" : again ? "POST" : "DELETE";
    co_await SendMethodNotAllowed(exchange, allowed);
  }
}

}  // namespace quorate::http
