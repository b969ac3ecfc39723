#include "cli/cluster/cluster_top.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string_view>
#include <tuple>
#include <vector>

#include "cli/common/answers.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

std::uint64_t MebibytesIn(const Json& object, const char* field) {
  return object.value(field, std::uint64_t{0}) >> 20;
}

void PrintBusiest(const Json& nodes, const char* list, std::string_view title,
                  std::size_t rows_max) {
  std::vector<Json> rows;
  for (const Json& node : nodes) {
    for (const Json& row : node.value(list, Json::array())) {
      rows.emplace_back(row)["node"] = Text(node, "id");
    }
  }
  std::ranges::stable_sort(rows, std::greater(), [](const Json& row) {
    return std::tuple(MebibytesIn(row, "memory_bytes"), row.value("requests", 0),
                      row.value("requests_per_second", 0.0));
  });
  rows.resize(std::min(rows.size(), rows_max));
  Print("\nNODE  REQUESTS  WAITING  PROCESSES      MEMORY  PER SECOND  {}\n", title);
  for (const Json& row : rows) {
    Print("{:>4}  {:>8}  {:>7}  {:>9}  {:>6} MiB  {:>10.1f}  {}\n", Text(row, "node"),
          Text(row, "requests"), Text(row, "waiting"), Text(row, "processes"),
          MebibytesIn(row, "memory_bytes"), row.value("requests_per_second", 0.0),
          Text(row, "name"));
  }
}

}  // namespace

Status ClusterTop(ApiClient& client, bool json, std::size_t rows_max) {
  const Json answer = QUORATE_TRY(Ask(client, "GET", "/api/v1/cluster/top"));
  if (json) {
    PrintJson(answer);
    return Ok();
  }
  const Json nodes = answer.value("nodes", Json::array());
  for (const Json& node : nodes) {
    if (node.contains("problem")) {
      Print("node {}: unknown: {}\n", Text(node, "id"), Text(node, "problem"));
    } else {
      Print("node {}: requests hold {} of {} MiB\n", Text(node, "id"),
            MebibytesIn(node, "memory_bytes"), MebibytesIn(node, "memory_bytes_max"));
    }
  }
  PrintBusiest(nodes, "callers", "CALLER", rows_max);
  PrintBusiest(nodes, "repositories", "REPOSITORY", rows_max);
  return Ok();
}

}  // namespace quorate::cli
