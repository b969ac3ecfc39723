// Calls to other nodes whose answers the caller waits for.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "peer/links.h"

namespace quorate::cluster::internal {

// Blocks.
inline Result<std::string> WaitForCall(peer::Links& links, NodeId to, peer::Channel channel,
                                       std::string_view method, std::string request,
                                       std::chrono::milliseconds timeout) {
  std::promise<Result<std::string>> answer;
  links.Call(to, channel, std::string(method), std::move(request), timeout,
             [&answer](Result<std::string> result) { answer.set_value(std::move(result)); });
  return answer.get_future().get();
}

using Answers = std::map<NodeId, std::future<Result<std::string>>>;

// All at the same time. Nothing has to wait for the answers.
inline Answers CallAll(peer::Links& links, const std::vector<NodeId>& nodes,
                       std::string_view method, const std::string& request,
                       std::chrono::milliseconds timeout) {
  Answers answers;
  for (const NodeId node : nodes) {
    const auto answer = std::make_shared<std::promise<Result<std::string>>>();
    answers.emplace(node, answer->get_future());
    links.Call(node, peer::Channel::kCalls, std::string(method), request, timeout,
               [answer](Result<std::string> result) { answer->set_value(std::move(result)); });
  }
  return answers;
}

// Blocks. kCancelled: `cancelled` has returned true.
inline Result<std::string> AwaitAnswer(Answers::mapped_type& answer,
                                       const std::function<bool()>& cancelled) {
  while (answer.wait_for(std::chrono::milliseconds(200)) != std::future_status::ready) {
    if (cancelled()) {
      return Error(Code::kCancelled, "the check was stopped");
    }
  }
  return answer.get();
}

}  // namespace quorate::cluster::internal
