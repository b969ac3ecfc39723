#include "net/port_prober.h"

#include <boost/asio/connect.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <utility>

#include "base/host_port.h"
#include "env/thread.h"
#include "net/asio.h"
#include "peer/resolver.h"

namespace quorate::net {
namespace {

Awaitable<bool> PortAnswers(std::string address, std::chrono::milliseconds timeout) {
  const Result<HostPort> target = ParseHostPort(address);
  if (!target) {
    co_return false;
  }
  const auto end = std::chrono::steady_clock::now() + timeout;
  const std::function<bool()> expired = [end] { return std::chrono::steady_clock::now() >= end; };
  const Result<peer::Endpoints> endpoints =
      co_await peer::Resolver::OfProcess().Resolve(*target, expired);
  if (!endpoints) {
    co_return false;
  }
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  error_code failed;
  auto token = asio::redirect_error(asio::use_awaitable, failed);
  const auto socket = std::make_shared<asio::ip::tcp::socket>(executor);
  asio::steady_timer deadline(executor, end);
  deadline.async_wait([socket](error_code ignored) { socket->close(ignored); });
  co_await asio::async_connect(*socket, *endpoints, token);
  if (!failed) {
    socket->shutdown(asio::socket_base::shutdown_send, failed);
  }
  if (failed) {
    co_return false;
  }
  char first = 0;  // A server may also speak first.
  co_await socket->async_read_some(asio::buffer(&first, 1), token);
  co_return !failed || failed == asio::error::eof;
}

}  // namespace

struct PortProber::Loop {
  asio::io_context context{/*concurrency_hint=*/1};
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
  env::Thread thread{"port-probes", [this] { context.run(); }, env::Blocking::kForbidden};
};

PortProber::PortProber() : loop_(std::make_unique<Loop>()) {
}

PortProber::~PortProber() {
  loop_->context.stop();
}

void PortProber::Probe(std::string address, std::chrono::milliseconds timeout,
                       Callback<bool> done) {
  asio::co_spawn(loop_->context, PortAnswers(std::move(address), timeout),
                 [done = std::move(done)](const std::exception_ptr& thrown, bool answered) mutable {
                   std::move(done)(!thrown && answered);
                 });
}

}  // namespace quorate::net
