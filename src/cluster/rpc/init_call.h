// The call with which `quorate cluster bootstrap` asks a node to found the cluster.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/fields.h"
#include "peer/links.h"

namespace quorate::cluster::internal {

// To any node: the number of nodes that must be waiting. Answer: InitResponse.
inline constexpr std::string_view kInit = peer::kInitMethod;
struct InitResponse {
  bool founded = false;     // By this call.
  std::uint64_t nodes = 0;  // The members of the cluster. 0: the node has yet to serve.
};

}  // namespace quorate::cluster::internal

namespace quorate {

template <>
struct Fields<cluster::internal::InitResponse> {
  static void Visit(auto& archive, auto& response) { archive(response.founded, response.nodes); }
};

}  // namespace quorate
