#include "http/internal/access_api.h"

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "access/access_changes.h"
#include "access/access_table.h"
#include "http/internal/identity.h"
#include "http/internal/json_answers.h"
#include "http/internal/json_request.h"
#include "http/internal/uri.h"
#include "net/hop.h"

namespace quorate::http {
namespace {

using access::AccessTable;

constexpr std::string_view kApi = "/api/v1/";
constexpr std::array<std::string_view, 4> kCollections = {"users", "groups", "grants", "whoami"};

// What a request asks for: "/api/v1/users/ann/tokens/laptop" has the parts users, ann, tokens, laptop.
struct AccessRequest {
  std::vector<std::string> parts;
  std::string_view method;
  std::string body;

  bool Is(std::string_view wanted_method, std::string_view form) const;
  const std::string& name() const { return parts[1]; }
  const std::string& second() const { return parts[3]; }
};

// `form` is "users/*/tokens".
bool AccessRequest::Is(std::string_view wanted_method, std::string_view form) const {
  if (method != wanted_method) {
    return false;
  }
  for (const std::string& part : parts) {
    const std::string_view wanted = form.substr(0, form.find('/'));
    if (wanted.empty() || (wanted != "*" && wanted != part)) {
      return false;
    }
    form.remove_prefix(std::min(wanted.size() + 1, form.size()));
  }
  return form.empty();
}

struct Answer {
  unsigned status;
  Json json;
};

Json TimeJson(std::int64_t unix) {
  return unix == 0 ? Json() : Json(unix);
}

Json UserJson(const AccessTable::UserEntry& entry) {
  return {{"name", entry.name},
          {"robot", entry.user.robot},
          {"administrator", entry.user.administrator},
          {"groups", entry.groups},
          {"created_unix", entry.user.created_unix_micros / 1'000'000}};
}

Json TokenJson(const access::Token& token) {
  constexpr std::int64_t kDaySeconds = 86'400;
  return {{"name", token.name},
          {"level", access::LevelName(token.level_max)},
          {"scope", token.scope},
          {"created_unix", token.created_unix},
          {"expires_unix", TimeJson(token.expires_unix)},
          {"last_used_unix", TimeJson(token.used_day * kDaySeconds)}};
}

Result<access::Level> LevelIn(const JsonRequest& request, access::Level otherwise) {
  const std::optional<std::string> name = QUORATE_TRY(request.Text("level"));
  const auto level = name ? access::ParseLevel(*name) : std::optional(otherwise);
  if (!level) {
    return Error(Code::kInvalidArgument, "\"level\" must be read, write or admin");
  }
  return *level;
}

std::optional<Refusal> WhyNotAllowed(const Services& services, const Exchange& exchange,
                                     const AccessRequest& request);

// One request by its caller. Blocks.
class AccessWork {
 public:
  AccessWork(const Services& services, const Exchange& exchange, const AccessRequest& request)
      : node_(services.deps.node),
        table_(node_.access()),
        caller_(exchange.caller()),
        request_(request),
        changes_(node_.ChangeAccess(exchange.actor())) {
    changes_.OnBehalfOf(table_, caller_, [&services, &exchange, &request] {
      const std::optional<Refusal> refusal = WhyNotAllowed(services, exchange, request);
      return refusal ? Status(Error(Code::kPermissionDenied, refusal->message)) : Ok();
    });
  }

  // Nothing: there is no such resource, or no such method of it.
  std::optional<Result<Answer>> Run();

 private:
  std::optional<Result<Answer>> RunForUsers();
  std::optional<Result<Answer>> RunForGroups();
  Result<Answer> ListUsers() const;
  Result<Answer> CreateUser();
  Result<Answer> ChangeUser();
  Result<Answer> ListTokens() const;
  Result<Answer> CreateToken();
  Result<Answer> ListKeys() const;
  Result<Answer> AddKey();
  Result<Answer> ListGroups() const;
  Result<Answer> CreateGroup();
  Result<Answer> ListGrants() const;
  Result<Answer> Grant();
  Answer Added(unsigned status, Json json);
  Result<Answer> Removed(const Status& removed, std::string_view how);
  Json ShareWithOthers();

