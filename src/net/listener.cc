#include "net/listener.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/strand.hpp>
#include <iterator>
#include <map>
#include <optional>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "base/mutex.h"
#include "env/posix/accounts.h"
#include "env/thread.h"
#include "net/context_life.h"
#include "peer/listen.h"

namespace quorate::net {
namespace {

// So many refused connections can wait for their answer. A further one closes the oldest, so that slow clients cannot keep a
// liveness probe out.
constexpr std::size_t kRefusalsMax = 64;
constexpr std::chrono::milliseconds kAcceptPause{50};
constexpr std::chrono::milliseconds kLastAnswers{1000};  // For the last answers of Stop().

std::string WhatOf(const std::exception_ptr& thrown) {
  try {
    std::rethrow_exception(thrown);
  } catch (const std::exception& exception) {
    return exception.what();
  } catch (...) {
    return "no std::exception";
  }
}

Peer PeerAt(const asio::ip::tcp::endpoint& remote) {
  std::string text = peer::Unmapped(remote.address()).to_string();
  return {.address = text, .name = JoinHostPort(text, remote.port())};
}

}  // namespace

std::string NameOfAccount(uid_t uid) {
  return env::FindAccount(uid).value_or(fmt::format("uid-{}", uid));
}

class Listener::Impl : public std::enable_shared_from_this<Listener::Impl> {
 public:
  Impl(ListenerOptions options, const ListenerDeps& deps, MakeConnection make_connection)
      : options_(std::move(options)),
        deps_(deps),
        make_connection_(std::move(make_connection)),
        loops_(static_cast<std::size_t>(options_.threads)) {}

  Status Open();
  std::uint16_t port() const { return port_; }
  void DrainConnections() const;
  void Stop(std::chrono::milliseconds drain, Callback<> give_up);

 private:
  struct Loop {
    std::shared_ptr<asio::io_context> context = ContextLife::MakeContext();
    asio::executor_work_guard<asio::io_context::executor_type> work{context->get_executor()};
  };

  Status ListenOnPort();
  Status ListenOnSocket(asio::local::stream_protocol::acceptor& acceptor, const std::string& path,
                        mode_t mode);
  template <class Acceptor>
  void StartAccepting(Acceptor& acceptor);
  std::optional<Peer> PeerBehind(int socket, bool is_ssh) const;
  template <class Acceptor>
  Awaitable<void> Accept(Acceptor& acceptor);
  void LogAcceptFailure(const error_code& failed);
  void Admit(Stream::Socket socket, Peer peer);
  bool HasSpace() QUORATE_REQUIRES(mutex_);
  bool MakeSpaceForRefusal() QUORATE_REQUIRES(mutex_);
  bool HasEnded() const QUORATE_REQUIRES(mutex_);
  void Forget(std::uint64_t id, bool refused);
  std::vector<std::shared_ptr<Connection>> OpenConnections() const;
  bool WaitUntilEnded(std::chrono::steady_clock::time_point deadline);

  const ListenerOptions options_;
  const ListenerDeps deps_;
  const MakeConnection make_connection_;

  // Threads that share a context wake each other for every event. Connections take these in turn.
  std::vector<Loop> loops_;
  std::size_t accepted_ = 0;  // On accept_strand_.
  asio::strand<asio::io_context::executor_type> accept_strand_{
      loops_.front().context->get_executor()};
  asio::ip::tcp::acceptor acceptor_{accept_strand_};
  asio::local::stream_protocol::acceptor local_acceptor_{accept_strand_};
  asio::local::stream_protocol::acceptor ssh_acceptor_{accept_strand_};
  std::uint16_t port_ = 0;
  std::vector<env::Thread> threads_;

