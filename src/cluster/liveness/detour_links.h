// DetourLinks sends messages and calls through a third node while the link to their receiver is cut
// (docs/decisions/0046-a-node-relays-what-it-cannot-serve.md).
//
//   this node ──► third node ──► receiver
//
// It probes the nodes that it reaches in turn, and uses one for as long as probes pass. A third node uses only its own
// links, so nothing travels in a circle. It repeats nothing, and has no queue besides those of the links.
//
// IsAlive() and Peers() still describe the direct links, except for `since_detour`. Safe from any thread. Nothing blocks, except Stop().
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"
#include "env/logger.h"
#include "peer/links.h"

namespace quorate::cluster {

class DetourLinks final : public peer::Links {
 public:
  // `handlers` get the messages and calls that arrive on a detour, and are notified when a detour
  // is found or lost. The references outlive the DetourLinks.
  DetourLinks(std::unique_ptr<peer::Links> direct, peer::Handlers handlers, const env::Clock& clock,
              env::Logger& logger)
      : handlers_(std::move(handlers)),
        clock_(clock),
        logger_(logger),
        direct_(std::move(direct)) {}
  ~DetourLinks() override { Stop(); }

  // Looks for cut links, and probes their detours. Call it every tenth of a second. REQUIRES:
  // SetIdentity() has named this node.
  void Tick();
  // Answers the call kDetour of `sender`.
  void OnDetour(NodeId sender, std::string request, Callback<Result<std::string>> answer);

  std::vector<peer::PeerState> Peers() const override;
  NodeId NextHop(NodeId node) const override;
  std::uint64_t CountDetours() const override { return taken_; }
  void Send(NodeId to, peer::Channel channel, std::string message) override;
  void Call(NodeId to, peer::Channel channel, std::string method, std::string request,
            std::chrono::milliseconds timeout, Callback<Result<std::string>> done) override;
  void SetIdentity(peer::Identity identity) override;
  void Stop() override;

  void SetAddress(NodeId node, std::string address) override {
    direct_->SetAddress(node, std::move(address));
  }
  bool IsAlive(NodeId node) const override { return direct_->IsAlive(node); }
  void CallAddress(std::string address, std::string method, std::string request,
                   std::chrono::milliseconds timeout, Callback<Result<Answer>> done) override {
    direct_->CallAddress(std::move(address), std::move(method), std::move(request), timeout,
                         std::move(done));
  }

 private:
  struct CutLink {
    NodeId via;  // The third node, or 0 if no detour is known.
    int idle_ticks = 0;
    std::size_t failed_probes = 0;
    bool is_probing = false;
    std::optional<std::chrono::nanoseconds> last_passed;  // The time at which a probe last passed.
  };

  NodeId Via(NodeId to) const;
  void Probed(NodeId to, NodeId via, bool passed);
  void CallVia(NodeId via, NodeId to, peer::Channel channel, std::string method, std::string bytes,
               std::chrono::milliseconds timeout, Callback<Result<std::string>> done);

  const peer::Handlers handlers_;
  const env::Clock& clock_;
  env::Logger& logger_;
  const std::unique_ptr<peer::Links> direct_;
  std::atomic<NodeId> self_{NodeId{}};
  std::atomic<std::uint64_t> taken_{0};
  std::atomic<bool> stopped_{false};
  std::atomic<bool> any_cut_{false};  // True if cut_ is not empty.
  mutable Mutex mutex_;
  std::map<NodeId, CutLink> cut_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
