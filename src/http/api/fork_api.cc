#include "http/api/fork_api.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/catch_exceptions.h"
#include "base/field_error.h"
#include "git/repository_name.h"
#include "http/api/repositories_api.h"
#include "http/api/write_request.h"
#include "http/common/forward.h"
#include "http/common/json_request.h"
#include "service/commands/fork.h"
#include "service/commands/fork_start.h"
#include "service/commands/repeated_creation.h"
#include "service/read/worker.h"

namespace quorate::http {
namespace {

// Returns nullopt for a fork with all branches and tags.
Result<std::optional<service::ForkStart>> FindStartOfFork(service::Worker& worker,
                                                          const Request& request,
                                                          const JsonRequest& json) {
  QUORATE_TRY(json.CheckNotEmpty("rev"));
  const std::optional<std::string> revision = QUORATE_TRY(json.Text("rev"));
  const bool keeps_history = QUORATE_TRY(json.Flag("history")).value_or(true);
  if (keeps_history && (json.Has("message") || json.Has("author"))) {
    return FieldError("history", R"("message" and "author" need "history": false)");
  }
  if (keeps_history && !revision) {
    return std::optional<service::ForkStart>();
  }
  std::optional<service::CommitWords> root;
  if (!keeps_history) {
    root = QUORATE_TRY(WordsIn(json, DefaultsOfWrite(request), "Initial commit"));
  }
  return std::optional(QUORATE_TRY(service::PrepareForkStart(
      worker, request.context, request.repository, revision.value_or("HEAD"), root)));
}

Result<Json> MakeFork(service::Worker& worker, const Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(
      request.body, {"name", "reuse_name", "rev", "history", "message", "author"}));
  const std::string name = QUORATE_TRY(json.RequiredText("name"));
  QUORATE_TRY(AboutField("name", git::CheckRepositoryName(name)));
  const bool reuses_name = QUORATE_TRY(json.Flag("reuse_name")).value_or(false);
  const Result<std::optional<service::ForkStart>> start = FindStartOfFork(worker, request, json);
  return worker.Command([&]() -> Result<Json> {
    const env::StageTimes::OnThisThread timing(worker.client().times());
    // The revision may be gone since an earlier attempt.
    if (start || !request.Allows(service::Action::kCreate, name) ||
        !QUORATE_TRY(service::FindEarlierCreation(request.node().metadata(), request.context, name,
                                                  request.repository->partition()))) {
      const service::ForkChoices choices{.start = QUORATE_TRY(start), .reuses_name = reuses_name};
      QUORATE_TRY(AboutField(
          "name",
          service::Fork(request.services, request.context, *request.repository, name, choices),
          Code::kAlreadyExists));
    }
    return WithNameWarning(request, name, {{"name", name}, {"from", request.name}});
  });
}

}  // namespace

Awaitable<Status> PostFork(Request& request, Exchange& exchange) {
  constexpr std::size_t kForkBodyBytesMax = 64 << 10;
  std::optional<std::string> body = co_await ReadJsonBody(exchange, kForkBodyBytesMax, nullptr);
  if (!body) {
    co_return Ok();
  }
  request.body = *std::move(body);
  request.context.named_transaction = exchange.head().Find(kTransactionHeader);
  Result<Json> answer = Json();
  // A client that leaves does not end the fork, because it may repeat the request.
  std::function<void(net::Fiber&)> run = [&](net::Fiber& fiber) {
    service::Worker worker(request.services, fiber, exchange.client(), std::stop_token());
    answer = CatchExceptions([&] { return MakeFork(worker, request); });
  };
  service::CallerPool pool =
      request.services.admission.Threads(service::ThreadsFor::kWrites, exchange.client());
  co_await net::RunFiber(pool, std::move(run));
  if (!answer) {
    co_return answer.error();
  }
  co_await SendJson(exchange, 201, *answer);
  co_return Ok();
}

}  // namespace quorate::http
