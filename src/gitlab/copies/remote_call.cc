#include "gitlab/copies/remote_call.h"

#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/host_port.h"
#include "git/object/parsed_object.h"
#include "git/protocol/pkt_line.h"
#include "gitlab/token.h"

namespace quorate::gitlab {
namespace {

// A connection has only one sidechannel, so its id is always 1.
constexpr std::string_view kSidechannelGreeting("sidechannel\0\0\0\0\0\0\0\1", 19);

Code CodeOfRemote(StatusCode code) {
  return code == StatusCode::kNotFound            ? Code::kNotFound
         : code == StatusCode::kUnavailable       ? Code::kUnavailable
         : code == StatusCode::kResourceExhausted ? Code::kResourceExhausted
                                                  : Code::kInternal;
}

// As in gRPC, "dns://SERVER/HOST:PORT" is allowed. The system's resolver is asked in place of SERVER.
std::optional<grpc::Endpoint> ParseServerAddress(std::string_view address) {
  if (git::TakePrefix(address, "unix:")) {
    address.remove_prefix(address.starts_with("///") ? 2 : 0);
    return address.starts_with('/') ? std::optional(grpc::Endpoint{.address = std::string(address)})
                                    : std::nullopt;
  }
  const std::string_view scheme = TakeLine(address, ':');
  if (scheme == "dns" || scheme == "dns+tls") {
    address.remove_prefix(address.rfind('/') + 1);
  } else if ((scheme != "tcp" && scheme != "tls") || !git::TakePrefix(address, "//")) {
    return std::nullopt;
  }
  grpc::Endpoint endpoint{.address = std::string(address.substr(0, address.find('/'))),
                          .checks_name = scheme.ends_with("tls")};
  return ParseHostPort(endpoint.address) ? std::optional(std::move(endpoint)) : std::nullopt;
}

std::string TextMember(const nlohmann::json& object, const char* name) {
  const auto member = object.find(name);
  return member != object.end() && member->is_string() ? member->get<std::string>() : "";
}

}  // namespace

Result<RemoteServer> ForeignServer(std::string_view metadata, const std::string& storage) {
  const nlohmann::json servers = nlohmann::json::parse(Base64Decode(metadata).value_or(""), nullptr,
                                                       /*allow_exceptions=*/false);
  const auto found = servers.find(storage);
  if (found == servers.end()) {
    return Invalid(fmt::format(
        "storage name not found: neither gitlab.storages nor the metadata gitaly-servers has '{}'",
        storage));
  }
  std::optional<grpc::Endpoint> endpoint = ParseServerAddress(TextMember(*found, "address"));
  if (!endpoint) {
    return Invalid(
        fmt::format("the address of the storage '{}' must be tcp://HOST:PORT, tls://HOST:PORT, "
                    "dns:HOST:PORT or unix:/PATH",
                    storage));
  }
  return RemoteServer{.name = fmt::format("the storage '{}'", storage),
                      .endpoint = *std::move(endpoint),
                      .token = TextMember(*found, "token")};
}

RemoteCall::RemoteCall(Context& context, const RemoteServer& server, std::string_view rpc,
                       const google::protobuf::MessageLite& request)
    : context_(context), server_(server), rpc_(rpc) {
  const bool has_sidechannel = rpc.ends_with("WithSidechannel");
  const std::string method = "/gitaly." + std::string(rpc);
  const std::string bytes = request.SerializeAsString();
  grpc::ClientPool& others = context.request().others;
  context.worker().fiber().Pause([&]() -> Awaitable<void> {
    strand_ = co_await asio::this_coro::executor;
    call_ = has_sidechannel ? others.StartWithPipe(server.endpoint, method, MakeMetadata(true))
                            : others.Start(server.endpoint, method, MakeMetadata(false));
    call_->Queue(grpc::FrameHead(bytes.size()) + bytes);
    call_->EndRequests();
  });
}

RemoteCall::~RemoteCall() {
  asio::post(strand_, [call = std::move(call_)]() mutable { call.reset(); });
}

grpc::Metadata RemoteCall::MakeMetadata(bool has_sidechannel) const {
  constexpr std::string_view kCorrelation = "x-gitlab-correlation-id";
  const env::Clock& clock = context_.worker().services().deps.clock;
  Exchange& exchange = context_.request().exchange;
  grpc::Metadata metadata = {{"client_name", "quorate"}};
  if (!server_.token.empty()) {
    metadata.emplace_back("authorization",
                          MakeToken(server_.token, clock.WallUnix() / std::chrono::seconds(1)));
  }
  if (const auto& deadline = exchange.call().deadline()) {
    metadata.emplace_back("grpc-timeout", grpc::FormatTimeout(*deadline - clock.Monotonic()));
  }
  if (!exchange.Metadata(kCorrelation).empty()) {
    metadata.emplace_back(kCorrelation, exchange.Metadata(kCorrelation));
  }
  if (has_sidechannel) {
    metadata.emplace_back("gitaly-sidechannel-id", "1");
  }
  return metadata;
}

template <class T>
T RemoteCall::Await(const std::function<Awaitable<T>()>& step) {
  grpc::Call& served = context_.request().exchange.call();
  const std::function<void()> cancel = [&] { call_->Cancel(*served.failure()); };
  return context_.worker().fiber().Await<T>([&]() -> Awaitable<T> {
    const std::stop_callback on_cancel(served.cancelled(), cancel);
    co_return co_await step();
  });
}

// On the strand, after the last answer.
Status RemoteCall::Outcome() {
  const std::optional<grpc::CallStatus> status = call_->status();
  if (status && status->code == StatusCode::kOk) {
    return Ok();
  }
  if (!status || status->code == StatusCode::kUnavailable) {
    server_.on_lost();
  }
  if (!status) {
    return Error(
        Code::kUnavailable,
        fmt::format(
            "{} cannot be reached at {}: {}", server_.name, server_.endpoint.address,
            call_->link_failure().empty() ? "the connection has ended" : call_->link_failure()));
  }
  return Error(CodeOfRemote(status->code),
               fmt::format("{} answers {} with {}: {}", server_.name, rpc_,
                           grpc::StatusName(status->code), status->message));
}

Result<bool> RemoteCall::Receive(google::protobuf::MessageLite& answer) {
  using Read = Result<std::optional<std::string>>;
  const std::optional<std::string> message = QUORATE_TRY(Await<Read>([this]() -> Awaitable<Read> {
    Read read = co_await call_->Read();
    const Status ended = read && !*read ? Outcome() : Ok();
    co_return ended ? std::move(read) : ended.error();
  }));
  QUORATE_TRY(message ? Parse(*message, answer) : Ok());
  return message.has_value();
}

Status RemoteCall::ReceiveOnly(google::protobuf::MessageLite& answer) {
  const bool is_single = QUORATE_TRY(Receive(answer)) && !QUORATE_TRY(Receive(answer));
  return is_single ? Ok()
                   : Error(Code::kInternal,
                           fmt::format("{} has not sent one answer to {}", server_.name, rpc_));
}

// The client confirms the sidechannel, wraps its bytes in packets, and ends them with a flush.
Status RemoteCall::UseSidechannel(std::string_view input, const query::Sink& output) {
  if (!QUORATE_TRY(
          Await<Result<bool>>([this] { return call_->AcceptPipe(kSidechannelGreeting); }))) {
    return Ok();  // The status of the call says why.
  }
  std::string frames = "ok";
  for (std::size_t at = 0; at < input.size(); at += git::kPktPayloadBytesMax) {
    git::AppendPacket(frames, input.substr(at, git::kPktPayloadBytesMax));
  }
  git::AppendFlush(frames);
  QUORATE_TRY(Await<Status>([&] { return call_->WritePipe(frames); }));
  for (;;) {
    const std::string bytes =
        QUORATE_TRY(Await<Result<std::string>>([this] { return call_->ReadPipe(); }));
    if (bytes.empty()) {
      return Ok();
    }
    QUORATE_TRY(output(bytes));
  }
}

}  // namespace quorate::gitlab
