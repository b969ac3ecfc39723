#include "http/api/gitlab_api.h"

#include <string>
#include <utility>

#include "cluster/cluster_admin.h"

namespace quorate::http {

Result<Json> CheckGitLab(Request& request) {
  Json nodes = Json::array();
  for (const auto& [id, answer] : request.node().admin().ProbeAll(cluster::ProbeTopic::kGitLab)) {
    Json node = answer ? Json::parse(*answer, nullptr, /*allow_exceptions=*/false) : Json();
    const bool answered = node.is_object();
    if (!answered) {
      const std::string why = answer ? "its answer cannot be read" : answer.error().message();
      node = {{"settings", nullptr},
              {"listens", nullptr},
              {"gitlab_version", nullptr},
              {"clock_ahead_seconds", nullptr},
              {"problems", Json::array({"not checked: " + why})}};
    }
    node["id"] = id.value;
    node["answered"] = answered;
    nodes.push_back(std::move(node));
  }
  return Json{{"nodes", std::move(nodes)}};
}

}  // namespace quorate::http
