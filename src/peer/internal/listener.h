// Listener: accepts the connections of other nodes and passes what they send to the handlers.
//
// Each node has at most one connection per channel. A newer one takes over: from then on nothing
// that arrived on the older one is handled any more.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <shared_mutex>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "peer/internal/caller.h"
#include "peer/internal/core.h"
#include "peer/internal/hello.h"

namespace quorate::peer::internal {

class Listener {
 public:
  // `on_arrival` runs when a node has connected to this one. `core` outlives the listener.
  Listener(Core& core, std::function<void(NodeId)> on_arrival);

  // See TcpLinks::Start().
  Status Open();
  std::uint16_t port() const { return port_; }

  // Closes the connections of `node`, or all, except for those of single calls. Safe from any thread.
  void Close(NodeId node, const std::string& reason);
  void CloseAll(const std::string& reason);

  // From now on the answers of handlers are dropped. Blocks while one is being sent.
  void DropAnswers();

 private:
  struct Guest {
    std::shared_ptr<Connection> connection;
    Hello hello;
  };
  using Key = std::pair<NodeId, Channel>;

  // Answers may come from any thread after everything here is gone.
  struct Gate {
    std::shared_mutex mutex;
    bool open = true;
  };

  Awaitable<void> Accept();
  Awaitable<void> Serve(Tcp::socket accepted, Strand strand);
  Awaitable<Result<Hello>> Receive(Socket& socket);
  Awaitable<void> Talk(std::shared_ptr<Socket> socket, Strand strand, Hello hello);
  void CountOutUnauthenticated();
  Awaitable<void> Refuse(Socket& socket, const Hello& hello, const std::string& reason);
  std::optional<std::string> Admit(const Guest& guest);
  void Leave(const Guest& guest);
  void Handle(const Guest& guest, Frame frame);
  CallDone AnswerTo(const Guest& guest, std::uint64_t call);

  Core& core_;
  const std::function<void(NodeId)> on_arrival_;
  const std::shared_ptr<Gate> gate_ = std::make_shared<Gate>();
  const Strand strand_;
  Tcp::acceptor acceptor_;
  std::uint16_t port_ = 0;

  Mutex mutex_;  // Guards what follows.
  std::map<Key, Guest> guests_ QUORATE_GUARDED_BY(mutex_);
  // Connections that have not introduced themselves yet, and those for a single call, which anyone may
  // open.
  int unauthenticated_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::peer::internal
