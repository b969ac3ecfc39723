// WaitingServer answers on the port and the socket of a node that does not serve yet.
//
//   GET  /livez                 200
//   POST /api/v1/cluster/init   passed to the node
//   all else                    503, with the reason
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/result.h"
#include "cluster/common/init_request.h"
#include "env/clock.h"
#include "env/file_system.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "http/server.h"

namespace quorate::http {

class WaitingServer {
 public:
  // All outlive the server. Close `init` before the server is destroyed.
  struct Deps {
    cluster::InitRequest& init;
    env::FileSystem& files;
    const env::Clock& clock;
    env::Logger& logger;
    env::Metrics& metrics;
  };

  // Fails like HttpServer::Start(). Blocks.
  static Result<std::unique_ptr<WaitingServer>> Start(const HttpOptions& options,
                                                      std::string reason, const Deps& deps);
  // Lets running requests end. Blocks.
  ~WaitingServer();

  WaitingServer(const WaitingServer&) = delete;
  WaitingServer& operator=(const WaitingServer&) = delete;

  std::uint16_t port() const;

 private:
  struct Impl;
  explicit WaitingServer(std::unique_ptr<Impl> impl);

  const std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::http
