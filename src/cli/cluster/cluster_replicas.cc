#include "cli/cluster/cluster_replicas.h"

#include <fmt/format.h>

#include "cli/cluster/cluster_room.h"
#include "cli/cluster/fetch_status.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

std::string DescribeReplicaProgress(const Json& status) {
  const std::uint64_t replicas = NumberOf(status, "replicas");
  std::uint64_t nodes = 0;
  for (const Json& node : MemberOf(status, "nodes")) {
    nodes += node.value("read_replica", false) || node.value("leaving", false) ? 0U : 1U;
  }
  if (nodes < replicas) {
    return fmt::format(" The cluster has only {} that can vote: add {} more.",
                       Quantity(nodes, "node", "nodes"), replicas - nodes);
  }
  std::size_t all = 0;
  std::size_t done = 0;
  for (const Json& partition : MemberOf(status, "partitions")) {
    if (!MemberOf(partition, "repositories").empty()) {
      all += CountOf(partition);
      done += MemberOf(partition, "voters").size() == replicas ? CountOf(partition) : 0;
    }
  }
  return done == all ? ""
                     : fmt::format(" So far {} of {} that many voters.", done,
                                   Quantity(all, "repository has", "repositories have"));
}

}  // namespace

Status ClusterReplicas(ApiClient& client, std::uint64_t replicas) {
  if (replicas == 0) {
    PrintReplicas(QUORATE_TRY(FetchCluster(client, {.health = true})));
    return Ok();
  }
  if (replicas > 3) {
    WarnOfRoom(client, {.replicas = replicas});
  }
  QUORATE_TRY(
      client.Request("PUT", "/api/v1/cluster/replicas", Json{{"replicas", replicas}}.dump()));
  Print("each repository gets {} replicas; `quorate cluster replicas` shows the progress\n",
        replicas);
  return Ok();
}

void PrintReplicas(const Json& status) {
  Print("Replicas wanted: {}.{}\n", NumberOf(status, "replicas"), DescribeReplicaProgress(status));
  Print("{}\n", Text(MemberOf(status, "health"), "tolerance"));
}

}  // namespace quorate::cli
