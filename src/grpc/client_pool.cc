#include "grpc/client_pool.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"

namespace quorate::grpc {
namespace {

// For what a relay adds to a message.
constexpr CallLimits kClientLimits{.message_bytes_max = 2 * kMessageBytesMax};

Awaitable<bool> Connect(Link& link, const Endpoint& endpoint) {
  constexpr std::chrono::seconds kHandshake(5);
  const Result<HostPort> address = ParseHostPort(endpoint.address);
  if (!address) {
    co_return false;
  }
  error_code failed;
  asio::ip::tcp::resolver resolver(link.stream().get_executor());
  const std::string port = std::to_string(address->port);
  const auto found = co_await resolver.async_resolve(
      address->host, port, asio::redirect_error(asio::use_awaitable, failed));
  failed = asio::error::host_not_found;
  for (auto next = found.begin(); failed && next != found.end() && !link.is_closed(); ++next) {
    link.stream().socket().close(failed);
    const asio::generic::stream_protocol::endpoint place(next->endpoint());
    co_await link.stream().socket().async_connect(
        place, asio::redirect_error(asio::use_awaitable, failed));
  }
  if (failed || link.is_closed() || endpoint.certificate.empty()) {
    co_return !failed && !link.is_closed();
  }
  link.stream().expires_after(kHandshake);
  const Status secured = co_await link.stream().Secure(endpoint.certificate);
  co_return secured.has_value();
}

Awaitable<void> Serve(std::shared_ptr<Link> link, Endpoint endpoint) {
  const bool connected = co_await Connect(*link, endpoint);
  if (connected) {
    const Status ended = co_await link->Run();
    static_cast<void>(ended);  // Its calls end without a status.
  }
  link->Close();
}

}  // namespace

std::shared_ptr<Call> ClientPool::Start(const Endpoint& endpoint, std::string_view method,
                                        Metadata metadata) {
  metadata.insert(metadata.begin(), {{":method", "POST"},
                                     {":scheme", endpoint.certificate.empty() ? "http" : "https"},
                                     {":authority", endpoint.address},
                                     {":path", std::string(method)},
                                     {"content-type", "application/grpc"},
                                     {"te", "trailers"}});
  std::erase_if(links_, [](const Entry& entry) { return entry.link->is_closed(); });
  const auto known = std::find_if(links_.rbegin(), links_.rend(), [&endpoint](const Entry& entry) {
    return entry.endpoint == endpoint;
  });
  std::shared_ptr<Link> link = known == links_.rend() ? nullptr : known->link;
  std::shared_ptr<Http2Stream> stream = link == nullptr ? nullptr : link->http2().Request(metadata);
  if (stream == nullptr) {
    link = std::make_shared<Link>(net::Stream(executor_), nullptr);
    links_.push_back({endpoint, link});
    stream = link->http2().Request(metadata);
    QUORATE_CHECK(stream != nullptr);
    tasks_.Start([link, endpoint] { return Serve(link, endpoint); });
  }
  link->Flush();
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
