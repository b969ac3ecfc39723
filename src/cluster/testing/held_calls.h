// HeldCalls implements links whose calls wait until the test answers them. Only one thread may use
// it.
#pragma once

#include <chrono>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "peer/links.h"

namespace quorate::cluster {

class HeldCalls : public peer::Links {
 public:
  struct Held {
    NodeId to;
    peer::Channel channel;
    std::string method;
    std::string request;
    std::chrono::milliseconds timeout;
    Callback<Result<std::string>> done;
  };

  void Call(NodeId to, peer::Channel channel, std::string method, std::string request,
            std::chrono::milliseconds timeout, Callback<Result<std::string>> done) override {
    calls.push_back({to, channel, std::move(method), std::move(request), timeout, std::move(done)});
  }
  Held TakeFirst() {
    QUORATE_CHECK(!calls.empty());
    Held first = std::move(calls.front());
    calls.pop_front();
    return first;
  }

  void SetIdentity(peer::Identity) override {}
  void SetAddress(NodeId, std::string) override {}
  std::vector<peer::PeerState> Peers() const override { return {}; }
  bool IsAlive(NodeId) const override { return true; }
  void Send(NodeId, peer::Channel, std::string) override {}
  void CallAddress(std::string, std::string, std::string, std::chrono::milliseconds,
                   Callback<Result<Answer>>) override {}
  void Stop() override {}

  std::deque<Held> calls;
};

}  // namespace quorate::cluster
