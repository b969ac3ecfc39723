// PortProber finds out whether a Listener of another node can be reached. It connects, ends its side of the connection,
// and waits until the server ends the other. That works for every protocol, with TLS or without, and is no request.
// A connection alone would prove less, because the kernel or a firewall may accept it.
//
// It has one thread. Safe from any thread.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "base/callback.h"

namespace quorate::net {

class PortProber {
 public:
  PortProber();
  // Drops the probes that run, without their callbacks. Blocks.
  ~PortProber();

  PortProber(const PortProber&) = delete;
  PortProber& operator=(const PortProber&) = delete;

  // `address` is HOST:PORT. `done` gets whether the server has answered in time, and must not block.
  void Probe(std::string address, std::chrono::milliseconds timeout, Callback<bool> done);

 private:
  struct Loop;

  const std::unique_ptr<Loop> loop_;
};

}  // namespace quorate::net
