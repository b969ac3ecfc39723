// Calls to other nodes whose answers the caller waits for.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "env/wait.h"
#include "peer/links.h"

namespace quorate::cluster::internal {

// Calls one node, and blocks until the call has ended.
inline Result<std::string> WaitForCall(peer::Links& links, NodeId to, std::string_view method,
                                       std::string request, std::chrono::milliseconds timeout) {
  return env::Await<Result<std::string>>([&](auto done) {
    links.Call(to, peer::Channel::kCalls, std::string(method), std::move(request), timeout,
               std::move(done));
  });
}

using Answers = std::map<NodeId, env::Future<Result<std::string>>>;

// Calls all nodes at the same time. The caller need not wait for the answers.
inline Answers CallAll(peer::Links& links, const std::vector<NodeId>& nodes,
                       std::string_view method, const std::string& request,
                       std::chrono::milliseconds timeout) {
  Answers answers;
  for (const NodeId node : nodes) {
    env::Future<Result<std::string>> answer;
    links.Call(node, peer::Channel::kCalls, std::string(method), request, timeout,
               answer.NewCallback());
    answers.emplace(node, std::move(answer));
  }
  return answers;
}

// Blocks until the answer arrives. Fails with kCancelled once `cancelled` returns true.
inline Result<std::string> AwaitAnswer(Answers::mapped_type& answer,
                                       const env::Cancelled& cancelled) {
  return answer.get({.cancelled = cancelled})
      .value_or(Error(Code::kCancelled, "the check was stopped"));
}

}  // namespace quorate::cluster::internal
