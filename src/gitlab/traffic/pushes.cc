// The RPCs that carry pushes.
#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/pack/pack_end.h"
#include "git/protocol/pkt_line.h"
#include "gitlab/traffic/git_traffic.h"
#include "gitlab/traffic/rails_gate.h"
#include "net/hop.h"
#include "service/push/push_session.h"

namespace quorate::gitlab {
namespace {

struct OverHttp {
  using In = gitaly::PostReceivePackRequest;
  using Out = gitaly::PostReceivePackResponse;
  static constexpr std::string_view kProtocol = "http";
  static std::string& BytesOf(In& message) { return *message.mutable_data(); }
  static std::string& BytesOf(Out& message) { return *message.mutable_data(); }
};

struct OverSsh {
  using In = gitaly::SSHReceivePackRequest;
  using Out = gitaly::SSHReceivePackResponse;
  static constexpr std::string_view kProtocol = "ssh";
  static std::string& BytesOf(In& message) { return *message.mutable_stdin(); }
  static std::string& BytesOf(Out& message) { return *message.mutable_stdout(); }
};

// The commands and the pack of a push.
class PushChannel : public CallChannel {
 public:
  PushChannel(Exchange& exchange, env::StrandPool& pool) : CallChannel(exchange), pool_(pool) {}

  Awaitable<Result<git::PushRequest>> ReadCommands() {
    git::PushRequestParser parser;
    while (!parser.complete()) {
      const Result<std::string_view> piece = co_await Read();
      unread_ = piece ? *piece : "";
      if (const Status fed = !piece            ? piece.error()
                             : unread_.empty() ? parser.Finish()
                                               : parser.Feed(unread_);
          !fed) {
        co_return fed.error();
      }
    }
    co_return parser.TakeRequest();
  }

  // Over SSH a client may wait for its report without closing its side.
  void EndWith(const git::PushRequest& request, git::ObjectFormat format) {
    ended_ = !request.expects_pack() || request.refusal;
    pack_end_.emplace(git::RawSize(format));
  }
  bool has_hung_up() const { return has_hung_up_; }

  Awaitable<Result<std::string_view>> Read() override {
    while (unread_.empty() && !ended_) {
      const Result<std::optional<std::string_view>> next = co_await exchange().Read();
      if (const Status parsed = next ? Unwrap(next->value_or(""), piece_) : next.error(); !parsed) {
        co_return parsed.error();
      }
      unread_ = piece_;
      ended_ = has_hung_up_ = !*next;
    }
    std::string_view piece = ended_ ? "" : std::exchange(unread_, {});
    if (pack_end_ && !piece.empty()) {
      auto feed = [this, piece] { return pack_end_->Feed(piece); };
      const Result<std::size_t> size = co_await net::OnPool(pool_, feed);
      // The check of the pack says what is wrong with it.
      piece = piece.substr(0, size ? *size : piece.size());
      ended_ = !size || pack_end_->reached();
    }
    co_return piece;
  }

 private:
  virtual Status Unwrap(std::string_view message, std::string& bytes) = 0;

  env::StrandPool& pool_;
  std::string piece_;
  std::string_view unread_;
  std::optional<git::PackEnd> pack_end_;
  bool ended_ = false;
  bool has_hung_up_ = false;
};

template <class Over>
class PushChannelOver final : public PushChannel {
 public:
  using PushChannel::PushChannel;

 private:
  Status Unwrap(std::string_view message, std::string& bytes) override {
    typename Over::In in;
    QUORATE_TRY(Parse(message, in));
    bytes = std::move(Over::BytesOf(in));
    return Ok();
  }

  Awaitable<Status> Send(std::string_view piece) override {
    typename Over::Out out;
    Over::BytesOf(out) = piece;
    const std::string message = out.SerializeAsString();
    co_return co_await exchange().Write(message);
  }
};

// It waits five seconds with its first byte, because until then the push can begin again on another node.
class Keepalive final : public service::ProgressSink {
 public:
  Keepalive(service::Channel& channel, const git::PushCapabilities& capabilities)
      : channel_(channel), capabilities_(capabilities) {}

  void OnNamed(std::string_view /*transaction*/) override {}
  std::chrono::milliseconds period() const override { return std::chrono::seconds(5); }
  Awaitable<Status> Tick(std::string_view progress) override {
    std::string bytes;
    if (capabilities_.side_band_64k) {
      git::AppendKeepalive(bytes);
      git::AppendSideband(bytes, git::Band::kProgress, capabilities_.quiet ? "" : progress);
    }
    co_return co_await channel_.Write(bytes);
  }

