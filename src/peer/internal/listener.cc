#include "peer/internal/listener.h"

#include <fmt/format.h>

#include "base/host_port.h"
#include "peer/listen.h"
#include "peer/refusal.h"

namespace quorate::peer::internal {
namespace {

constexpr int kUnauthenticatedMax = 256;  // More are closed at once.
constexpr std::chrono::milliseconds kAcceptPause{50};

Result<Tcp::endpoint> EndpointOf(const std::string& address) {
  const HostPort listen = QUORATE_TRY(ParseHostPort(address));
  error_code failed;
  const auto host = asio::ip::make_address(listen.host, failed);
  if (failed) {
    return Error(Code::kInvalidArgument, "no numeric address: " + address);
  }
  return Tcp::endpoint(host, listen.port);
}

}  // namespace

Listener::Listener(Core& core, std::function<void(NodeId)> on_arrival)
    : core_(core),
      on_arrival_(std::move(on_arrival)),
      strand_(core.NewStrand()),
      acceptor_(strand_) {
}

Status Listener::Open() {
  const Tcp::endpoint endpoint = QUORATE_TRY(EndpointOf(core_.options.listen));
  if (const error_code failed = ListenOn(acceptor_, endpoint)) {
    return Error(Code::kUnavailable,
                 "listen for nodes on " + core_.options.listen + ": " + failed.message());
  }
  port_ = acceptor_.local_endpoint().port();
  Spawn(strand_, [this] { return Accept(); });
  return Ok();
}

Awaitable<void> Listener::Accept() {
  while (true) {
    error_code failed;
    const Strand strand = core_.NewStrand();
    Tcp::socket socket =
        co_await acceptor_.async_accept(strand, asio::redirect_error(asio::use_awaitable, failed));
    if (failed) {
      // Most likely the process has no free file descriptor. Other connections must end first.
      asio::steady_timer pause(strand_, kAcceptPause);
      error_code ignored;
      co_await pause.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
      continue;
    }
    {
      const MutexLock lock(mutex_);
      if (unauthenticated_ >= kUnauthenticatedMax) {
        continue;
      }
      ++unauthenticated_;
    }
    Spawn(strand, [this, strand, socket = std::move(socket)]() mutable {
      return Serve(std::move(socket), strand);
    });
  }
}

Awaitable<void> Listener::Serve(Tcp::socket accepted, Strand strand) {
  const auto socket = std::make_shared<Socket>(std::move(accepted));
  socket->SetDeadline(core_.options.connect_step_max);
  Result<Hello> hello = co_await Receive(*socket);
  if (!hello) {
    core_.LogRefusal("connection refused", socket->remote(), hello.error().message());
    CountOutUnauthenticated();
  } else if (hello->channel) {
    CountOutUnauthenticated();
    co_await Talk(socket, strand, *std::move(hello));
  } else {
    co_await Talk(socket, strand, *std::move(hello));
    CountOutUnauthenticated();
  }
}

void Listener::CountOutUnauthenticated() {
  const MutexLock lock(mutex_);
  --unauthenticated_;
}

Awaitable<void> Listener::Talk(std::shared_ptr<Socket> socket, Strand strand, Hello hello) {
  auto connection = std::make_shared<Connection>(
      strand, core_.LimitsOf(hello.channel), core_.metrics.of(hello.channel), &core_.contexts.bulk);
  const Guest guest{.connection = std::move(connection), .hello = std::move(hello)};
  if (const auto reason = Admit(guest)) {
    co_await Refuse(*socket, guest.hello, *reason);
    co_return;
  }
  // A node that has not joined learns who answers only together with an answer.
  const bool is_member = !guest.hello.identity.cluster.empty();
  Identity unauthenticated;
  unauthenticated.versions = core_.identity().versions;
  const Hello answer{.identity = is_member ? core_.identity() : unauthenticated,
                     .channel = std::nullopt,
                     .expected = {},
                     .refusal = ""};
  const Status written = co_await WriteHello(*socket, answer);
  socket->ClearDeadline();
  if (written) {
    if (guest.hello.channel == Channel::kControl) {
      on_arrival_(guest.hello.identity.node);
    }
    core_.Agree(*guest.connection, guest.hello.channel, guest.hello.identity.versions);
    guest.connection->AllowForFirstByte(core_.options.connect_step_max);
    co_await guest.connection->Run(
        socket, [this, &guest](Frame frame) { Handle(guest, std::move(frame)); });
  }
  Leave(guest);
}

Awaitable<Result<Hello>> Listener::Receive(Socket& socket) {
  Status accepted = co_await socket.Accept(core_.tls());
  if (!accepted) {
    co_return std::move(accepted).error();
  }
  co_return co_await ReadHello(socket);
}

Awaitable<void> Listener::Refuse(Socket& socket, const Hello& hello, const std::string& reason) {
  if (!SaysAskedItself(reason)) {
    core_.metrics.refused.Add();
  }
  core_.LogRefusal("connection refused", socket.remote(), reason);
  if (core_.options.on_mistaken && hello.expected != NodeId{} &&
      (RefusalIn(reason) == Refusal::kOtherCluster || SaysNotJoined(reason))) {
    core_.options.on_mistaken(hello.identity.peer_address);
  }
  Identity nobody;
  nobody.versions = hello.identity.versions;  // So that the other side reads the reason.
  const Hello answer{
      .identity = nobody, .channel = std::nullopt, .expected = {}, .refusal = reason};
  (void)co_await WriteHello(socket, answer);
}

// Returns why the connection is refused. Otherwise it takes over from an older one of its channel.
std::optional<std::string> Listener::Admit(const Guest& guest) {
  const Identity& other = guest.hello.identity;
  Guest old;
  {
    // The checks are under the lock, so that Close() and CloseAll() miss no connection that was
    // validated by what no longer holds.
    const MutexLock lock(mutex_);
    if (auto reason = WhyRefuse(core_.identity(), guest.hello)) {
      return reason;
    }
    if (core_.IsRemoved(other.node)) {
      return fmt::format("node {} {}", other.node.value, kWasRemoved);
    }
    if (!guest.hello.channel) {
      return std::nullopt;
    }
    Guest& place = guests_[{other.node, *guest.hello.channel}];
    if (place.connection != nullptr) {
      const Identity& known = place.hello.identity;
      const bool is_same =
          known.incarnation == other.incarnation && known.peer_address == other.peer_address;
      const auto silent = std::chrono::steady_clock::now() - place.connection->heard();
      if (!is_same && !place.connection->closed() && silent < core_.options.silence_max) {
        return fmt::format("two nodes use the id {}: the one at {} {}", other.node.value,
                           known.peer_address, kStillAnswers);
      }
    }
    old = std::exchange(place, guest);
  }
  if (old.connection != nullptr) {
    old.connection->Expel("the node made a new connection");
  }
  return std::nullopt;
}

void Listener::Leave(const Guest& guest) {
  const MutexLock lock(mutex_);
  if (guest.hello.channel) {
    const auto place = guests_.find({guest.hello.identity.node, *guest.hello.channel});
    if (place != guests_.end() && place->second.connection == guest.connection) {
      guests_.erase(place);
    }
  }
}

void Listener::Handle(const Guest& guest, Frame frame) {
  const Identity& from = guest.hello.identity;
  const bool is_member = !from.cluster.empty();
  if (frame.kind == FrameKind::kMessage && is_member) {
    core_.handlers.on_message(from.node, std::move(frame.body));
  } else if (frame.kind == FrameKind::kCall &&
             (is_member || frame.head == kJoinMethod || frame.head == kInitMethod)) {
    core_.handlers.on_call(from, frame.head, std::move(frame.body), AnswerTo(guest, frame.call));
  } else {
    guest.connection->Close("an unexpected frame arrived");
  }
}

CallDone Listener::AnswerTo(const Guest& guest, std::uint64_t call) {
  std::optional<Identity> introduction;
  if (guest.hello.identity.cluster.empty()) {
    introduction = core_.identity();
  }
  return [gate = gate_, weak = std::weak_ptr(guest.connection), call,
          introduction = std::move(introduction)](Result<std::string> result) {
    const std::shared_lock lock(gate->mutex);
    const auto connection = gate->open ? weak.lock() : nullptr;
    if (connection == nullptr) {
      return;
    }
    if (result && result->size() > connection->limits().body_bytes_max) {
      result = Error(Code::kInternal, "the answer is too large");
    }
    if (result && introduction) {
      connection->Send(EncodeHello(
          {.identity = *introduction, .channel = std::nullopt, .expected = {}, .refusal = ""}));
    }
    if (!connection->Send(result ? Frame{.kind = FrameKind::kAnswer,
                                         .call = call,
                                         .head = "",
                                         .body = *std::move(result)}
                                 : FailureFrame(call, result.error()))) {
      connection->Close("the other node does not read its answers");
    }
  };
}

void Listener::Close(NodeId node, const std::string& reason) {
  const MutexLock lock(mutex_);
  for (const auto& [key, guest] : guests_) {
    if (key.first == node) {
      guest.connection->Close(reason);
    }
  }
}

void Listener::CloseAll(const std::string& reason) {
  const MutexLock lock(mutex_);
  for (const auto& [key, guest] : guests_) {
    guest.connection->Close(reason);
  }
}

void Listener::DropAnswers() {
  const std::unique_lock lock(gate_->mutex);
  gate_->open = false;
}

}  // namespace quorate::peer::internal
