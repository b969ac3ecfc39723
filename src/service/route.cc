#include "service/route.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/codes.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/common/replica_holds.h"
#include "cluster/common/replica_ids.h"
#include "service/admission/concurrency_limiter.h"
#include "service/read_repository.h"

namespace quorate::service {
namespace {

Awaitable<Result<RepositoryHandle>> FindAndHold(cluster::RepositoryManager& repositories,
                                                ReplicaRequest& request) {
  Result<RepositoryHandle> found = co_await request.Find();
  if (!found || *found == nullptr || request.IsLongPoll()) {
    co_return found;
  }
  Result<RepositoryHandle> held = cluster::HoldReplica(std::move(found));
  if (repositories.FindOpen((*held)->name()) != nullptr) {
    co_return held;
  }
  // The replica may have begun to leave just before the hold, and told its leader that it has none.
  Result<RepositoryHandle> again = co_await request.Find();
  co_return cluster::HoldReplica(std::move(again));
}

}  // namespace

Error ReferFailedRead(cluster::Node& node, txn::TransactionManager& partition,
                      const std::string& name, Error failure) {
  const std::vector<NodeId> voters = cluster::NodesOf(partition.members().voters);
  const auto is_reached = [&node](NodeId voter) {
    return voter == node.id() || node.membership().NextHop(voter) != NodeId{};
  };
  // Under overload or without a majority, each further node would only make the client wait for one more timeout.
  const bool may_help = failure.code() == Code::kUnavailable && !IsOverload(failure) &&
                        2 * std::ranges::count_if(voters, is_reached) > std::ssize(voters);
  return may_help ? node.membership().ReferElsewhere(std::move(failure), name) : failure;
}

bool HasLostReplica(cluster::RepositoryManager& repositories, const std::string& name,
                    const std::stop_token& closing, const Error& failure) {
  const Code code = failure.code();
  const bool was_not_served = WasNotServed(code) || code == Code::kCorruption;
  return cluster::NoLocalReplicaOf(failure) != nullptr ||
         (was_not_served && closing.stop_possible() &&
          (closing.stop_requested() || repositories.FindOpen(name) == nullptr));
}

Awaitable<Status> ServeAtReplica(cluster::Node& node, const RequestContext& context,
                                 const std::string& name, Effect effect, ReplicaRequest& request) {
  constexpr int kLooksMax = 5;
  for (int look = 1;; ++look) {
    Result<RepositoryHandle> found = co_await FindAndHold(node.repositories(), request);
    const bool is_here = found.has_value();
    Status answered = is_here ? Ok() : found.error();
    if (is_here) {
      const std::stop_token closing = *found == nullptr ? std::stop_token() : (*found)->closing();
      answered = co_await request.ServeHere(*std::move(found));
      if (answered || !request.Rewind()) {
        co_return answered;
      }
      if (const Error& error = answered.error(); cluster::NoLocalReplicaOf(error) == nullptr) {
        // Without its files, a replica may fail a read in any way.
        const bool reads = effect == Effect::kReads;
        if (look < kLooksMax && ((reads && closing.stop_requested()) ||
                                 HasLostReplica(node.repositories(), name, closing, error))) {
          continue;
        }
        if (const RepositoryHandle open = reads ? node.repositories().FindOpen(name) : nullptr) {
          answered = ReferFailedRead(node, open->transactions(), name, error);
        }
        if (cluster::NoLocalReplicaOf(answered.error()) == nullptr) {
          co_return answered;
        }
      }
    }
    if (cluster::NoLocalReplicaOf(answered.error()) != nullptr) {
      answered = co_await request.PassOn(answered.error());
      if (answered || cluster::NoLocalReplicaOf(answered.error()) != nullptr) {
        co_return answered;
      }
      // Meanwhile the replica may have come here, or the repository was deleted and a push creates it again.
      const Code code = answered.error().code();
      bool has_changed =
          code == Code::kUnavailable && node.repositories().FindOpen(name) != nullptr;
      if (code == Code::kNotFound) {
        const Result<txn::Snapshot> catalog = co_await TakeSnapshot(node.meta());
        has_changed = catalog.has_value();
      }
      if (has_changed && !is_here && look == 1 && request.Rewind()) {
        continue;
      }
    }
    co_return context.may_be_committed ? Error(Code::kOutcomeUnknown, answered.error().message())
                                       : answered;
  }
}

Status CheckServesHere(const cluster::Membership& membership, const RequestNeeds& needs) {
  Status serves = needs.node_stops ? Status(Error(Code::kUnavailable, "the node is stopping"))
                                   : membership.CheckContact();
  if (!serves) {
    return membership.ReferElsewhere(std::move(serves).error(), needs.replica_of);
  }
  QUORATE_TRY(needs.may_prune ? membership.CheckMayLead(needs.replica_of) : Ok());
  return membership.CheckDisksServe(needs.may_create, needs.replica_of);
}

}  // namespace quorate::service
