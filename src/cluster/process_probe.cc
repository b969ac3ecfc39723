#include "cluster/process_probe.h"

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"

namespace quorate::cluster {

void ProcessProbe::Set(Probe probe) {
  const MutexLock lock(mutex_);
  probe_ = std::move(probe);
}

void ProcessProbe::Register(RpcServer& rpc) {
  rpc.Handle({internal::kProbeProcess}, Pool::kRemote,
             [this](const Call& call) { return AskHere(call.request); });
}

Result<std::string> ProcessProbe::AskHere(const std::string& question) const {
  Probe probe;
  {
    const MutexLock lock(mutex_);
    probe = probe_;
  }
  if (!probe) {
    return Error(Code::kUnavailable, "the node is starting");
  }
  return probe(question);
}

std::map<NodeId, Result<std::string>> ProcessProbe::AskAll(NodeId self,
                                                           const std::vector<NodeId>& others,
                                                           peer::Links* links,
                                                           const std::string& question) const {
  constexpr std::chrono::seconds kTimeout(10);
  internal::Answers pending =
      links == nullptr
          ? internal::Answers()
          : internal::CallAll(*links, others, internal::kProbeProcess, question, kTimeout);
  std::map<NodeId, Result<std::string>> answers;
  answers.emplace(self, AskHere(question));
  for (const NodeId node : others) {
    Result<std::string> answer =
        links == nullptr ? Error(Code::kUnavailable, "the node that was asked has no peer port")
                         : pending.at(node).get();
    answers.emplace(node, internal::IsUnknownCall(answer)
                              ? Error(Code::kUnavailable, "it runs an earlier release")
                              : std::move(answer));
  }
  return answers;
}

}  // namespace quorate::cluster
