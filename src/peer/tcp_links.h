// TcpLinks: Links over TCP, with or without TLS. README.md has the protocol.
//
// It owns two threads, "peer-0" and "peer-1", on which the handlers run, and with TLS a third one
// that reads the files of the certificates.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/file_system.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "peer/links.h"
#include "peer/tls_options.h"

namespace quorate::peer {

struct TcpOptions {
  std::string listen;             // HOST:PORT with a numeric host. Port 0 picks a free one.
  std::optional<TlsOptions> tls;  // Without it anyone who reaches the port can pose as a node.
  // A node that listens at `address` has called this one as a member of its cluster, which it is not. Must not block.
  std::function<void(const std::string& address)> on_mistaken{};
  // The port stays closed until SetAddress() names another node. A failure to listen is then only logged.
  bool listens_only_with_others = false;

  // For the first attempt to connect, with the handshake and the introduction. Calls wait for it.
  std::chrono::milliseconds connect_max{2000};
  // Other attempts have so long for the handshake, and again for the introduction. Each may take two round trips.
  std::chrono::milliseconds connect_step_max{5000};
  std::chrono::milliseconds retry_min{100};  // Between attempts; doubles up to retry_max.
  std::chrono::milliseconds retry_max{1000};
  // A node that was never reached may still be starting or joining. The warning waits so long.
  std::chrono::milliseconds first_contact_max{10'000};
  // Without a byte for so long, a node counts as lost. Pings follow from it (internal/connection.h).
  std::chrono::milliseconds silence_max{2000};
  // The same for the channels other than kControl, which a large message may delay.
  std::chrono::milliseconds silence_others_max{5000};
  // The limit of those channels while no frame waits for a sign of life. Their pings then only keep firewalls open.
  std::chrono::milliseconds idle_others_max{50'000};
};

// All outlive the links.
struct TcpDeps {
  env::FileSystem& files;
  env::Logger& logger;
  env::Metrics& metrics;
};

class TcpLinks final : public Links {
 public:
  // Listens when it returns, except with `listens_only_with_others`. Blocks.
  //   kInvalidArgument  the address or a file of the certificates is no good
  //   kUnavailable      the address is in use, or cannot be listened on
  // Other errors are those of env::FileSystem.
  static Result<std::unique_ptr<TcpLinks>> Start(TcpOptions options, const TcpDeps& deps,
                                                 Identity identity, Handlers handlers);
  ~TcpLinks() override;

  std::uint16_t port() const;

  void SetIdentity(Identity identity) override;
  void SetAddress(NodeId node, std::string address) override;
  std::vector<PeerState> Peers() const override;
  bool IsAlive(NodeId node) const override;
  void Send(NodeId to, Channel channel, std::string message) override;
  void Call(NodeId to, Channel channel, std::string method, std::string request,
            std::chrono::milliseconds timeout, Callback<Result<std::string>> done) override;
  void CallAddress(std::string address, std::string method, std::string request,
                   std::chrono::milliseconds timeout, Callback<Result<Answer>> done) override;
  void Stop() override;

 private:
  class Impl;

  explicit TcpLinks(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::peer
