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

// Where a handler runs.
enum class Pool : std::uint8_t {
  kNone,     // On the thread of the connection. It must not block.
  kStorage,  // It may wait for the disk, but for no other node: that node may be waiting for this one.
  kRemote,  // It may wait for other nodes.
  kWatch,   // It writes nothing and waits for no other node, so it answers while a disk hangs.
};

Error MalformedCall(std::string_view method);
// The response of a call that has none but its success.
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
  // Like Pool::kRemote, but in a queue of its own of which at most `running_max` calls run.
  void HandleLimited(Methods methods, const std::string& queue, int running_max, Handler handler);
  // For a handler that responds later. If it refers to its owner by then, it needs a ticket of tasks().
  void HandleLater(Methods methods, Pool pool, const LateHandler& handler);
  // For a request in the format of base/fields.h. `handler(const Request&, NodeId from)` is called only if it can be read.
  template <class Request, class Typed>
  void HandleFields(std::string_view method, Pool pool, Typed handler) {
    Handle({method}, pool, [handler = std::move(handler)](const Call& call) -> Result<std::string> {
      const auto request = DecodeFields<Request>(call.request);
      return request ? Result<std::string>(handler(*request, call.from))
                     : MalformedCall(call.method);
    });
  }

  // The same for a protobuf message.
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

  // The handlers that run, and the work that they have begun.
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
  std::map<std::string_view, Entry> entries_;  // Constant once it is open.
  std::atomic<bool> open_{false};
  TaskGroup tasks_;
};

}  // namespace quorate::cluster