  cluster::Node& node_;
  const AccessTable& table_;
  const access::Caller& caller_;
  const AccessRequest& request_;
  access::AccessChanges changes_;
};

std::optional<Result<Answer>> AccessWork::Run() {
  if (request_.Is("GET", "grants")) {
    return ListGrants();
  }
  if (request_.Is("PUT", "grants")) {
    return Grant();
  }
  return request_.parts[0] == "users" ? RunForUsers() : RunForGroups();
}

std::optional<Result<Answer>> AccessWork::RunForUsers() {
  if (request_.Is("GET", "users")) {
    return ListUsers();
  }
  if (request_.Is("POST", "users")) {
    return CreateUser();
  }
  if (request_.Is("PATCH", "users/*")) {
    return ChangeUser();
  }
  if (request_.Is("DELETE", "users/*")) {
    return Removed(changes_.DeleteUser(request_.name()), "deleted");
  }
  if (request_.Is("GET", "users/*/tokens")) {
    return ListTokens();
  }
  if (request_.Is("POST", "users/*/tokens")) {
    return CreateToken();
  }
  if (request_.Is("GET", "users/*/keys")) {
    return ListKeys();
  }
  if (request_.Is("POST", "users/*/keys")) {
    return AddKey();
  }
  if (request_.Is("DELETE", "users/*/keys/*")) {
    return Removed(changes_.RemoveKey(request_.name(), request_.second()), "removed");
  }
  if (request_.Is("DELETE", "users/*/tokens/*")) {
    return Removed(changes_.RevokeToken(request_.name(), request_.second()), "revoked");
  }
  return std::nullopt;
}

std::optional<Result<Answer>> AccessWork::RunForGroups() {
  if (request_.Is("GET", "groups")) {
    return ListGroups();
  }
  if (request_.Is("POST", "groups")) {
    return CreateGroup();
  }
  if (request_.Is("DELETE", "groups/*")) {
    return Removed(changes_.DeleteGroup(request_.name()), "deleted");
  }
  if (request_.Is("PUT", "groups/*/members/*")) {
    const Status added = changes_.AddMember(request_.name(), request_.second());
    return added ? Result<Answer>(Added(200, {{"added", request_.second()}})) : added.error();
  }
  if (request_.Is("DELETE", "groups/*/members/*")) {
    return Removed(changes_.RemoveMember(request_.name(), request_.second()), "removed");
  }
  return std::nullopt;
}

// Waits for the other nodes. One that does not know a new token yet would answer 401, and Git would forget the token.
Answer AccessWork::Added(unsigned status, Json json) {
  node_.ShareAccess();
  return Answer{status, std::move(json)};
}

// Whoever loses a right must lose it everywhere, so this waits for the other nodes.
Result<Answer> AccessWork::Removed(const Status& removed, std::string_view how) {
  QUORATE_TRY(removed);
  return Answer{200, {{how, request_.parts.back()}, {"nodes_not_told", ShareWithOthers()}}};
}

// Returns the nodes that could not be told.
Json AccessWork::ShareWithOthers() {
  Json missed = Json::array();
  for (const NodeId node : node_.ShareAccess()) {
    missed.push_back(node.value);
  }
  return missed;
}

Result<Answer> AccessWork::ListUsers() const {
  Json list = Json::array();
  for (const AccessTable::UserEntry& entry : table_.Users()) {
    list.push_back(UserJson(entry));
  }
  return Answer{200, {{"users", std::move(list)}}};
}

Result<Answer> AccessWork::CreateUser() {
  const auto json =
      QUORATE_TRY(JsonRequest::Parse(request_.body, {"name", "robot", "administrator", "token"}));
  const bool first = !table_.has_users();
  const access::AccessChanges::NewUser user{
      .name = QUORATE_TRY(json.RequiredText("name")),
      .robot = QUORATE_TRY(json.Flag("robot")).value_or(false),
      .administrator = QUORATE_TRY(json.Flag("administrator")).value_or(false),
      .token = QUORATE_TRY(json.Text("token")).value_or("")};
  const std::string token = QUORATE_TRY(changes_.CreateUser(user));
  return Added(201, {{"name", QUORATE_TRY(access::ParseName(user.name))},
                     {"token", token.empty() ? Json() : Json(token)},
                     {"first", first}});
}

Result<Answer> AccessWork::ChangeUser() {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request_.body, {"administrator"}));
  const std::optional<bool> administrator = QUORATE_TRY(json.Flag("administrator"));
  if (!administrator) {
    return Error(Code::kInvalidArgument, "\"administrator\" is missing");
  }
  QUORATE_TRY(changes_.SetAdministrator(request_.name(), *administrator));
  return Answer{200,
                {{"name", request_.name()},
                 {"administrator", *administrator},
                 {"nodes_not_told", ShareWithOthers()}}};
}

