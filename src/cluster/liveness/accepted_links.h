// AcceptedLinks sends messages only to nodes that have accepted this process (RollbackDetector). It drops
// the others, as any link may. It also extends the timeouts of calls while nodes are slow, except on the
// control channel, whose callers need an answer in time or none.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/liveness/rollback_detector.h"
#include "peer/links.h"
#include "txn/pace.h"

namespace quorate::cluster::internal {

class AcceptedLinks final : public peer::Links {
 public:
  // `check` and `pace` outlive the AcceptedLinks.
  AcceptedLinks(std::unique_ptr<peer::Links> links, const RollbackDetector& check,
                const txn::Pace& pace)
      : links_(std::move(links)), check_(check), pace_(pace) {}

  void Send(NodeId to, peer::Channel channel, std::string message) override {
    if (check_.IsAcceptedBy(to)) {
      links_->Send(to, channel, std::move(message));
    }
  }

  void SetIdentity(peer::Identity identity) override { links_->SetIdentity(std::move(identity)); }
  void SetAddress(NodeId node, std::string address) override {
    links_->SetAddress(node, std::move(address));
  }
  std::vector<peer::PeerState> Peers() const override { return links_->Peers(); }
  bool IsAlive(NodeId node) const override { return links_->IsAlive(node); }
  NodeId NextHop(NodeId node) const override { return links_->NextHop(node); }
  std::uint64_t CountDetours() const override { return links_->CountDetours(); }
  void Call(NodeId to, peer::Channel channel, std::string method, std::string request,
            std::chrono::milliseconds timeout, Callback<Result<std::string>> done) override {
    links_->Call(to, channel, std::move(method), std::move(request),
                 channel == peer::Channel::kControl ? timeout : pace_.ExtendCall(timeout),
                 std::move(done));
  }
  void CallAddress(std::string address, std::string method, std::string request,
                   std::chrono::milliseconds timeout, Callback<Result<Answer>> done) override {
    links_->CallAddress(std::move(address), std::move(method), std::move(request), timeout,
                        std::move(done));
  }
  void Stop() override { links_->Stop(); }

 private:
  const std::unique_ptr<peer::Links> links_;
  const RollbackDetector& check_;
  const txn::Pace& pace_;
};

}  // namespace quorate::cluster::internal
