// With this call `quorate cluster bootstrap`, the remote form of `cluster init`, asks a node to found the cluster.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/fields.h"
#include "peer/links.h"

namespace quorate::cluster::internal {

// Any node accepts this call. The request is the number of nodes that must be waiting to join. The answer
// is an InitResponse.
inline constexpr std::string_view kInit = peer::kInitMethod;
struct InitResponse {
  // True if this call has founded the cluster.
  bool founded = false;
  // The number of members of the cluster, or 0 if the node does not serve yet.
  std::uint64_t nodes = 0;
};

}  // namespace quorate::cluster::internal

namespace quorate {

template <>
struct Fields<cluster::internal::InitResponse> {
  static void Visit(auto& archive, auto& response) { archive(response.founded, response.nodes); }
};

}  // namespace quorate
