#include "grpc/client_pool.h"

#include <sys/un.h>

#include <algorithm>
#include <boost/asio/local/stream_protocol.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "peer/resolver.h"

namespace quorate::grpc {
namespace {

// For what a relay adds to a message.
constexpr CallLimits kClientLimits{.message_bytes_max = 2 * kMessageBytesMax};

Awaitable<Status> ConnectSocket(Link& link, const std::string& path) {
  if (path.size() >= sizeof(sockaddr_un::sun_path)) {
    co_return Error(Code::kInvalidArgument, "the path of the socket is too long");
  }
  error_code failed;
  const asio::generic::stream_protocol::endpoint place{
      asio::local::stream_protocol::endpoint(path)};
  co_await link.stream().socket().async_connect(place,
                                                asio::redirect_error(asio::use_awaitable, failed));
  co_return failed ? Error(Code::kUnavailable, failed.message()) : Ok();
}

Awaitable<Status> ConnectHost(Link& link, const Endpoint& endpoint) {
  constexpr std::chrono::seconds kHandshake(5);
  const Result<HostPort> address = ParseHostPort(endpoint.address);
  if (!address) {
    co_return address.error();
  }
  const std::function<bool()> expired = [&link] { return link.is_closed(); };
  const Result<peer::Endpoints> found =
      co_await peer::Resolver::OfProcess().Resolve(*address, expired);
  if (!found) {
    co_return found.error();
  }
  error_code failed = asio::error::host_not_found;
  for (auto next = found->begin(); failed && next != found->end() && !link.is_closed(); ++next) {
    link.stream().socket().close(failed);
    const asio::generic::stream_protocol::endpoint place(*next);
    co_await link.stream().socket().async_connect(
        place, asio::redirect_error(asio::use_awaitable, failed));
  }
  if (failed || link.is_closed() || !endpoint.has_tls()) {
    co_return failed ? Error(Code::kUnavailable, failed.message()) : Ok();
  }
  link.stream().expires_after(kHandshake);
  auto secure = endpoint.checks_name ? link.stream().SecureByName(address->host)
                                     : link.stream().Secure(endpoint.certificate);
  co_return co_await std::move(secure);
}

Awaitable<void> Serve(std::shared_ptr<Link> link, Endpoint endpoint) {
  auto connect = endpoint.address.starts_with('/') ? ConnectSocket(*link, endpoint.address)
                                                   : ConnectHost(*link, endpoint);
  Status served = co_await std::move(connect);
  if (served && !link->is_closed()) {
    served = co_await link->Run();
  }
  link->set_failure(served ? "" : served.error().message());
  link->Close();  // Its calls end without a status.
}

Metadata HeadersOf(const Endpoint& endpoint, std::string_view method, Metadata metadata) {
  metadata.insert(
      metadata.begin(),
      {{":method", "POST"},
       {":scheme", endpoint.has_tls() ? "https" : "http"},
       {":authority", endpoint.address.starts_with('/') ? "localhost" : endpoint.address},
       {":path", std::string(method)},
       {"content-type", "application/grpc"},
       {"te", "trailers"}});
  return metadata;
}

}  // namespace

std::shared_ptr<Link> ClientPool::Open(const Endpoint& endpoint, bool multiplexed) {
  std::erase_if(links_, [](const Entry& entry) { return entry.link->is_closed(); });
  auto link = std::make_shared<Link>(net::Stream(executor_), nullptr);
  if (multiplexed) {
    link->Multiplex();
  }
  links_.push_back({endpoint, link});
  tasks_.Start([link, endpoint] { return Serve(link, endpoint); });
  return link;
}

std::shared_ptr<Call> ClientPool::Start(const Endpoint& endpoint, std::string_view method,
                                        Metadata metadata) {
  metadata = HeadersOf(endpoint, method, std::move(metadata));
  const auto known = std::find_if(links_.rbegin(), links_.rend(), [&endpoint](const Entry& entry) {
    return entry.endpoint == endpoint && !entry.link->is_closed() && entry.link->yamux() == nullptr;
  });
  std::shared_ptr<Link> link = known == links_.rend() ? nullptr : known->link;
  std::shared_ptr<Http2Stream> stream = link == nullptr ? nullptr : link->http2().Request(metadata);
  if (stream == nullptr) {
    link = Open(endpoint, /*multiplexed=*/false);
    stream = link->http2().Request(metadata);
    QUORATE_CHECK(stream != nullptr);
  }
  link->Flush();
  return std::make_shared<Call>(std::move(link), std::move(stream), kClientLimits, clock_);
}

std::shared_ptr<Call> ClientPool::StartWithPipe(const Endpoint& endpoint, std::string_view method,
                                                Metadata metadata) {
  std::shared_ptr<Link> link = Open(endpoint, /*multiplexed=*/true);
  std::shared_ptr<Http2Stream> stream =
      link->http2().Request(HeadersOf(endpoint, method, std::move(metadata)));
  QUORATE_CHECK(stream != nullptr);
  return std::make_shared<Call>(std::move(link), std::move(stream), kClientLimits, clock_);
}

void ClientPool::Disconnect(const Endpoint& endpoint) {
  for (const Entry& entry : links_) {
    if (entry.endpoint == endpoint) {
      entry.link->Close();
    }
  }
}

Awaitable<void> ClientPool::Close() {
  for (const Entry& entry : links_) {
    entry.link->Close();
  }
  return tasks_.Join();
}

}  // namespace quorate::grpc
