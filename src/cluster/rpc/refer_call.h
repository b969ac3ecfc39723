// The call with which ReplicaLocator asks other nodes. See calls.h for the other calls.
#pragma once

#include <string>
#include <string_view>

#include "base/fields.h"

namespace quorate::cluster::internal {

// Asks a node that may have a replica of a repository to serve clients of the calling node. The
// messages are in proto/refer.proto. The node answers once its replica is open.
inline constexpr std::string_view kReferCaller = "refer/2";

// A node of 0.4.0 makes this call instead below cluster version 3. It lacks the client's rights.
inline constexpr std::string_view kRefer = "refer/1";
struct ReferCall {
  std::string repository;
  // The client's name, as the repository's history records it.
  std::string client;
};
struct ReferAnswer {
  std::string http_address;  // HOST:PORT, or HOST:PORT#FINGERPRINT with TLS.
  // See cluster/common/tickets.h.
  std::string ticket;
};

}  // namespace quorate::cluster::internal

namespace quorate {

template <>
struct Fields<cluster::internal::ReferCall> {
  static void Visit(auto& archive, auto& call) { archive(call.repository, call.client); }
};
template <>
struct Fields<cluster::internal::ReferAnswer> {
  static void Visit(auto& archive, auto& answer) { archive(answer.http_address, answer.ticket); }
};

}  // namespace quorate
