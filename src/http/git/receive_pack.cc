#include "http/git/receive_pack.h"

#include <limits>
#include <utility>

#include "git/protocol/push_request.h"
#include "http/common/forward.h"
#include "http/git/git_channel.h"
#include "http/git/new_url.h"
#include "http/git/push_answer.h"
#include "service/push/first_push.h"
#include "service/push/push_session.h"
#include "service/route.h"

namespace quorate::http {
namespace {

// A push that is refused already needs its commands only for the report. Git shows the reason also
// if the report lacks some of them.
constexpr git::PushRequestLimits kLimitsOfRefused{.commands_max = 1000, .push_options_max = 0};
constexpr std::size_t kPeekedBytesMax = 64 << 10;

// Leaves the pack in `channel`.
Awaitable<Result<git::PushRequest>> ReadCommands(
    GitChannel& channel, const Result<service::RepositoryHandle>& repository) {
  git::PushRequestParser parser(repository ? git::PushRequestLimits() : kLimitsOfRefused);
  while (!parser.complete()) {
    Result<std::string_view> piece = co_await channel.Read();
    if (!piece) {
      co_return std::move(piece).error();
    }
    std::string_view left = *piece;
    Status fed = left.empty() ? parser.Finish() : parser.Feed(left);
    if (!fed) {
      co_return service::RequestFault(std::move(fed).error());
    }
    channel.Unread(left);
  }
  co_return parser.TakeRequest();
}

// Nothing: they are encoded, malformed, or longer than what admission lets pass.
Awaitable<std::optional<git::PushRequest>> PeekCommands(Exchange& exchange) {
  if (exchange.head().Find("content-type") != "application/x-git-receive-pack-request" ||
      !exchange.head().Find("content-encoding").empty()) {
    co_return std::nullopt;
  }
  git::PushRequestParser parser;
  exchange.body().Keep(std::numeric_limits<std::size_t>::max());
  Status fed = Ok();
  for (std::size_t left = kPeekedBytesMax; fed && left > 0 && !parser.complete();) {
    const Result<std::string_view> piece = co_await exchange.body().Read();
    if (!piece || piece->empty()) {
      break;
    }
    std::string_view bytes = piece->substr(0, left);
    left -= bytes.size();
    fed = parser.Feed(bytes);
  }
  exchange.body().Rewind();
  if (!fed || !parser.complete()) {
    co_return std::nullopt;
  }
  co_return parser.TakeRequest();
}

}  // namespace

Awaitable<Result<service::RepositoryHandle>> CreateForReceivePack(
    const Frontend& frontend, Exchange& exchange, const service::RequestContext& context,
    const std::string& name) {
  const std::optional<git::PushRequest> request = co_await PeekCommands(exchange);
  if (!request) {
    co_return service::RepositoryHandle();
  }
  co_return co_await service::CreateUnasked(frontend.services, context, name, *request);
}

Awaitable<Status> HandleReceivePack(const Frontend& frontend, Exchange& exchange,
                                    service::RequestContext context, const std::string& name,
                                    Result<service::RepositoryHandle> repository) {
  const bool is_refused = !repository;
  const std::stop_token closing =
      is_refused || *repository == nullptr ? std::stop_token() : (*repository)->closing();
  service::PushTarget target{.name = name,
                             .repository = std::move(repository),
                             .began = frontend.services.deps.clock.Monotonic()};
  GitChannel channel(exchange, git::Service::kReceivePack);
  const bool accepted = co_await channel.Accept();
  if (!accepted) {
    co_return Ok();
  }
  Result<git::PushRequest> request = co_await ReadCommands(channel, target.repository);
  if (!request) {
    // A refused push has lower limits, and parsing may fail just for those. The refusal is then the useful error.
    const bool by_refusal = !target.repository && request.error().code() != Code::kCancelled;
    const Error& error = by_refusal ? target.repository.error() : request.error();
    co_await SendGitError(exchange, error);
    co_return Ok();
  }
  exchange.notes().session = request->capabilities.session_id;
  // Before a large push Git sends an empty request, to find out whether it would be accepted.
  if (request->commands.empty() && !request->refusal) {
    const Status sent = co_await channel.Finish("");
    static_cast<void>(sent);  // A client that left needs no answer.
    co_return Ok();
  }
  context.named_transaction = exchange.head().Find(kTransactionHeader);
  PushAnswer answer(frontend, exchange, channel, request->capabilities);
  service::PushOutcome outcome = co_await service::RunPush(
      frontend.services, context, std::move(target), *std::move(request), channel, answer);
  if (outcome.failure && !is_refused && !channel.started() && exchange.body().is_kept() &&
      service::HasLostReplica(frontend.services.deps.node.repositories(), name, closing,
                              *outcome.failure)) {
    co_return *outcome.failure;
  }
  outcome.messages += DescribeNewUrl(frontend, exchange, context, name);
  co_await answer.Send(name, outcome);
  co_return Ok();
}

}  // namespace quorate::http
