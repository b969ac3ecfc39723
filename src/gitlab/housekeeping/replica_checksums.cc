#include "gitlab/housekeeping/replica_checksums.h"

#include <chrono>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "gitlab/token.h"
#include "grpc/client_pool.h"

namespace quorate::gitlab {
namespace {

// A node never passes a relayed call on, so the answer is that of its own replica.
std::shared_ptr<grpc::Call> StartChecksum(const Backend& backend, grpc::ClientPool& pool,
                                          const grpc::Endpoint& endpoint,
                                          const gitaly::Repository& repository) {
  grpc::Metadata metadata;
  metadata.emplace_back(kRelayedKey, "1");
  metadata.emplace_back(
      "authorization", MakeToken(backend.options.tokens.front(),
                                 backend.services.deps.clock.WallUnix() / std::chrono::seconds(1)));
  std::shared_ptr<grpc::Call> call =
      pool.Start(endpoint, "/gitaly.RepositoryService/CalculateChecksum", std::move(metadata));
  gitaly::CalculateChecksumRequest question;
  *question.mutable_repository() = repository;
  call->Queue(grpc::FrameHead(question.ByteSizeLong()) + question.SerializeAsString());
  call->EndRequests();
  return call;
}

Awaitable<Result<std::string>> ReadChecksum(grpc::Call& call) {
  gitaly::CalculateChecksumResponse response;
  bool is_answered = false;
  for (;;) {
    const Result<std::optional<std::string>> message = co_await call.Read();
    if (!message) {
      co_return message.error();
    }
    if (!*message) {
      break;
    }
    is_answered = response.ParseFromString(**message);
  }
  const std::optional<grpc::CallStatus> status = call.status();
  if (!is_answered || !status || status->code != StatusCode::kOk) {
    co_return Error(Code::kUnavailable, status ? status->message : "it cannot be reached");
  }
  co_return response.checksum();
}

}  // namespace

Awaitable<Result<std::string>> AskForChecksum(Request& request, NodeId node,
                                              const gitaly::Repository& repository) {
  Backend& backend = request.backend;
  const Result<grpc::Endpoint> endpoint = co_await backend.referrals.FindEndpoint(node);
  if (!endpoint) {
    co_return endpoint.error();
  }
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  grpc::ClientPool pool(executor, backend.services.deps.clock);
  const std::shared_ptr<grpc::Call> call = StartChecksum(backend, pool, *endpoint, repository);
  const std::stop_callback on_cancel(request.exchange.call().cancelled(), [&call] {
    call->Cancel(Error(Code::kCancelled, "the client has cancelled"));
  });
  asio::steady_timer timeout(executor, std::chrono::minutes(1));
  timeout.async_wait([call](const error_code& cancelled) {
    if (!cancelled) {
      call->Cancel(Error(Code::kDeadlineExceeded, "it does not answer"));
    }
  });
  Result<std::string> checksum = co_await ReadChecksum(*call);
  timeout.cancel();
  co_await pool.Close();
  if (!checksum) {
    backend.referrals.Forget(request.name, node);
  }
  co_return checksum;
}

}  // namespace quorate::gitlab
