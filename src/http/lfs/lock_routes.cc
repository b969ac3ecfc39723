#include "http/lfs/lock_routes.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <ctime>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/catch_exceptions.h"
#include "base/utf8.h"
#include "http/common/json_request.h"
#include "http/lfs/lfs_route.h"
#include "http/transport/uri.h"
#include "net/hop.h"
#include "service/lfs/locks.h"

namespace quorate::http {
namespace {

struct LockAnswer {
  unsigned status = 200;
  Json json{};
};

// Go sends a space in a query as "+".
std::string LockQueryValue(const Request& request, std::string_view name) {
  return FindFormValue(request.query, name).value_or("");
}

// A name that a push would create has no locks. After a 404 the client would never ask again.
Result<service::LockPage> ReadLockPage(const Request& request, service::LockQuery query,
                                       std::uint64_t limit) {
  if (!request.view) {
    return service::LockPage();
  }
  query.limit = limit == 0 ? query.limit : limit;
  return service::ListLocks(request.services, request.view->snapshot, query);
}

LockAnswer WithCursor(Json json, const service::LockPage& page) {
  if (!page.next_cursor.empty()) {
    json["next_cursor"] = page.next_cursor;
  }
  return {.json = std::move(json)};
}

Result<LockAnswer> AnswerLockList(const Request& request) {
  // The example of the specification has every parameter with an empty value.
  const std::uint64_t limit = LockQueryValue(request, "limit").empty()
                                  ? 0
                                  : QUORATE_TRY(request.QueryNumber(
                                        "limit", 0, 0, std::numeric_limits<std::int64_t>::max()));
  const service::LockQuery query{.path = LockQueryValue(request, "path"),
                                 .id = LockQueryValue(request, "id"),
                                 .cursor = LockQueryValue(request, "cursor")};
  const service::LockPage page = QUORATE_TRY(ReadLockPage(request, query, limit));
  Json json = {{"locks", Json::array()}};
  for (const txn::LfsLock& lock : page.locks) {
    json["locks"].push_back(LockJson(lock));
  }
  return WithCursor(std::move(json), page);
}

// All members of some requests are optional, and clients may leave out the body.
Result<JsonRequest> ParseLockBody(const Request& request) {
  return JsonRequest::ParseAny(request.body.empty() ? "{}" : request.body);
}

Result<LockAnswer> AnswerLockVerify(const Request& request) {
  const JsonRequest body = QUORATE_TRY(ParseLockBody(request));
  service::LockQuery query;
  query.cursor = body.IsNull("cursor") ? "" : QUORATE_TRY(body.Text("cursor")).value_or("");
  const std::uint64_t limit =
      body.IsNull("limit") ? 0 : QUORATE_TRY(body.Count("limit")).value_or(0);
  const service::LockPage page = QUORATE_TRY(ReadLockPage(request, query, limit));
  Json json = {{"ours", Json::array()}, {"theirs", Json::array()}};
  for (const txn::LfsLock& lock : page.locks) {
    const bool ours =
        service::IsLockOwner(request.node().access(), request.context.caller, lock.owner);
    json[ours ? "ours" : "theirs"].push_back(LockJson(lock));
  }
  return WithCursor(std::move(json), page);
}

Result<LockAnswer> AnswerLock(const Request& request) {
  const JsonRequest body = QUORATE_TRY(ParseLockBody(request));
  const std::string path = QUORATE_TRY(body.RequiredText("path"));
  const service::LockOutcome outcome =
      QUORATE_TRY(service::TakeLock(request.services, request.context, *request.repository, path));
  Json json = {{"lock", LockJson(outcome.lock)}};
  if (!outcome.taken) {
    json["message"] = fmt::format("{} is already locked by {}", VisibleText(outcome.lock.path),
                                  service::NameOf(outcome.lock.owner));
  }
  return LockAnswer{.status = outcome.taken ? 201U : 409U, .json = std::move(json)};
}

Result<LockAnswer> AnswerUnlock(const Request& request) {
  const JsonRequest body = QUORATE_TRY(ParseLockBody(request));
  const bool force = QUORATE_TRY(body.Flag("force")).value_or(false);
  const txn::LfsLock lock =
      QUORATE_TRY(service::RemoveLock(request.services, request.context, *request.repository,
                                      {.id = request.arguments.front()}, force));
  return LockAnswer{.json = {{"lock", LockJson(lock)}}};
}

enum class LockAccess : std::uint8_t { kReads, kWrites };
using AnswerLocks = Result<LockAnswer> (*)(const Request& request);

// Every push of a client asks for the locks, so reads do not queue behind commands.
Awaitable<Result<LockAnswer>> RunLockAnswer(Request& request, LockAccess access,
                                            AnswerLocks answer) {
  if (request.repository == nullptr) {
    co_return answer(request);
  }
  if (access == LockAccess::kWrites) {
    auto write = [&request, answer] { return CatchExceptions([&] { return answer(request); }); };
    co_return co_await net::OnPool(request.services.deps.commands, std::move(write));
  }
  auto read = [&request, answer](const service::RepositoryView& view) {
    request.view = view;
    Result<LockAnswer> result = CatchExceptions([&] { return answer(request); });
    request.view.reset();
    return result;
  };
  co_return co_await service::ReadRepository(request.services, *request.repository,
                                             std::move(read));
}

Awaitable<Status> ServeLocks(Request& request, Exchange& exchange, LockAccess access,
                             AnswerLocks answer) {
  constexpr std::size_t kBodyBytesMax = 64 << 10;
  if (exchange.head().method() == "POST") {
    std::optional<std::string> body = co_await ReadLfsJson(exchange, kBodyBytesMax);
    if (!body) {
      co_return Ok();
    }
    request.body = *std::move(body);
  }
  const Result<LockAnswer> result = co_await RunLockAnswer(request, access, answer);
  if (!result && access == LockAccess::kWrites &&
      result.error().code() == Code::kResourceExhausted) {
    // git-lfs hides the message of a 429.
    co_await SendLfsMessage(exchange, 507, result.error().message());
    co_return Ok();
  }
  if (!result) {
    co_return result.error();
  }
  co_await SendLfsJson(exchange, result->status, result->json);
  co_return Ok();
}

}  // namespace

Json LockJson(const txn::LfsLock& lock) {
  const std::time_t seconds = lock.locked_unix_micros / 1'000'000;
  return {{"id", service::LockIdText(lock)},
          {"path", lock.path},
          {"locked_at", fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(seconds))},
          {"owner", {{"name", service::NameOf(lock.owner)}}}};
}

Awaitable<Status> ServeLockList(Request& request, Exchange& exchange) {
  return ServeLocks(request, exchange, LockAccess::kReads, &AnswerLockList);
}

Awaitable<Status> ServeLockVerify(Request& request, Exchange& exchange) {
  return ServeLocks(request, exchange, LockAccess::kReads, &AnswerLockVerify);
}

Awaitable<Status> ServeLock(Request& request, Exchange& exchange) {
  return ServeLocks(request, exchange, LockAccess::kWrites, &AnswerLock);
}

Awaitable<Status> ServeUnlock(Request& request, Exchange& exchange) {
  return ServeLocks(request, exchange, LockAccess::kWrites, &AnswerUnlock);
}

}  // namespace quorate::http
