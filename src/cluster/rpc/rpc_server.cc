#include "cluster/rpc/rpc_server.h"

#include <fmt/format.h>

#include "base/check.h"

namespace quorate::cluster {

Error MalformedCall(std::string_view method) {
  return Error(Code::kInvalidArgument, fmt::format("the call {} cannot be read", method));
}

Result<std::string> EmptyResponse(const Status& done) {
  QUORATE_TRY(done);
  return std::string();
}

void RpcServer::Handle(Methods methods, Pool pool, Handler handler) {
  HandleLater(methods, pool, [handler = std::move(handler)](const Call& call, Respond respond) {
    std::move(respond)(handler(call));
  });
}

void RpcServer::HandleLimited(Methods methods, const std::string& queue, int running_max,
                              Handler handler) {
  Handle(methods, Pool::kRemote, std::move(handler));
  limited_.emplace_back(env_.remote, env_.clock, env_.metrics, queue, running_max);
  for (const std::string_view method : methods) {
    entries_.at(method).queue = &limited_.back();
  }
}

void RpcServer::HandleLater(Methods methods, Pool pool, const LateHandler& handler) {
  QUORATE_CHECK(!open_);
  LimitedPool* const queue = pool == Pool::kNone      ? nullptr
                             : pool == Pool::kStorage ? &storage_
                             : pool == Pool::kWatch   ? &watch_
                                                      : &remote_;
  for (const std::string_view method : methods) {
    const bool is_new = entries_.emplace(method, Entry{.queue = queue, .handler = handler}).second;
    QUORATE_CHECK(is_new);
  }
}

void RpcServer::OnCall(NodeId from, std::string_view method, std::string request, Respond respond) {
  const TaskGroup::Ticket ticket =
      tasks_.Enter();  // Before the check, so that a stop waits for this call.
  if (!open_) {
    std::move(respond)(Error(Code::kUnavailable, "the node is starting or stopping"));
    return;
  }
  const auto entry = entries_.find(method);
  if (entry == entries_.end()) {
    std::move(respond)(
        Error(Code::kInvalidArgument, fmt::format("this release does not know {}", method)));
    return;
  }
  LimitedPool* const queue = entry->second.queue;
  if (const Status admitted = queue == nullptr ? Ok() : queue->Admit(); !admitted) {
    std::move(respond)(admitted.error());
    return;
  }
  auto run = [entry, from, request = std::move(request), respond = std::move(respond)]() mutable {
    entry->second.handler({.from = from, .method = entry->first, .request = request},
                          std::move(respond));
  };
  if (queue == nullptr) {
    run();
  } else {
    tasks_.Post(*queue, std::move(run));
  }
}

}  // namespace quorate::cluster
