// These functions ask for the status of the cluster, and read the answer.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/result.h"
#include "cli/common/answers.h"

namespace quorate::cli {

// The status has these members only on request.
struct StatusParts {
  bool mirrors = false;  // The cost grows with the number of mirrors.
  bool health = false;
};

// Asks for the summary, in which one item of "partitions" may stand for many.
Result<Json> FetchCluster(ApiClient& client, StatusParts parts = {});

// Returns the item of the member "nodes" with this id, or null.
const Json* FindNode(const Json& object, std::uint64_t node);
// Returns a label such as "2 (git3.example.org:7081)".
std::string LabelOfNode(const Json& node);
// Returns the repository that would have no majority without the node, or an empty text. Needs StatusParts::health.
Result<std::string> ReadNeededBy(const Json& status, std::uint64_t node);
// Returns whether each partition has an item of its own.
bool ListsAllPartitions(const Json& status);
// Returns the number of partitions that an item stands for.
std::uint64_t CountOf(const Json& partition);
// Sums CountOf() over the items that match, or over all.
std::uint64_t CountPartitions(const Json& partitions,
                              const std::function<bool(const Json&)>& matches = nullptr);

}  // namespace quorate::cli