Result<Answer> AccessWork::ListTokens() const {
  Json list = Json::array();
  for (const access::Token& token :
       table_.TokensOf(QUORATE_TRY(access::ParseName(request_.name())))) {
    list.push_back(TokenJson(token));
  }
  return Answer{200, {{"tokens", std::move(list)}}};
}

Result<Answer> AccessWork::CreateToken() {
  const auto json =
      QUORATE_TRY(JsonRequest::Parse(request_.body, {"name", "level", "scope", "expires_unix"}));
  access::NewToken token{.user = request_.name(),
                         .name = QUORATE_TRY(json.RequiredText("name")),
                         .level_max = QUORATE_TRY(LevelIn(json, access::Level::kAdmin)),
                         .scope = QUORATE_TRY(json.Text("scope")).value_or("*"),
                         .expires_unix = QUORATE_TRY(json.Number("expires_unix")).value_or(0)};
  const std::string name = QUORATE_TRY(access::ParseName(token.name));
  const std::string secret = QUORATE_TRY(changes_.CreateToken(token));
  return Added(201, {{"name", name}, {"token", secret}});
}

Result<Answer> AccessWork::ListKeys() const {
  Json list = Json::array();
  for (const access::SshKey& key : table_.KeysOf(QUORATE_TRY(access::ParseName(request_.name())))) {
    list.push_back({{"name", key.name},
                    {"key", key.type + " " + key.blob},
                    {"created_unix", key.created_unix}});
  }
  return Answer{200, {{"keys", std::move(list)}}};
}

Result<Answer> AccessWork::AddKey() {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request_.body, {"name", "key"}));
  const std::string name = QUORATE_TRY(json.RequiredText("name"));
  const std::string key = QUORATE_TRY(json.RequiredText("key"));
  QUORATE_TRY(changes_.AddKey(request_.name(), name, key));
  return Added(201, {{"name", QUORATE_TRY(access::ParseName(name))}});
}

Result<Answer> AccessWork::ListGroups() const {
  Json list = Json::array();
  for (const auto& [name, members] : table_.Groups()) {
    list.push_back({{"name", name}, {"members", members}});
  }
  return Answer{200, {{"groups", std::move(list)}}};
}

Result<Answer> AccessWork::CreateGroup() {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request_.body, {"name"}));
  const std::string name = QUORATE_TRY(json.RequiredText("name"));
  QUORATE_TRY(changes_.CreateGroup(name));
  return Added(201, {{"name", QUORATE_TRY(access::ParseName(name))}});
}

// A scope that ends with a slash is a name that everything below it begins with.
Result<Answer> AccessWork::ListGrants() const {
  Json list = Json::array();
  for (const AccessTable::GrantEntry& grant : table_.Grants()) {
    if (table_.LevelOf(caller_, grant.scope) == access::Level::kAdmin) {
      list.push_back({{"subject", grant.subject},
                      {"level", access::LevelName(grant.level)},
                      {"scope", grant.scope}});
    }
  }
  return Answer{200, {{"grants", std::move(list)}}};
}

Result<Answer> AccessWork::Grant() {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request_.body, {"subject", "level", "scope"}));
  const std::string subject = QUORATE_TRY(json.RequiredText("subject"));
  const std::string given = QUORATE_TRY(json.RequiredText("scope"));
  const std::string scope = QUORATE_TRY(access::ParseScope(given));
  const access::Level level = QUORATE_TRY(LevelIn(json, access::Level::kNone));
  if (table_.LevelOf(caller_, scope) < access::Level::kAdmin) {
    const std::string why = caller_.user + " is no administrator of " + scope;
    return Answer{403, {{"error", {{"code", "forbidden"}, {"message", why}}}}};
  }
  if (level != access::Level::kNone) {
    QUORATE_TRY(table_.CheckRoomForGrant(QUORATE_TRY(access::ParseName(subject)), scope));
  }
  const Status granted = changes_.Grant(subject, scope, level);
  if (!granted && granted.error().code() == Code::kNotFound && level != access::Level::kNone) {
    // Its message may say which name is meant.
    const auto known = table_.FindHolders(caller_, {subject});
    return Error(Code::kNotFound, known ? granted.error().message() : known.error().message());
  }
  QUORATE_TRY(granted);
  return Answer{200,
                {{"subject", subject},
                 {"level", access::LevelName(level)},
                 {"scope", scope},
                 {"nodes_not_told", ShareWithOthers()}}};
}

