// Core: what all connections of a node share.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "env/logger.h"
#include "peer/certificates.h"
#include "peer/internal/connection.h"
#include "peer/internal/peer_metrics.h"
#include "peer/tcp_links.h"

namespace quorate::peer::internal {

// Each has one thread, because threads that share a context wake each other for every event.
struct Contexts {
  struct Context : asio::io_context {
    Context() : io_context(/*concurrency_hint=*/1) {}
    using io_context::shutdown;
  };

  // A waiting handler of one may own objects of the other, so all handlers go before either context.
  ~Contexts() {
    main.shutdown();
    bulk.shutdown();
  }

  Context main;
  Context bulk;  // For the large transfers that this node asks for, and to handle large frames.
};

// Safe from any thread.
class Core {
 public:
  Core(TcpOptions tcp_options, const TcpDeps& deps, Identity identity, Handlers node_handlers)
      : options(std::move(tcp_options)),
        logger(deps.logger),
        metrics(deps.metrics),
        handlers(std::move(node_handlers)),
        identity_(std::move(identity)) {
    if (options.tls) {
      certificates.emplace(options.tls->files, deps.files);
    }
  }

  Strand NewStrand(std::optional<Channel> channel = std::nullopt) {
    return asio::make_strand(channel == Channel::kBulk ? contexts.bulk : contexts.main);
  }
  TlsContext tls() const { return certificates ? certificates->context() : nullptr; }
  ConnectionLimits LimitsOf(std::optional<Channel> channel) const;
  // Applies what the introduction has agreed on. `other` are the versions of the other side.
  void Agree(Connection& connection, std::optional<Channel> channel, const Versions& other) const;

  Identity identity() const {
    const MutexLock lock(mutex_);
    return identity_;
  }
  // Returns false if it is the same.
  bool SetIdentity(Identity identity);

  bool IsRemoved(NodeId node) const {
    const MutexLock lock(mutex_);
    return removed_.contains(node);
  }
  void SetRemoved(NodeId node, bool removed);

  // Logs a refusal, the same one at most every ten minutes: a refused node tries again every second.
  void LogRefusal(std::string_view event, const std::string& address, const std::string& reason);

  Contexts contexts;  // Outlive everything else here.
  const TcpOptions options;
  env::Logger& logger;
  PeerMetrics metrics;
  const Handlers handlers;
  std::optional<Certificates> certificates;

 private:
  mutable Mutex mutex_;  // Guards what follows.
  Identity identity_ QUORATE_GUARDED_BY(mutex_);
  std::set<NodeId> removed_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::string, std::chrono::steady_clock::time_point> logged_refusals_
      QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::peer::internal
