// Forwarder passes a request on to one node after the other, until one answers or RetryPolicy forbids another attempt.
// A transport derives from it and carries the request. It belongs to the strand of that request.
//
// A request that may be repeated first goes to a node unasked, with a signed ticket. Unless that node accepts it, the
// attempt says nothing about the node: its key, its address or a kept connection may be out of date.
#pragma once

#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/no_local_replica.h"
#include "env/logger.h"
#include "net/asio.h"
#include "service/retry_policy.h"

namespace quorate::service {

inline cluster::Preference PreferenceFor(Effect effect) {
  return effect == Effect::kReads ? cluster::Preference::kAny : cluster::Preference::kLeader;
}

class Forwarder {
 public:
  virtual ~Forwarder() = default;

  Forwarder(const Forwarder&) = delete;
  Forwarder& operator=(const Forwarder&) = delete;

  // Ok: a node has answered, perhaps with an error. kOutcomeUnknown: an attempt may have committed.
  Awaitable<Status> Run();
  // A node has got the request, or a part of it.
  bool begun() const { return begun_; }

 protected:
  // The references outlive it.
  Forwarder(const cluster::NoLocalReplica& elsewhere, cluster::ReferredClient client, Effect effect,
            env::Logger& logger)
      : elsewhere_(elsewhere), client_(std::move(client)), logger_(logger), policy_(effect) {}

  const cluster::NoLocalReplica& elsewhere() const { return elsewhere_; }
  const cluster::ReferredClient& client() const { return client_; }
  RetryPolicy& policy() { return policy_; }
  void NoteBegun() { begun_ = true; }
  // The node has accepted the signed ticket, and has named the leader or 0.
  void NoteAccepted(NodeId leader);

 private:
  // One attempt. kUnavailable: nothing was done. kOutcomeUnknown: the request was sent, and no answer came.
  virtual Awaitable<Status> SendTo(cluster::Referral referral) = 0;
  // Whether the transport still has the request, and has sent no answer.
  virtual bool CanResend() const = 0;

  Awaitable<Result<cluster::Referral>> Refer();

  const cluster::NoLocalReplica& elsewhere_;
  const cluster::ReferredClient client_;
  env::Logger& logger_;
  RetryPolicy policy_;
  std::vector<NodeId> failed_;
  bool begun_ = false;
  bool accepted_ = false;
  bool is_first_ = true;
};

}  // namespace quorate::service