 private:
  service::Channel& channel_;
  const git::PushCapabilities& capabilities_;
};

Awaitable<Status> Report(PushChannel& channel, const git::PushCapabilities& capabilities,
                         const service::PushOutcome& outcome, const std::string& told) {
  if (!outcome.report && outcome.report.error().code() != Code::kOutcomeUnknown) {
    co_return outcome.report.error();
  }
  std::string bytes;
  if (capabilities.side_band_64k) {
    git::AppendSideband(bytes, git::Band::kProgress,
                        (capabilities.quiet ? "" : outcome.progress) + outcome.messages + told);
  }
  const std::string unknown =
      outcome.report ? ""
                     : fmt::format("{}; ask for transaction {}", outcome.report.error().message(),
                                   HexEncode(outcome.transaction));
  bytes += outcome.report ? git::RenderPushReport(capabilities, *outcome.report)
                          : git::RenderPushFailure(capabilities, "outcome unknown: " + unknown);
  const Status sent = co_await channel.Finish(bytes);
  co_return outcome.report ? sent : Error(Code::kOutcomeUnknown, unknown);
}

Awaitable<Status> Push(Request& request, PushChannel& channel, RailsGate& gate, bool over_ssh) {
  const service::Services& services = request.backend.services;
  service::PushTarget target{.name = request.name,
                             .repository = request.repository,
                             .began = services.deps.clock.Monotonic(),
                             .gate = &gate};
  Result<git::PushRequest> commands = co_await channel.ReadCommands();
  if (!commands || (commands->commands.empty() && !commands->refusal)) {
    co_return commands ? Ok() : commands.error();
  }
  if (over_ssh) {
    channel.EndWith(*commands, request.repository->format());
  }
  const git::PushCapabilities capabilities = commands->capabilities;
  Keepalive keepalive(channel, capabilities);
  const service::PushOutcome outcome = co_await service::RunPush(
      services, request.caller, std::move(target), *std::move(commands), channel, keepalive);
  // Also if the client has left.
  std::function<Awaitable<void>()> tick = [&keepalive]() -> Awaitable<void> {
    static_cast<void>(co_await keepalive.Tick(""));
  };
  auto tell = [&gate, &outcome](Callback<std::string> done) {
    gate.Tell(outcome, std::move(done));
  };
  const std::string told =
      co_await net::AwaitWithTicks<std::string>(keepalive.period(), std::move(tick), tell);
  co_return co_await Report(channel, capabilities, outcome, told);
}

template <class Over>
Result<std::unique_ptr<RailsGate>> Prepare(Request& request, typename Over::In& first) {
  QUORATE_TRY(Parse(request.message, first));
  if (first.gl_id().empty() || !Over::BytesOf(first).empty()) {
    return Invalid(first.gl_id().empty() ? "empty GlId" : "non-empty data in first request");
  }
  if (first.repository().gl_repository().empty()) {
    first.mutable_repository()->set_gl_repository(first.gl_repository());
  }
  auto gate = MakeGate(request, first.repository(),
                       {first.gl_id(), first.gl_username(), std::string(Over::kProtocol)});
  QUORATE_TRY(Configure(request, git::Service::kReceivePack, first.git_config_options()));
  return gate;
}

Awaitable<Status> PostReceivePack(Request& request) {
  OverHttp::In first;
  const Result<std::unique_ptr<RailsGate>> gate = Prepare<OverHttp>(request, first);
  if (!gate) {
    co_return gate.error();
  }
  PushChannelOver<OverHttp> channel(request.exchange, request.backend.services.deps.git);
  const Status pushed = co_await Push(request, channel, **gate, /*over_ssh=*/false);
  co_return !pushed && pushed.error().code() == Code::kInvalidArgument
      ? Refusal(StatusCode::kFailedPrecondition, pushed.error().message())
      : pushed;
}

Awaitable<Status> SshReceivePack(Request& request) {
  OverSsh::In first;
  const Result<std::unique_ptr<RailsGate>> gate = Prepare<OverSsh>(request, first);
  if (!gate) {
    co_return gate.error();
  }
  PushChannelOver<OverSsh> channel(request.exchange, request.backend.services.deps.git);
  Status pushed =
      co_await SendAdvertisement(request, git::Service::kReceivePack,
                                 VersionOf(first.git_protocol()), /*over_http=*/false, channel);
  if (!pushed) {
    co_return pushed;
  }
  pushed = co_await Push(request, channel, **gate, /*over_ssh=*/true);
  if (pushed) {
    co_return pushed;
  }
  OverSsh::Out last;
  last.set_stderr("fatal: " + pushed.error().message() + "\n");
  last.mutable_exit_status()->set_value(kGitDied);
  const std::string message = last.SerializeAsString();
  static_cast<void>(co_await request.exchange.Write(message));  // The status follows in any case.
  co_return channel.has_hung_up() && pushed.error().code() == Code::kInvalidArgument
      ? Error(Code::kCancelled, "user canceled the push")
      : pushed;
}

}  // namespace

std::vector<Rpc> PushRpcs() {
  return {
      {"SSHService/SSHReceivePack", Rpc::Needs::kReplica, SshReceivePack, Rpc::Effect::kWritesOnce},
      {"SmartHTTPService/PostReceivePack", Rpc::Needs::kReplica, PostReceivePack,
       Rpc::Effect::kWritesOnce},
  };
}

}  // namespace quorate::gitlab