  mutable Mutex mutex_;  // Guards the members below.
  ConditionVariable changed_;
  std::unordered_map<std::uint64_t, std::shared_ptr<Connection>> served_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::uint64_t, std::shared_ptr<Connection>> refused_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t next_id_ QUORATE_GUARDED_BY(mutex_) = 1;
  int accepting_ QUORATE_GUARDED_BY(mutex_) = 0;  // Calls of Accept() that run.
  bool stopping_ QUORATE_GUARDED_BY(mutex_) = false;
};

Status Listener::Impl::Open() {
  QUORATE_TRY(options_.host.empty() ? Ok() : ListenOnPort());
  constexpr mode_t kOwnerOnly = 0600;
  constexpr mode_t kEverybody = 0666;  // PeerBehind() looks at the account.
  if (!options_.socket.empty()) {
    QUORATE_TRY(ListenOnSocket(local_acceptor_, options_.socket,
                               options_.socket_is_open ? kEverybody : kOwnerOnly));
  }
  if (!options_.ssh_socket.empty()) {
    QUORATE_TRY(ListenOnSocket(ssh_acceptor_, options_.ssh_socket, kEverybody));
  }
  StartAccepting(acceptor_);
  StartAccepting(local_acceptor_);
  StartAccepting(ssh_acceptor_);
  for (int i = 0; i < options_.threads; ++i) {
    threads_.emplace_back(
        fmt::format("{}-{}", options_.threads_name, i),
        [this, i] { loops_[static_cast<std::size_t>(i)].context->run(); },
        env::Blocking::kForbidden);
  }
  return Ok();
}

template <class Acceptor>
void Listener::Impl::StartAccepting(Acceptor& acceptor) {
  if (acceptor.is_open()) {
    {
      const MutexLock lock(mutex_);
      accepting_ += 1;
    }
    asio::co_spawn(
        accept_strand_, [self = shared_from_this(), &acceptor] { return self->Accept(acceptor); },
        asio::detached);
  }
}

Status Listener::Impl::ListenOnPort() {
  error_code failed;
  const asio::ip::address address = asio::ip::make_address(options_.host, failed);
  if (failed) {
    return Error(Code::kInvalidArgument, "not a numeric address: " + options_.host);
  }
  failed = peer::ListenOn(acceptor_, {address, options_.port});
  if (failed) {
    return Error(Code::kUnavailable, "listen on " + JoinHostPort(options_.host, options_.port) +
                                         ": " + failed.message());
  }
  port_ = acceptor_.local_endpoint().port();
  return Ok();
}

Status Listener::Impl::ListenOnSocket(asio::local::stream_protocol::acceptor& acceptor,
                                      const std::string& path, mode_t mode) {
  error_code failed;
  if (path.size() >= sizeof(sockaddr_un::sun_path)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the path of a socket must have fewer than {} bytes: {}",
                             sizeof(sockaddr_un::sun_path), path));
  }
  struct stat old {};
  if (::lstat(path.c_str(), &old) == 0 && S_ISSOCK(old.st_mode)) {
    ::unlink(path.c_str());  // A killed process leaves it.
  }
  acceptor.open(asio::local::stream_protocol(), failed);
  if (!failed && ::fchmod(acceptor.native_handle(), mode) != 0) {
    failed = error_code(errno, boost::system::system_category());
  }
  if (!failed) {
    acceptor.bind(asio::local::stream_protocol::endpoint(path), failed);
  }
  // The mode of the file is that of the socket without the bits of the umask.
  if (!failed && ::chmod(path.c_str(), mode) != 0) {
    failed = error_code(errno, boost::system::system_category());
  }
  if (!failed) {
    acceptor.listen(asio::socket_base::max_listen_connections, failed);
  }
  return failed ? Error(Code::kUnavailable, "listen on " + path + ": " + failed.message()) : Ok();
}

template <class Acceptor>
Awaitable<void> Listener::Impl::Accept(Acceptor& acceptor) {
  while (acceptor.is_open()) {
    error_code failed;
    asio::io_context& context = *loops_[accepted_++ % loops_.size()].context;
    auto socket = co_await acceptor.async_accept(asio::make_strand(context),
                                                 asio::redirect_error(asio::use_awaitable, failed));
    if (!failed) {
      std::optional<Peer> peer;
      if constexpr (std::is_same_v<Acceptor, asio::ip::tcp::acceptor>) {
        error_code ignored;  // The client may have left; the endpoint is then all zeros.
        peer = PeerAt(socket.remote_endpoint(ignored));
      } else {
        peer = PeerBehind(socket.native_handle(), &acceptor == &ssh_acceptor_);
      }
      if (peer) {
        Admit(Stream::Socket(std::move(socket)), *std::move(peer));
      }
    } else if (acceptor.is_open() && failed != asio::error::connection_aborted) {
      // Most likely the process has no free file descriptor. Other connections must end first.
      LogAcceptFailure(failed);
      asio::steady_timer pause(accept_strand_, kAcceptPause);
      error_code ignored;
      co_await pause.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    }
  }
  const MutexLock lock(mutex_);
  accepting_ -= 1;
  changed_.NotifyAll();
}

// Root, this process's own account, and the one of sshd. Nothing: it is another one.
std::optional<Peer> Listener::Impl::PeerBehind(int socket, bool is_ssh) const {
  ucred peer{};
  socklen_t size = sizeof(peer);
  if (::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) {
    return std::nullopt;
  }
  std::string account = NameOfAccount(peer.uid);
  const bool is_own = peer.uid == 0 || peer.uid == ::geteuid();
  if (!is_own && !options_.socket_is_open && !(is_ssh && account == options_.ssh_account)) {
    deps_.logger.Warn("connection of another account refused", {{"account", account}});
    return std::nullopt;
  }
  std::string name = (is_ssh ? "ssh:" : "socket:") + account;
  return Peer{.address = is_ssh ? "ssh" : "socket",
              .name = std::move(name),
              .account = std::move(account),
              .is_ssh = is_ssh};
}

void Listener::Impl::LogAcceptFailure(const error_code& failed) {
  const std::string words = failed.message();
  deps_.logger.Warn("accept failed", {{"error", std::string_view(words)}});
}

