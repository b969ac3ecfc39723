#include "cli/cluster/cluster_replicas.h"

#include <fmt/format.h>

#include "cli/cluster/status_json.h"
#include "cli/cluster/tolerance.h"
#include "cli/common/terminal.h"

namespace quorate::cli {

Status ClusterReplicas(ApiClient& client, std::uint64_t replicas) {
  if (replicas == 0) {
    PrintReplicas(QUORATE_TRY(Ask(client, "GET", "/api/v1/cluster")));
    return Ok();
  }
  const auto answer =
      client.Request("PUT", "/api/v1/cluster/replicas", Json{{"replicas", replicas}}.dump());
  if (!answer && answer.error().code() == Code::kNotFound) {
    return Error(Code::kUnavailable,
                 "the node that was asked runs an earlier release: upgrade all nodes first");
  }
  if (!answer) {
    return answer.error();
  }
  Print("each repository gets {} replicas; `quorate cluster replicas` shows the progress\n",
        replicas);
  return Ok();
}

void PrintReplicas(const Json& status) {
  const std::uint64_t replicas = ReplicasOf(status);
  std::size_t all = 0;
  std::size_t done = 0;
  for (const Json& partition : MemberOf(status, "partitions")) {
    if (!MemberOf(partition, "repositories").empty()) {
      all += 1;
      done += MemberOf(partition, "voters").size() == replicas ? 1 : 0;
    }
  }
  Print("Replicas wanted: {}.{}\n", replicas,
        done == all
            ? ""
            : fmt::format(" So far {} of {} repositories have that many voters.", done, all));
  Print("{}\n", DescribeTolerance(status));
}

}  // namespace quorate::cli
