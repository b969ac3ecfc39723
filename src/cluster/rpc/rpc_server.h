// RpcServer passes the calls of other nodes to the handlers that the parts of a node have registered.
// Safe from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/fields.h"
#include "base/result.h"
#include "cluster/common/limited_pool.h"
#include "cluster/common/node_env.h"
#include "cluster/common/task_group.h"
#include "peer/links.h"

namespace quorate::cluster {

struct Call {
  NodeId from;
  std::string_view method;
  const std::string& request;
};
using Respond = Callback<Result<std::string>>;

// Selects the threads on which a handler runs.
enum class Pool : std::uint8_t {
  // The handler runs on the thread of the connection, and must not block.
  kNone,
  // The handler may wait for the disk, but not for another node, which may be waiting for this one.
  kStorage,
  // The handler may wait for other nodes.
  kRemote,
  // The handler writes nothing and waits for no other node, so it answers while a disk hangs.
  kWatch,
};

Error MalformedCall(std::string_view method);
// Returns the response of a call that reports only success or failure.
Result<std::string> EmptyResponse(const Status& done);

class RpcServer {
 public:
  using Methods = std::initializer_list<std::string_view>;
  using Handler = std::function<Result<std::string>(const Call&)>;
  using LateHandler = std::function<void(const Call&, Respond)>;

  explicit RpcServer(const NodeEnv& env) : env_(env) {}

  RpcServer(const RpcServer&) = delete;
  RpcServer& operator=(const RpcServer&) = delete;

  // Handlers are registered by one thread, before Open(). The names of methods are constants.
  void Handle(Methods methods, Pool pool, Handler handler);
  // Registers a handler as with Pool::kRemote, but in a queue of its own that runs at most
  // `running_max` calls at once.
  void HandleLimited(Methods methods, const std::string& queue, int running_max, Handler handler);
  // Registers a handler that responds later. If it still refers to its owner then, it needs a
  // ticket of tasks().
  void HandleLater(Methods methods, Pool pool, const LateHandler& handler);
  // Registers a handler for a request in the format of base/fields.h. `handler(const Request&,
  // NodeId from)` is called only if the request can be decoded.
  template <class Request, class Typed>
  void HandleFields(std::string_view method, Pool pool, Typed handler) {
    Handle({method}, pool, [handler = std::move(handler)](const Call& call) -> Result<std::string> {
      const auto request = DecodeFields<Request>(call.request);
      return request ? Result<std::string>(handler(*request, call.from))
                     : MalformedCall(call.method);
    });
  }

  // Works like HandleFields() for a protobuf request.
  template <class Request, class Typed>
  void HandleProto(std::string_view method, Pool pool, Typed handler) {
    Handle({method}, pool, [handler = std::move(handler)](const Call& call) -> Result<std::string> {
      Request request;
      return request.ParseFromString(call.request)
                 ? Result<std::string>(handler(request, call.from))
                 : MalformedCall(call.method);
    });
  }

  // Before Open(), after Close() and at a full queue, calls fail with kUnavailable.
  void Open() { open_ = true; }
  void Close() { open_ = false; }
  bool is_open() const { return open_; }

  void OnCall(NodeId from, std::string_view method, std::string request, Respond respond);

  // Returns the group of the running handlers and of the work that they have begun.
  TaskGroup& tasks() { return tasks_; }

 private:
  struct Entry {
    LimitedPool* queue;  // Null for Pool::kNone.
    LateHandler handler;
  };

  const NodeEnv env_;
  LimitedPool storage_{env_.storage, env_.clock, env_.metrics, "storage/calls"};
  LimitedPool remote_{env_.remote, env_.clock, env_.metrics, "remote/calls"};
  LimitedPool watch_{env_.watch, env_.clock, env_.metrics, "watch/calls", /*running_max=*/4};
  std::list<LimitedPool> limited_;
  // The map is constant once the server is open.
  std::map<std::string_view, Entry> entries_;
  std::atomic<bool> open_{false};
  TaskGroup tasks_;
};

}  // namespace quorate::cluster
