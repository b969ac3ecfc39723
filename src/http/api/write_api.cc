#include "http/api/write_api.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/catch_exceptions.h"
#include "cluster/common/no_local_replica.h"
#include "http/api/browser.h"
#include "http/api/write_request.h"
#include "http/common/error_map.h"
#include "http/common/forward.h"
#include "http/common/json_answers.h"
#include "net/fiber.h"
#include "query/write/file_actions.h"
#include "service/read/worker.h"
#include "service/route.h"
#include "service/write/branch_changes.h"
#include "service/write/branch_write.h"
#include "service/write/commit_queue.h"

namespace quorate::http {
namespace {

Json IdOrNull(const std::optional<git::ObjectId>& id) {
  return id ? Json(id->ToHex()) : Json();
}

// Adds what a program needs to resolve a conflict.
void AddDetailsOfWrite(const Error& error, Json& json) {
  constexpr std::size_t kConflictsMax = 1000;
  if (const query::FileFault* const fault = query::FileFaultOf(error)) {
    SetName(json, "path", fault->path);
    if (fault->kind == query::FileFault::Kind::kNotAsExpected) {
      json["found"] = IdOrNull(fault->found);
    }
  } else if (const auto* const moved = dynamic_cast<const service::BranchMoved*>(error.detail())) {
    json["found"] = IdOrNull(moved->found);
  } else if (const auto* const merge =
                 dynamic_cast<const service::MergeConflicts*>(error.detail())) {
    Json& conflicts = json["conflicts"] = Json::array();
    for (std::size_t i = 0; i < std::min(merge->paths.size(), kConflictsMax); ++i) {
      SetName(conflicts.emplace_back(Json::object()), "path", merge->paths[i]);
    }
  }
}

// One request. The queue of a branch is at the leader, so other nodes pass on all but moves of references. If that fails, they do
// the work themselves, until they lose a race and know a leader again.
class JsonWrite {
 public:
  using Work = Result<Json> (JsonWrite::*)(service::Worker& worker);

  JsonWrite(Request& request, Exchange& exchange)
      : request_(request), exchange_(exchange), memory_{request.services.admission} {}

  Awaitable<Status> Run(Work work);

  Result<Json> Commit(service::Worker& worker) {
    return OnBranch(worker, ParseCommitRequest, &service::BranchChanges::Commit);
  }
  Result<Json> Merge(service::Worker& worker) {
    return OnBranch(worker, ParseMergeRequest, &service::BranchChanges::Merge);
  }
  Result<Json> CherryPick(service::Worker& worker) {
    return OnBranch(worker, ParseCherryPickRequest, &service::BranchChanges::Replay);
  }
  Result<Json> Revert(service::Worker& worker) {
    return OnBranch(worker, ParseRevertRequest, &service::BranchChanges::Replay);
  }
  Result<Json> Patch(service::Worker& worker) {
    return OnBranch(worker, ParsePatchRequest, &service::BranchChanges::Patch);
  }
  Result<Json> Tag(service::Worker& worker) {
    return OnBranch(worker, ParseTagRequest, &service::BranchChanges::Tag, service::WriteTagRef,
                    "id");
  }
  Result<Json> MoveRefs(service::Worker& worker);

 private:
  using Write = decltype(&service::WriteBranch);

  // `member` of the answer gets the new value of the reference.
  template <class Parse, class Build>
  Result<Json> OnBranch(service::Worker& worker, Parse parse, Build build,
                        Write write = service::WriteBranch, const char* member = "commit");
  Awaitable<bool> Read();
  Awaitable<bool> PassToLeader();
  Awaitable<Result<Json>> WorkHere(Work work);
  Awaitable<void> Answer(const Result<Json>& result);
  WriteDefaults Defaults() const { return DefaultsOfWrite(request_); }
  Json AnswerOf(const service::Written& written) const;

