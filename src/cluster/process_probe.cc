#include "cluster/process_probe.h"

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"

namespace quorate::cluster {

void ProcessProbe::Set(ProbeTopic topic, Probe probe) {
  const MutexLock lock(mutex_);
  probes_.at(static_cast<std::size_t>(topic)) = std::move(probe);
}

void ProcessProbe::Register(RpcServer& rpc) {
  rpc.Handle({internal::kProbeProcess}, Pool::kRemote,
             [this](const Call& call) { return AskHere(ProbeTopic::kGitLab, call.request); });
  rpc.Handle({internal::kDescribeUsage}, Pool::kRemote,
             [this](const Call& call) { return AskHere(ProbeTopic::kUsage, call.request); });
  rpc.Handle({internal::kRunMirrors}, Pool::kWatch,
             [this](const Call& call) { return AskHere(ProbeTopic::kMirrors, call.request); });
  rpc.Handle({internal::kFindUserTraces}, Pool::kRemote,
             [this](const Call& call) { return AskHere(ProbeTopic::kUserTraces, call.request); });
  rpc.Handle({internal::kAskLfsBucket}, Pool::kRemote,
             [this](const Call& call) { return AskHere(ProbeTopic::kLfsBucket, call.request); });
}

Result<std::string> ProcessProbe::AskHere(ProbeTopic topic, const std::string& question) const {
  Probe probe;
  {
    const MutexLock lock(mutex_);
    probe = probes_.at(static_cast<std::size_t>(topic));
  }
  if (!probe) {
    return Error(Code::kUnavailable, "the node is starting");
  }
  return probe(question);
}

std::map<NodeId, Result<std::string>> ProcessProbe::AskAll(ProbeTopic topic, NodeId self,
                                                           const std::vector<NodeId>& nodes,
                                                           peer::Links* links,
                                                           const std::string& question) const {
  constexpr std::array kMethods = {internal::kProbeProcess, internal::kDescribeUsage,
                                   internal::kRunMirrors, internal::kFindUserTraces,
                                   internal::kAskLfsBucket};
  constexpr std::array kTimeoutSeconds = {30, 3, 3, 10, 30};
  const std::chrono::seconds timeout(kTimeoutSeconds.at(static_cast<std::size_t>(topic)));
  std::vector<NodeId> others = nodes;
  const bool asks_self = std::erase(others, self) > 0;
  internal::Answers pending =
      links == nullptr
          ? internal::Answers()
          : internal::CallAll(*links, others, kMethods.at(static_cast<std::size_t>(topic)),
                              question, timeout);
  std::map<NodeId, Result<std::string>> answers;
  if (asks_self) {
    answers.emplace(self, AskHere(topic, question));
  }
  for (const NodeId node : others) {
    Result<std::string> answer =
        links == nullptr ? Error(Code::kUnavailable, "the node that was asked has no peer port")
                         : pending.at(node).get();
    // A node of 0.4.0 does not know the last two methods.
    answers.emplace(node, internal::IsUnknownCall(answer)
                              ? Error(Code::kUnavailable, "it runs an earlier release")
                              : std::move(answer));
  }
  return answers;
}

}  // namespace quorate::cluster
