// HttpServer: smart HTTP for stock Git clients, the admin API, health checks and metrics, on one
// port.
//
//   GET  /NAME[.git]/info/refs?service=...   POST /NAME[.git]/git-upload-pack, git-receive-pack
//   GET  /readyz /livez /metrics             GET POST PATCH DELETE /api/v1/...   (README.md)
//
// The server owns its network threads, which never block. Work that may block runs on the pools
// of the service layer. Request bodies and packs are streamed, so their size does not affect the server's memory.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/network_range.h"
#include "base/result.h"
#include "peer/tls_options.h"
#include "service/layer.h"

namespace quorate::archive {
class RestoreTestIndex;
}

namespace quorate::http {

struct HttpOptions {
  std::string host = "127.0.0.1";  // A numeric address.
  std::uint16_t port = 0;          // 0 picks a free one.
  // The path of a Unix socket for root and this process's own account, who may do everything there.
  // Empty: none.
  std::string socket;
  // The same for the program that sshd runs as `ssh_account`. It may do what the owner of a key may do,
  // which it names in the header Quorate-Ssh-Key.
  std::string ssh_socket;
  std::string ssh_account = "git";
  std::string
      ssh_url;  // Where clone URLs for SSH begin. Empty: `ssh_account` at the host for HTTP.
  // PEM files; both or none. With them the port speaks HTTPS. They are read again when they change.
  std::string certificate;
  std::string key;
  peer::CertificateEvents certificate_events;
  // Requests from these addresses name their user in this header: a proxy has authenticated him. A token in the same
  // request counts more. Empty: no header is believed.
  std::string proxy_header;
  std::vector<NetworkRange> proxies;
  std::vector<NetworkRange>
      forwarding_proxies;  // Their X-Forwarded-For tells anonymous callers apart.
  // Connections from these addresses may begin with a header of the PROXY protocol, which names the client.
  std::vector<NetworkRange> proxy_protocol_from;
  int threads = 0;  // 0: one per core.
  std::size_t connections_max = 1024;
  std::chrono::milliseconds idle_timeout{75'000};
  std::chrono::milliseconds header_timeout{20'000};
  std::chrono::milliseconds read_timeout{60'000};
  std::chrono::milliseconds write_timeout{120'000};
  // When connections or child processes run out, the server closes the connection of a client that
  // is more than this time behind a rate of 2 KiB/s (net/client.h).
  std::chrono::milliseconds slow_client_grace{60'000};
  std::chrono::milliseconds keepalive_period{5'000};  // Between empty packets during a push.
  std::uint64_t drain_bytes_max = 64 << 20;           // The most that is read of an unneeded body.
  std::size_t negotiation_bytes_max = 256 << 20;      // For one fetch request.

  std::string peer_address;  // For the cluster status. Empty: not configured for peers.
  std::string advertised;  // The same: HOST:PORT of this server. Empty: `public_host` and the port.
  std::string url;         // For absolute links, without a final slash. Empty: the request says it.
  // Where other machines reach this one, if `host` is a wildcard. For links that go to clients of SSH.
  std::string public_host;
};

struct HttpDeps {
  service::ServiceLayer& layer;         // Outlives the server.
  std::function<Status()> ready;        // For /readyz; null: ready while not stopping.
  std::function<Status()> caught_up{};  // For /readyz?replicas=true; null: it has.
  std::function<void()> on_probe{};     // A client has asked for /readyz, and not through a socket.
  std::function<void()> on_scrape{};    // Before the metrics are rendered. May block.
  // For metrics and Runs::kWithoutMajority. Null: the git pool, whose threads a hung disk can hold.
  env::StrandPool* status = nullptr;
  archive::RestoreTestIndex* restore_tests = nullptr;  // Required if any node writes an archive.
  // Precedes Node::GiveUp(), after which no transaction begins. May block.
  std::function<void()> before_giving_up = [] {};
};

class HttpServer {
 public:
  // Listens when it returns. Blocks.
  //   kInvalidArgument  `options.host` is not a numeric address, or a file of the certificate is no good
  //   kUnavailable      the address is in use, or cannot be listened on
  static Result<std::unique_ptr<HttpServer>> Start(HttpOptions options, HttpDeps deps);
  // Stops at once if Stop() was not called.
  ~HttpServer();

  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  std::uint16_t port() const;
  // Reads the certificate now, if there is one.
  void ReadCertificate();

  // Stops in this order:
  //   1. /readyz returns 503, new connections are refused, idle ones are closed.
  //   2. Running requests have the time `drain` to finish.
  //   3. Node::GiveUp() answers the requests that still wait for the node.
  //   4. The remaining connections are closed. Stop() returns after their handlers have ended.
  // Blocks. REQUIRES: the pools and the node still run.
  void Stop(std::chrono::milliseconds drain);

 private:
  class Impl;
  explicit HttpServer(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::http
