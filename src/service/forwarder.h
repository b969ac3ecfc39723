// Forwarder passes a request on to one node after the other, until one answers or RetryPolicy forbids another attempt.
// A transport derives from it and carries the request. It belongs to the strand of that request.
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
};

}  // namespace quorate::service
