#include "http/api/usage_api.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/cluster_admin.h"
#include "service/admission/admission.h"

namespace quorate::http {
namespace {

Json BusiestJson(const std::map<std::string, service::Usage>& all) {
  constexpr std::size_t kListedMax = 100;
  std::vector<std::pair<std::string, service::Usage>> rows(all.begin(), all.end());
  std::ranges::stable_sort(rows, std::greater(), [](const auto& row) {
    return std::tuple(row.second.memory_bytes, row.second.requests, row.second.requests_per_second);
  });
  rows.resize(std::min(rows.size(), kListedMax));
  Json json = Json::array();
  for (const auto& [name, usage] : rows) {
    json.push_back({{"name", name},
                    {"requests", usage.requests},
                    {"waiting", usage.waiting},
                    {"processes", usage.processes},
                    {"memory_bytes", usage.memory_bytes},
                    {"requests_per_second", std::round(usage.requests_per_second * 100) / 100}});
  }
  return json;
}

}  // namespace

void ShareUsage(const service::Services& services) {
  services.deps.node.admin().SetProbe(
      cluster::ProbeTopic::kUsage,
      [weak = services.admission.weak_from_this()](const std::string& /*salt*/) {
        const std::shared_ptr<service::Admission> admission = weak.lock();
        const service::NodeUsage usage =
            admission != nullptr ? admission->Describe() : service::NodeUsage();
        const Json json = {{"memory_bytes", usage.memory_bytes},
                           {"memory_bytes_max", usage.memory_bytes_max},
                           {"callers", BusiestJson(usage.callers)},
                           {"repositories", BusiestJson(usage.repositories)}};
        return JsonText(json);
      });
}

Result<Json> ShowUsage(Request& request) {
  Json nodes = Json::array();
  for (const auto& [id, answer] : request.node().admin().ProbeAll(cluster::ProbeTopic::kUsage)) {
    Json node = answer ? Json::parse(*answer, nullptr, /*allow_exceptions=*/false) : Json();
    if (!node.is_object()) {
      node = {{"problem", answer ? "its answer cannot be read" : answer.error().message()}};
    }
    node["id"] = id.value;
    nodes.push_back(std::move(node));
  }
  return Json{{"nodes", std::move(nodes)}};
}

}  // namespace quorate::http