// Everybody may look at his grants, and change his own tokens and keys. A token with limits makes no others.
std::optional<Refusal> WhyNotAllowed(const Services& services, const Exchange& exchange,
                                     const AccessRequest& request) {
  const access::Caller& caller = exchange.caller();
  const bool own = request.parts.size() >= 3 && request.parts[0] == "users" &&
                   (request.parts[2] == "tokens" || request.parts[2] == "keys") &&
                   !caller.user.empty() && request.name() == caller.user && !caller.is_job &&
                   caller.level_max == access::Level::kAdmin && caller.scope == access::kEverything;
  const bool grants = request.parts[0] == "grants" && !caller.user.empty();
  if (grants && request.method != "GET") {
    return WhyNotLasting(exchange);
  }
  return own || grants ? std::nullopt : WhyNotAdministrator(services, exchange);
}

Awaitable<void> ShowCaller(const Services& services, Exchange& exchange) {
  const access::Caller& caller = exchange.caller();
  if (caller.user.empty() && !caller.unrestricted) {
    co_await Refuse(exchange, Surface::kApi, NeedsCredential());
    co_return;
  }
  const auto text = [](const std::string& value) { return value.empty() ? Json() : Json(value); };
  const Json json = {{"user", text(caller.user)},
                     {"token", text(caller.credential)},
                     {"administrator", services.deps.node.access().IsAdministrator(caller)}};
  co_await SendJson(exchange, 200, json);
}

// Nothing: an escape is malformed.
std::optional<std::vector<std::string>> SplitPath(std::string_view path) {
  std::vector<std::string> parts;
  for (;;) {
    const std::size_t end = std::min(path.find('/'), path.size());
    std::optional<std::string> part = PercentDecode(path.substr(0, end));
    if (!part) {
      return std::nullopt;
    }
    parts.push_back(*std::move(part));
    if (end == path.size()) {
      return parts;
    }
    path.remove_prefix(end + 1);
  }
}

}  // namespace

bool IsAccessPath(std::string_view path) {
  if (!path.starts_with(kApi)) {
    return false;
  }
  path.remove_prefix(kApi.size());
  return std::ranges::find(kCollections, path.substr(0, path.find('/'))) != kCollections.end();
}

Awaitable<void> HandleAccessApi(const Services& services, Exchange& exchange,
                                std::string_view path) {
  if (path == "/api/v1/whoami" && exchange.head().method() == "GET") {
    co_await ShowCaller(services, exchange);
    co_return;
  }
  AccessRequest request{.parts = {}, .method = exchange.head().method(), .body = {}};
  std::optional<std::vector<std::string>> parts = SplitPath(path.substr(kApi.size()));
  request.parts = std::move(parts).value_or(std::vector<std::string>{""});
  if (std::optional<Refusal> refusal = WhyNotAllowed(services, exchange, request)) {
    co_await Refuse(exchange, Surface::kApi, *std::move(refusal));
    co_return;
  }
  if (request.method == "POST" || request.method == "PATCH" || request.Is("PUT", "grants")) {
    std::optional<std::string> body = co_await ReadJsonBody(exchange);
    if (!body) {
      co_return;
    }
    request.body = *std::move(body);
  }
  auto work = [&] { return AccessWork(services, exchange, request).Run(); };
  const std::optional<Result<Answer>> done =
      co_await net::OnPool(services.deps.git, std::move(work));
  if (!done) {
    const Error unknown(Code::kNotFound, "no such resource, or it does not know this method");
    co_await SendJsonError(exchange, unknown);
  } else if (!*done) {
    co_await SendJsonError(exchange, done->error());
  } else {
    co_await SendJson(exchange, (*done)->status, (*done)->json);
  }
}

}  // namespace quorate::http
