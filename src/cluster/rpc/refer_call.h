// The call with which ReplicaLocator asks other nodes. See calls.h for the other calls.
#pragma once

#include <string>
#include <string_view>

#include "base/fields.h"

namespace quorate::cluster::internal {

// To a node that may have a replica of a repository, which clients of the calling node want to use.
// Answered once the replica is open.
inline constexpr std::string_view kRefer = "refer/1";
struct ReferCall {
  std::string repository;
  std::string client;  // As the history names it.
};
struct ReferAnswer {
  std::string http_address;  // HOST:PORT, or HOST:PORT#FINGERPRINT with TLS.
  std::string ticket;        // cluster/common/tickets.h
};

// The same with the rights of the client, in the messages of proto/refer.proto. From cluster
// version 3 on.
inline constexpr std::string_view kReferCaller = "refer/2";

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
