#include "http/internal/script_api.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "access/access_changes.h"
#include "http/internal/identity.h"
#include "http/internal/json_answers.h"
#include "http/internal/json_request.h"
#include "http/internal/uri.h"
#include "net/hop.h"

namespace quorate::http {
namespace {

using Entry = access::AccessTable::ScriptEntry;

// JSON may need six bytes for one.
constexpr std::size_t kRequestBytesMax = 6 * access::kScriptBytesMax + 4096;

Json ScriptJson(const Entry& entry) {
  return {{"event", entry.event},
          {"scope", entry.scope},
          {"bytes", entry.script->text.size()},
          {"created_unix", entry.script->created_unix_micros / 1'000'000}};
}

Awaitable<void> List(const Services& services, Exchange& exchange) {
  Json list = Json::array();
  for (const Entry& entry : services.deps.node.access().Scripts()) {
    list.push_back(ScriptJson(entry));
  }
  const Json json = {{"hooks", std::move(list)}};
  co_await SendJson(exchange, 200, json);
}

Awaitable<void> Show(const Services& services, Exchange& exchange, const std::string& event,
                     const std::string& scope) {
  const auto entries = services.deps.node.access().Scripts();
  const auto found = std::ranges::find_if(
      entries, [&](const Entry& entry) { return entry.event == event && entry.scope == scope; });
  if (found == entries.end()) {
    const Error error(Code::kNotFound, "there is no such hook");
    co_await SendJsonError(exchange, error);
    co_return;
  }
  Json json = ScriptJson(*found);
  json["script"] = found->script->text;
  co_await SendJson(exchange, 200, json);
}

Awaitable<void> Change(const Services& services, Exchange& exchange, const std::string& event,
                       const std::string& scope, std::optional<std::string> script) {
  auto work = [&]() -> Status {
    access::AccessChanges changes = services.deps.node.ChangeAccess(exchange.actor());
    QUORATE_TRY(script ? changes.SetScript(event, scope, *std::move(script))
                       : changes.RemoveScript(event, scope));
    services.deps.node.ShareAccess();  // The next push may go to any node.
    return Ok();
  };
  const Status done = co_await net::OnPool(services.deps.git, std::move(work));
  if (!done) {
    co_await SendJsonError(exchange, done.error());
    co_return;
  }
  const Json json = {{"event", event}, {"scope", scope}};
  co_await SendJson(exchange, 200, json);
}

Awaitable<void> Set(const Services& services, Exchange& exchange, const std::string& event,
                    const std::string& scope) {
  const std::optional<std::string> body = co_await ReadJsonBody(exchange, kRequestBytesMax);
  if (!body) {
    co_return;
  }
  const auto parse = [&]() -> Result<std::string> {
    const auto json = QUORATE_TRY(JsonRequest::Parse(*body, {"script"}));
    return json.RequiredText("script");
  };
  Result<std::string> script = parse();
  if (!script) {
    co_await SendJsonError(exchange, script.error());
    co_return;
  }
  co_await Change(services, exchange, event, scope, *std::move(script));
}

}  // namespace

Awaitable<void> HandleScriptApi(const Services& services, Exchange& exchange, std::string_view path,
                                std::string_view query) {
  const std::string_view method = exchange.head().method();
  const std::string_view rest = path.substr(kScriptsPath.size());
  const std::string event = rest.empty() ? "" : PercentDecode(rest.substr(1)).value_or("");
  if (std::optional<Refusal> refusal = WhyNotAdministrator(services, exchange)) {
    co_await Refuse(exchange, Surface::kApi, *std::move(refusal));
    co_return;
  }
  // A script is a program that runs on this machine, so whoever sets it must have an account here.
  if (method != "GET" && (exchange.peer().account.empty() || exchange.peer().is_ssh)) {
    Refusal refusal{.status = 403,
                    .message =
                        "hooks are set through the socket of a server: run the command there, with "
                        "--server unix:DATA/admin.sock"};
    co_await Refuse(exchange, Surface::kApi, std::move(refusal));
    co_return;
  }
  const Result<std::string> scope =
      access::ParseScope(FindQueryValue(query, "scope").value_or(std::string(access::kEverything)));
  if (!scope) {
    co_await SendJsonError(exchange, scope.error());
  } else if (rest.empty() && method == "GET") {
    co_await List(services, exchange);
  } else if (!rest.empty() && method == "GET") {
    co_await Show(services, exchange, event, *scope);
  } else if (!rest.empty() && method == "PUT") {
    co_await Set(services, exchange, event, *scope);
  } else if (!rest.empty() && method == "DELETE") {
    co_await Change(services, exchange, event, *scope, std::nullopt);
  } else {
    co_await SendMethodNotAllowed(exchange, rest.empty() ? "GET" : "GET, PUT, DELETE");
  }
}

}  // namespace quorate::http
