// Reads facts from the answer to GET /api/v1/cluster. Earlier releases lack some of its members.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "health/json_members.h"

namespace quorate::health {

// Whether each partition has an item of its own.
bool ListsAllPartitions(const Json& status);
// The partitions that an item stands for.
std::uint64_t CountOf(const Json& partition);
// Their sum over the items that match, or over all.
std::uint64_t CountPartitions(const Json& partitions,
                              const std::function<bool(const Json&)>& matches = nullptr);

// The voters that each repository should have.
std::uint64_t ReplicasOf(const Json& status);
// The votes that a partition needs.
std::uint64_t MajorityOf(const Json& partition);
std::string NameOf(const Json& partition);
bool Lags(const Json& replica);

// "2 (git3.example.org:7081)". Ids follow the order of joining, so an id alone does not identify a machine.
std::string LabelOfNode(const Json& node);
std::string LabelOfNode(const Json& status, std::uint64_t id);
// A node that is connected may still be starting.
bool Answers(const Json& node);
// Why a node that answers cannot be counted on for the next push, or nothing.
std::string HindranceOf(const Json& node);
// Its partitions that are fenced or damaged.
std::set<std::uint64_t> BrokenOf(const Json& node);
// By node that answers: its partitions that are fenced or damaged.
std::map<std::uint64_t, std::set<std::uint64_t>> FindBroken(const Json& status);

}  // namespace quorate::health
