#include "peer/resolver.h"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstring>
#include <memory>
#include <utility>

#include "env/wait.h"

namespace quorate::peer {
namespace {

constexpr std::chrono::milliseconds kLookUpPollMin{1};
constexpr std::chrono::milliseconds kLookUpPollMax{20};
constexpr const char* kLookUpIsLate = "no answer in time";

Error LookUpFailure(const std::string& host, const std::string& reason) {
  return {Code::kUnavailable, "look up " + host + ": " + reason};
}

std::optional<boost::asio::ip::address> AsNumericHost(const std::string& host) {
  boost::system::error_code failed;
  const boost::asio::ip::address address = boost::asio::ip::make_address(host, failed);
  return failed ? std::nullopt : std::optional(address);
}

Endpoints BeginWith(const boost::asio::ip::address& first, IpAddresses addresses,
                    std::uint16_t port) {
  std::rotate(addresses.begin(), std::ranges::find(addresses, first), addresses.end());
  Endpoints endpoints;
  for (const boost::asio::ip::address& address : addresses) {
    endpoints.emplace_back(address, port);
  }
  return endpoints;
}

}  // namespace

Result<IpAddresses> LookUpHost(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int failed = ::getaddrinfo(host.c_str(), nullptr, &hints, &found); failed != 0) {
    return Error(Code::kUnavailable, ::gai_strerror(failed));
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> first(found, &::freeaddrinfo);
  IpAddresses addresses;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    boost::asio::ip::tcp::endpoint endpoint;
    std::memcpy(endpoint.data(), one->ai_addr,
                std::min<std::size_t>(one->ai_addrlen, endpoint.capacity()));
    if (std::ranges::count(addresses, endpoint.address()) == 0) {
      addresses.push_back(endpoint.address());
    }
  }
  return addresses;
}

Resolver& Resolver::OfProcess() {
  static auto* const resolver = new Resolver({});
  return *resolver;
}

Resolver::Resolver(ResolverOptions options)
    : options_(std::move(options)), pool_({.name = "resolver", .threads = options_.threads}) {
}

boost::asio::awaitable<Result<Endpoints>> Resolver::Resolve(HostPort target,
                                                            std::function<bool()> expired) {
  Refresh(target.host);
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
  for (auto pause = kLookUpPollMin; !expired(); pause = std::min(2 * pause, kLookUpPollMax)) {
    if (std::optional<Result<Endpoints>> found = Poll(target, options_.patience)) {
      co_return *std::move(found);
    }
    timer.expires_after(pause);
    boost::system::error_code ignored;
    co_await timer.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, ignored));
  }
  co_return LookUpFailure(target.host, kLookUpIsLate);
}

Result<Endpoints> Resolver::ResolveWithin(const HostPort& target,
                                          std::chrono::milliseconds timeout) {
  Refresh(target.host);
  std::optional<Result<Endpoints>> found;
  const auto poll = [&](std::chrono::milliseconds patience) {
    found = Poll(target, patience);
    return found.has_value();
  };
  if (env::RetryUntil({.pause = kLookUpPollMin, .pause_max = kLookUpPollMax, .timeout = timeout},
                      [&] { return poll(timeout); }) ||
      poll(std::chrono::milliseconds(0))) {
    return *std::move(found);
  }
  return LookUpFailure(target.host, kLookUpIsLate);
}

void Resolver::Prefer(const std::string& host, const boost::asio::ip::address& address) {
  const MutexLock lock(mutex_);
  if (const auto known = names_.find(host); known != names_.end()) {
    known->second.first = address;
  }
}

// Starts a look-up, unless one runs or has just ended.
void Resolver::Refresh(const std::string& host) {
  if (AsNumericHost(host)) {
    return;
  }
  const Time now = std::chrono::steady_clock::now();
  {
    const MutexLock lock(mutex_);
    if (!names_.contains(host) && !MakeRoom()) {
      return;
    }
    Name& name = names_[host];
    name.used = now;
    if (name.began || (name.ended && now - *name.ended < options_.reuse)) {
      return;
    }
    name.began = now;
  }
  pool_.Post([this, host] { Store(host, options_.look_up(host)); });
}

// Names with a look-up stay, so the size of the table also bounds the queue of the pool.
bool Resolver::MakeRoom() {
  if (names_.size() < options_.names_max) {
    return true;
  }
  const auto oldest = std::ranges::min_element(names_, {}, [](const auto& entry) {
    return std::pair(entry.second.began.has_value(), entry.second.used);
  });
  if (oldest->second.began) {
    return false;
  }
  names_.erase(oldest);
  return true;
}

// Even "no such name" keeps the good addresses: Kubernetes answers so while its name server has lost the API server.
void Resolver::Store(const std::string& host, Result<IpAddresses> found) {
  const MutexLock lock(mutex_);
  Name& name = names_.at(host);
  name.began.reset();
  name.ended = std::chrono::steady_clock::now();
  if (found) {
    name.good = *std::move(found);
  } else {
    name.failure = found.error().message();
  }
}

std::optional<Result<Endpoints>> Resolver::Poll(const HostPort& target,
                                                std::chrono::milliseconds patience) {
  if (const auto address = AsNumericHost(target.host)) {
    return Result<Endpoints>(Endpoints{{*address, target.port}});
  }
  const MutexLock lock(mutex_);
  const auto known = names_.find(target.host);
  if (known == names_.end()) {
    return Result<Endpoints>(LookUpFailure(target.host, "too many names are being looked up"));
  }
  Name& name = known->second;
  if (name.began &&
      (name.good.empty() || std::chrono::steady_clock::now() - *name.began < patience)) {
    return std::nullopt;
  }
  if (name.good.empty()) {
    return Result<Endpoints>(LookUpFailure(target.host, name.failure));
  }
  return Result<Endpoints>(BeginWith(name.first, name.good, target.port));
}

}  // namespace quorate::peer
