#include "gitlab/health.h"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "gitlab/errors.h"
#include "gitlab/internal/rpc.h"

namespace quorate::gitlab {
namespace {

constexpr std::string_view kHealthCheck = "/grpc.health.v1.Health/Check";
constexpr std::string_view kHealthWatch = "/grpc.health.v1.Health/Watch";

}  // namespace

bool IsHealthMethod(std::string_view method) {
  return method == kHealthCheck || method == kHealthWatch;
}

Awaitable<grpc::CallStatus> AnswerHealth(Backend& backend, const grpc::ServerCall& served) {
  using Answer = proto::HealthCheckResponse;
  constexpr std::size_t kRequestBytesMax = 1024;
  served.call.LimitMessages(kRequestBytesMax);
  const Result<std::optional<std::string>> message = co_await served.call.Read();
  proto::HealthCheckRequest request;
  const Status parsed = message ? Parse(message->value_or(""), request) : message.error();
  if (!parsed || !request.service().empty()) {
    co_return StatusOf(parsed ? Refusal(StatusCode::kNotFound, "unknown service") : parsed.error());
  }
  // A watch needs no token, so watches must not use up what other calls need.
  const Counted watch(backend.watches);
  if (served.method == kHealthWatch && watch.before() >= backend.options.calls_max) {
    co_return StatusOf(
        Error(Code::kResourceExhausted, "too many clients watch the health of this node"));
  }
  asio::steady_timer pause(co_await asio::this_coro::executor);
  for (Answer answer; !served.call.failure();) {
    const bool stopping = backend.stopping;
    if (const auto now = !stopping && backend.ready() ? Answer::SERVING : Answer::NOT_SERVING;
        now != answer.status()) {
      answer.set_status(now);
      served.call.Queue(grpc::FrameHead(answer.ByteSizeLong()) + answer.SerializeAsString());
    }
    if (served.method == kHealthCheck || stopping) {
      break;
    }
    pause.expires_after(std::chrono::milliseconds(250));
    co_await pause.async_wait(asio::use_awaitable);
  }
  co_return served.call.failure() ? StatusOf(*served.call.failure()) : grpc::CallStatus();
}

}  // namespace quorate::gitlab
