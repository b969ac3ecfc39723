// Resolver looks up the host names of other nodes, and remembers the last good addresses of each name. A running cluster
// therefore outlasts its name server. The addresses may be stale, so callers must check what answers there.
//
// At most one look-up runs per name, on a thread of the resolver. Callers poll for its result, so a look-up that hangs
// refers to nothing of theirs. Safe from any thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/host_port.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/posix/thread_pool.h"

namespace quorate::peer {

using IpAddresses = std::vector<boost::asio::ip::address>;
using Endpoints = std::vector<boost::asio::ip::tcp::endpoint>;

// Asks the system, without a deadline or a memory. Returns at least one address. Blocks.
Result<IpAddresses> LookUpHost(const std::string& host);

struct ResolverOptions {
  std::function<Result<IpAddresses>(const std::string& host)> look_up = LookUpHost;
  std::chrono::milliseconds reuse{1000};  // A younger result needs no new look-up.
  // From the start of a look-up until Resolve() returns the last good addresses.
  std::chrono::milliseconds patience{250};
  // A further name replaces the one that was unused longest. It fails if all are being looked up.
  std::size_t names_max = 1024;
  int threads = 16;
};

class Resolver {
 public:
  // It is never destroyed, so a look-up that hangs does not delay the end of the process.
  static Resolver& OfProcess();

  // The destructor waits for the look-ups that run.
  explicit Resolver(ResolverOptions options);

  // Returns the endpoints in the system's order, but beginning with the preferred one. For a name without a good address,
  // it waits until the look-up ends or `expired` returns true. It never succeeds after that. Errors are kUnavailable.
  boost::asio::awaitable<Result<Endpoints>> Resolve(HostPort target, std::function<bool()> expired);

  // The same with `timeout` as both the patience and the deadline. Blocks.
  Result<Endpoints> ResolveWithin(const HostPort& target, std::chrono::milliseconds timeout);

  // `address` comes first while it is one of `host`. A silent first address uses up the deadline of a whole attempt.
  void Prefer(const std::string& host, const boost::asio::ip::address& address);

 private:
  using Time = std::chrono::steady_clock::time_point;

  struct Name {
    IpAddresses good;
    std::string failure;        // Of the last look-up.
    std::optional<Time> began;  // Of the look-up that runs.
    std::optional<Time> ended;  // Of the last one.
    Time used;
    boost::asio::ip::address first;  // From Prefer().
  };

  void Refresh(const std::string& host);
  bool MakeRoom() QUORATE_REQUIRES(mutex_);
  void Store(const std::string& host, Result<IpAddresses> found);
  // Returns nothing while the caller should wait.
  std::optional<Result<Endpoints>> Poll(const HostPort& target, std::chrono::milliseconds patience);

  const ResolverOptions options_;
  Mutex mutex_;
  std::map<std::string, Name> names_ QUORATE_GUARDED_BY(mutex_);
  env::ThreadPool pool_;  // Last: its tasks use the other members.
};

}  // namespace quorate::peer