  Request& request_;
  Exchange& exchange_;
  BodyMemory memory_;
  std::string transaction_;  // In hexadecimal.
  const bool is_from_replica_ = IsPassedToLeader(exchange_);
  int relays_left_ = 8;
};

Awaitable<Status> JsonWrite::Run(Work work) {
  const bool is_read = co_await Read();
  if (!is_read) {
    co_return Ok();
  }
  for (;;) {
    if (work != &JsonWrite::MoveRefs && !is_from_replica_ && relays_left_ > 0) {
      const bool answered = co_await PassToLeader();
      if (answered) {
        co_return Ok();
      }
    }
    const Result<Json> result = co_await WorkHere(work);
    if (!result && !request_.context.may_be_committed &&
        service::HasLostReplica(request_.node().repositories(), request_.name,
                                request_.repository->closing(), result.error())) {
      exchange_.body().Restore(std::move(request_.body));
      co_return result.error();
    }
    if (result || result.error().code() != Code::kNotLeader || is_from_replica_ ||
        relays_left_ == 0) {
      co_await Answer(result);
      co_return Ok();
    }
  }
}

// Returns false if the request is answered.
Awaitable<bool> JsonWrite::Read() {
  constexpr std::size_t kBodyBytesMax = 16 << 20;
  std::optional<std::string> body = co_await ReadJsonBody(exchange_, kBodyBytesMax, &memory_);
  if (!body) {
    co_return false;
  }
  request_.body = *std::move(body);
  request_.context.named_transaction = exchange_.head().Find(kTransactionHeader);
  const Result<std::string> id = service::NameWrite(request_.context, *request_.repository);
  if (!id) {
    co_await SendJsonError(exchange_, id.error());
    co_return false;
  }
  transaction_ = HexEncode(*id);
  co_return true;
}

Awaitable<bool> JsonWrite::PassToLeader() {
  --relays_left_;
  const std::unique_ptr<const cluster::NoLocalReplica> leader =
      request_.node().membership().FindOtherLeader(*request_.repository);
  if (leader == nullptr) {
    co_return false;
  }
  if (memory_
          .grant) {  // Otherwise two nodes that pass writes to each other could both lack memory.
    memory_.grant->place.Shrink(request_.body.size());
    memory_.grant->memory->Shrink(request_.body.size());
  }
  co_return co_await ForwardToLeader(request_.frontend, exchange_, request_.context, *leader,
                                     request_.body);
}

Awaitable<Result<Json>> JsonWrite::WorkHere(Work work) {
  std::stop_source gone;
  const std::unique_ptr<net::GoneWatch> watch =
      exchange_.WatchGone([&gone] { gone.request_stop(); });
  Result<Json> result = Json();
  std::function<void(net::Fiber&)> run = [&](net::Fiber& fiber) {
    service::Worker worker(request_.services, fiber, exchange_.client(), gone.get_token());
    result = CatchExceptions([&] { return (this->*work)(worker); });
  };
  service::CallerPool pool =
      request_.services.admission.Threads(service::ThreadsFor::kWrites, exchange_.client());
  co_await net::RunFiber(pool, std::move(run));
  co_return result;
}

Awaitable<void> JsonWrite::Answer(const Result<Json>& result) {
  exchange_.response().AddHeader(kTransactionHeader, transaction_);
  if (result) {
    co_return co_await SendJson(exchange_, 200, *result);
  }
  Error error = result.error();
  const unsigned status = HttpErrorOf(error.code()).status;
  const bool leads =
      request_.repository->transactions().status().leading && !request_.services.stopping;
  if (is_from_replica_ &&
      (error.code() == Code::kNotLeader || (status == 503 && !leads))) {  // The sender continues.
    exchange_.response().AddHeader(kMovedHeader, "1");
  } else if (request_.context.may_be_committed && (status >= 429 || status == 408)) {
    error = Error(Code::kOutcomeUnknown, error.message());
  }
  const HttpError mapped = HttpErrorOf(error);
  Json json = ErrorJson(error);
  AddDetailsOfWrite(error, json["error"]);
  json["transaction"] = transaction_;
  co_await SendJson(exchange_, mapped.status, json, mapped.retry_after_seconds);
}

template <class Parse, class Build>
Result<Json> JsonWrite::OnBranch(service::Worker& worker, Parse parse, Build build, Write write,
                                 const char* member) {
  auto parsed = QUORATE_TRY(parse(request_.body, Defaults()));
  service::BranchChanges changes(worker, request_.context, *request_.repository,
                                 parsed.write.branch);
  parsed.write.build = [&](const service::BranchBase& base) {
    return (changes.*build)(base, parsed.change);
  };
  parsed.write.gives_way = is_from_replica_ || relays_left_ > 0;
  service::Written written =
      QUORATE_TRY(write(worker, request_.context, request_.repository, parsed.write));
  written.messages.insert(0, changes.Warnings());
  Json json = {{member, written.after.ToHex()}, {"old", IdOrNull(written.before)}};
  SetName(json, "ref", parsed.write.branch);
  json.update(AnswerOf(written));
  return json;
}

Result<Json> JsonWrite::MoveRefs(service::Worker& worker) {
  return AnswerOf(QUORATE_TRY(service::WriteRefs(
      worker, request_.context, request_.repository,
      QUORATE_TRY(ParseRefsRequest(request_.body, request_.repository->format())))));
}

Json JsonWrite::AnswerOf(const service::Written& written) const {
  return {
      {"transaction", transaction_}, {"lsn", written.lsn.value}, {"messages", written.messages}};
}

Awaitable<Status> RunJsonWrite(Request& request, Exchange& exchange, JsonWrite::Work work) {
  JsonWrite write(request, exchange);
  co_return co_await write.Run(work);
}

}  // namespace

Awaitable<Status> PostCommit(Request& request, Exchange& exchange) {
  return RunJsonWrite(request, exchange, &JsonWrite::Commit);
}

Awaitable<Status> PostMerge(Request& request, Exchange& exchange) {
  return RunJsonWrite(request, exchange, &JsonWrite::Merge);
}

Awaitable<Status> PostCherryPick(Request& request, Exchange& exchange) {
  return RunJsonWrite(request, exchange, &JsonWrite::CherryPick);
}

Awaitable<Status> PostRevert(Request& request, Exchange& exchange) {
  return RunJsonWrite(request, exchange, &JsonWrite::Revert);
}

Awaitable<Status> PostPatch(Request& request, Exchange& exchange) {
  return RunJsonWrite(request, exchange, &JsonWrite::Patch);
}

Awaitable<Status> PostTag(Request& request, Exchange& exchange) {
  return RunJsonWrite(request, exchange, &JsonWrite::Tag);
}

Awaitable<Status> PostRefs(Request& request, Exchange& exchange) {
  return RunJsonWrite(request, exchange, &JsonWrite::MoveRefs);
}

}  // namespace quorate::http