void Listener::Impl::Admit(Stream::Socket socket, Peer peer) {
  std::string name = peer.name;
  std::shared_ptr<Connection> connection =
      make_connection_(Stream(std::move(socket)), std::move(peer));
  std::uint64_t id = 0;
  bool refused = false;
  {
    const MutexLock lock(mutex_);
    refused = !HasSpace();
    if (stopping_ || (refused && !MakeSpaceForRefusal())) {
      return;
    }
    id = next_id_++;
    (refused ? refused_[id] : served_[id]) = connection;
  }
  if (refused) {
    deps_.connections_refused.Add();
  } else {
    deps_.connections.Add(1);
  }
  Connection& served = *connection;
  asio::co_spawn(
      served.executor(),
      [connection = std::move(connection), refused]() -> Awaitable<void> {
        return refused ? connection->Refuse() : connection->Run();
      },
      [self = shared_from_this(), id, refused,
       name = std::move(name)](const std::exception_ptr& thrown) {
        if (thrown) {
          self->deps_.logger.Fail("connection failed", {{"peer", name}, {"error", WhatOf(thrown)}});
        }
        self->Forget(id, refused);
      });
}

// Returns whether another connection can be served. At the limit it closes the connection of an
// overdue client, if there is one. Until that has ended, there is one connection more than the
// limit.
bool Listener::Impl::HasSpace() {
  if (served_.size() < options_.connections_max) {
    return true;
  }
  std::vector<Client*> clients;
  clients.reserve(served_.size());
  for (const auto& [id, connection] : served_) {
    clients.push_back(&connection->client());
  }
  Client* const overdue = MostOverdue(clients, deps_.clock.Monotonic());
  if (overdue != nullptr) {
    overdue->CutOff();
  }
  return overdue != nullptr;
}

// Returns false if too many of the closed connections have not ended yet.
bool Listener::Impl::MakeSpaceForRefusal() {
  if (refused_.size() >= 2 * kRefusalsMax) {
    return false;
  }
  if (refused_.size() >= kRefusalsMax) {
    std::prev(refused_.end(), std::ptrdiff_t{kRefusalsMax})
        ->second->Abort();  // The older ones are closed already.
  }
  return true;
}

bool Listener::Impl::HasEnded() const {
  return served_.empty() && refused_.empty() && accepting_ == 0;
}

bool Listener::Impl::WaitUntilEnded(std::chrono::steady_clock::time_point deadline) {
  const MutexLock lock(mutex_);
  while (!HasEnded() && changed_.WaitUntil(mutex_, deadline)) {
  }
  return HasEnded();
}

void Listener::Impl::Forget(std::uint64_t id, bool refused) {
  if (!refused) {
    deps_.connections.Add(-1);
  }
  const MutexLock lock(mutex_);
  served_.erase(id);
  refused_.erase(id);
  changed_.NotifyAll();
}

std::vector<std::shared_ptr<Connection>> Listener::Impl::OpenConnections() const {
  const MutexLock lock(mutex_);
  std::vector<std::shared_ptr<Connection>> open;
  open.reserve(served_.size() + refused_.size());
  for (const auto& entry : served_) {
    open.push_back(entry.second);
  }
  for (const auto& entry : refused_) {
    open.push_back(entry.second);
  }
  return open;
}

void Listener::Impl::DrainConnections() const {
  for (const auto& connection : OpenConnections()) {
    connection->Drain();
  }
}

void Listener::Impl::Stop(std::chrono::milliseconds drain, Callback<> give_up) {
  {
    const MutexLock lock(mutex_);
    if (std::exchange(stopping_, true)) {
      return;
    }
  }
  // 1. Refuse new connections, close idle ones, and let running requests finish.
  asio::post(accept_strand_, [self = shared_from_this()] {
    error_code ignored;  // It is closed in any case.
    self->acceptor_.close(ignored);
    self->local_acceptor_.close(ignored);
    self->ssh_acceptor_.close(ignored);
  });
  DrainConnections();
  // 2. Some requests may wait for something that never happens, for example for free disk space.
  // `give_up` makes them answer.
  if (!WaitUntilEnded(std::chrono::steady_clock::now() + drain)) {
    std::move(give_up)();
    WaitUntilEnded(std::chrono::steady_clock::now() + kLastAnswers);
  }
  // 3. Close the remaining connections, so that no slow client can delay the stop.
  for (const auto& connection : OpenConnections()) {
    connection->Abort();
  }
  WaitUntilEnded(std::chrono::steady_clock::time_point::max());
  for (Loop& loop : loops_) {
    loop.work.reset();
  }
  threads_.clear();
}

Listener::Listener(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {
}

Listener::~Listener() {
  impl_->Stop(std::chrono::milliseconds(0), [] {});
}

Result<std::unique_ptr<Listener>> Listener::Start(ListenerOptions options, const ListenerDeps& deps,
                                                  MakeConnection make_connection) {
  auto impl = std::make_shared<Impl>(std::move(options), deps, std::move(make_connection));
  QUORATE_TRY(impl->Open());
  return std::unique_ptr<Listener>(new Listener(std::move(impl)));
}

std::uint16_t Listener::port() const {
  return impl_->port();
}

void Listener::DrainConnections() {
  impl_->DrainConnections();
}

void Listener::Stop(std::chrono::milliseconds drain, Callback<> give_up) {
  impl_->Stop(drain, std::move(give_up));
}

}  // namespace quorate::net
