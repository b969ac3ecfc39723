#include "peer/internal/dial.h"

#include <utility>

namespace quorate::peer::internal {

Awaitable<Result<Dialed>> Dial(Core& core, const Strand& strand, std::string address,
                               TlsContext tls, std::optional<Channel> channel, NodeId expected,
                               bool patient) {
  if (channel && core.identity().cluster.empty()) {
    co_return Error(Code::kUnavailable, "this node has not joined a cluster yet");
  }
  const auto socket = std::make_shared<Socket>(strand);
  socket->SetDeadline(patient ? core.options.connect_step_max : core.options.connect_max);
  Status done = co_await socket->Connect(address, tls);
  if (done && patient) {
    socket->SetDeadline(core.options.connect_step_max);
  }
  const Hello sent{
      .identity = core.identity(), .channel = channel, .expected = expected, .refusal = ""};
  if (done) {
    done = co_await WriteHello(*socket, sent);
  }
  if (!done) {
    co_return std::move(done).error();
  }
  Result<Hello> answer = co_await ReadHello(*socket);
  socket->ClearDeadline();
  if (!answer) {
    co_return std::move(answer).error();
  }
  if (const auto reason = WhyLeave(sent, *answer)) {
    core.LogRefusal("no connection with a node", address, *reason);
    co_return Error(Code::kInvalidArgument, address + ": " + *reason);
  }
  core.metrics.of(channel).connections.Add();
  co_return Dialed{.socket = socket, .other = std::move(answer->identity)};
}

}  // namespace quorate::peer::internal
