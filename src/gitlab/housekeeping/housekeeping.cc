// The RPCs that repack and prune a repository, and compare its replicas.
#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "cluster/common/replica_ids.h"
#include "gitlab/checksum.h"
#include "gitlab/housekeeping/replica_checksums.h"
#include "gitlab/internal/rpc.h"
#include "service/read/long_job.h"

namespace quorate::gitlab {
namespace {

// With a grace it works as `quorate repo gc`. The other replicas repack by themselves.
Status Repack(Context& context, std::optional<std::chrono::microseconds> grace) {
  service::Worker& worker = context.worker();
  cluster::Repository& repository = *context.request().repository;
  return service::RunLongJob(worker, [&]() -> Status {
    if (grace) {
      QUORATE_TRY(context.node().maintenance().Prune(
          repository, {.grace = *grace, .cancelled = worker.cancelled()}));
      QUORATE_TRY(repository.transactions().SyncObjects());
    }
    QUORATE_TRY(
        repository.Repack({.everything = grace.has_value(), .cancelled = worker.cancelled()}));
    return Ok();
  });
}

Status OptimizeRepository(Context& context, const gitaly::OptimizeRepositoryRequest& request) {
  using Question = gitaly::OptimizeRepositoryRequest;
  switch (request.strategy()) {
    case Question::STRATEGY_UNSPECIFIED:
    case Question::STRATEGY_HEURISTICAL:
      QUORATE_TRY(Repack(context, std::nullopt));
      break;
    case Question::STRATEGY_EAGER:
      QUORATE_TRY(Repack(context, context.node().maintenance().prune_grace()));
      break;
    case Question::STRATEGY_OFFLOADING:
    case Question::STRATEGY_REHYDRATION:
      return Refusal(StatusCode::kUnimplemented, "Quorate does not offload repositories");
    default:
      return Invalid(fmt::format("unsupported optimization strategy {}",
                                 static_cast<int>(request.strategy())));
  }
  return context.Send(gitaly::OptimizeRepositoryResponse());
}

Status PruneUnreachableObjects(Context& context,
                               const gitaly::PruneUnreachableObjectsRequest& /*request*/) {
  QUORATE_TRY(Repack(context, std::chrono::minutes(30)));
  return context.Send(gitaly::PruneUnreachableObjectsResponse());
}

// An empty checksum would describe an empty replica, so one that cannot be asked fails the call.
Result<std::string> ChecksumAt(Context& context, NodeId node,
                               const gitaly::Repository& repository) {
  if (node == context.node().id()) {
    return ChecksumOf(context.repo());
  }
  Result<std::string> checksum = context.worker().fiber().Await<Result<std::string>>(
      [&] { return AskForChecksum(context.request(), node, repository); });
  if (!checksum) {
    return Error(Code::kInternal,
                 fmt::format("no checksum of node {}: {}", node.value, checksum.error().message()));
  }
  return checksum;
}

Status RepositoryReplicas(Context& context, const gitaly::RepositoryReplicasRequest& request) {
  const auto members = context.request().repository->transactions().members();
  const bool is_alone = members.voters.size() <= 1 && members.learners.empty();
  if (!is_alone && members.leader == ReplicaId{}) {
    return Error(Code::kUnavailable, "the repository has no leader");
  }
  const NodeId leader = is_alone ? context.node().id() : cluster::NodeOf(members.leader);
  std::vector<NodeId> nodes = cluster::NodesBut(leader, members.voters, members.learners);
  for (const cluster::NodeDescription& node : context.node().membership().DescribeNodes()) {
    if (node.read_replica) {  // It is none of the required copies, and may be away.
      std::erase(nodes, node.id);
    }
  }
  nodes.push_back(leader);
  gitaly::RepositoryReplicasResponse response;
  for (const NodeId node : nodes) {
    auto& details = node == leader ? *response.mutable_primary() : *response.add_replicas();
    details.mutable_repository()->set_storage_name(fmt::format("node-{}", node.value));
    details.mutable_repository()->set_relative_path(request.repository().relative_path());
    details.set_checksum(QUORATE_TRY(ChecksumAt(context, node, request.repository())));
  }
  return context.Send(response);
}

}  // namespace

// Housekeeping changes no reference, and may be repeated at any node. So it does not count as a write.
std::vector<Rpc> HousekeepingRpcs() {
  return {
      {"PraefectInfoService/RepositoryReplicas", Rpc::Needs::kRead, Typed<RepositoryReplicas>},
      {"RepositoryService/OptimizeRepository", Rpc::Needs::kReplica, Typed<OptimizeRepository>},
      {"RepositoryService/PruneUnreachableObjects", Rpc::Needs::kReplica,
       Typed<PruneUnreachableObjects>},
  };
}

}  // namespace quorate::gitlab
