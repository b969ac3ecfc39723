// The answer of one node to a search for the traces of a user (user_traces.h), as it travels between nodes.
#pragma once

#include <set>

#include "base/fields.h"
#include "base/ids.h"
#include "service/commands/user_traces.h"

namespace quorate::service {

struct SearchedReplicas {
  UserTraces traces{};
  std::set<PartitionId> partitions{};
};

}  // namespace quorate::service

namespace quorate {

template <>
struct Fields<service::SearchedReplicas> {
  static void Visit(auto& archive, auto& searched) {
    archive(searched.traces.rules, searched.traces.locks, searched.traces.is_complete,
            searched.partitions);
  }
};

}  // namespace quorate
