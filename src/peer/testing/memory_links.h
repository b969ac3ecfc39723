// MemoryNetwork connects any number of nodes within one process, for tests and the simulator.
//
// Nodes are named by their peer address. Messages and calls keep their order per channel; the
// channels of a node run independently of each other. With env::ManualEnv everything is
// deterministic. Safe from any thread.
//
//   MemoryNetwork network(env, env, env);
//   auto a = network.NewLinks({.cluster = id, .node = NodeId{1}, .peer_address = "a:1"}, handlers);
//   a->SetAddress(NodeId{2}, "b:1");
//   network.Cut("a:1", "b:1");
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "env/clock.h"
#include "env/strand.h"
#include "peer/links.h"

namespace quorate::peer {

class MemoryNetwork {
 public:
  // The three outlive the network and all its links.
  MemoryNetwork(env::StrandPool& pool, env::Timers& timers, const env::Clock& clock);
  ~MemoryNetwork();

  // Starts a node. If its address had a node before, this is the same node after a restart. Call
  // Stop() or destroy the links to end it; its port then refuses connections.
  std::unique_ptr<Links> NewLinks(Identity identity, Handlers handlers);

  // Every change below takes effect at once: the others notice without a delay, and calls that were
  // sent across a lost connection end with kOutcomeUnknown.

  // Separates two nodes in both directions. What was sent before still arrives.
  void Cut(const std::string& a, const std::string& b);
  // `from` reaches `to` no more. What `to` sends still arrives.
  void CutOneWay(const std::string& from, const std::string& to);

  // From now on one of `lose_one_in` messages is lost (0: none), and each takes up to `delay_max`, so
  // that they overtake each other. Calls are as before.
  struct Weather {
    std::uint64_t lose_one_in = 0;
    std::chrono::milliseconds delay_max{0};
  };
  void SetWeather(Weather weather);

  // From now on messages, calls and answers between two nodes take so long in each direction. They keep their order.
  void SetDelay(const std::string& a, const std::string& b, std::chrono::milliseconds one_way);
  // How long bytes take from one node to another. Nothing: they do not arrive.
  std::optional<std::chrono::milliseconds> FindDelay(const std::string& from,
                                                     const std::string& to) const;

  // Stops a node like SIGSTOP. What was sent to it before, and messages sent to it now, arrive after
  // Resume(). What it sends itself meanwhile is lost.
  void Pause(const std::string& address);
  void Resume(const std::string& address);

  // Ends a node like SIGKILL: the others see that its port refuses connections. No handler of it
  // runs any more, and its own calls fail. Start it again with NewLinks().
  void Kill(const std::string& address);

  // Undoes all cuts, delays and pauses, and ends the weather.
  void Heal();

 private:
  class Hub;
  class MemoryLinks;

  std::shared_ptr<Hub> hub_;
};

}  // namespace quorate::peer
