// Follower: a consumer of a repository's changes, together with the client that creates, reads and
// removes it.
//
// It reads committed changes after its position at any node, sometimes all and often fewer. The
// oracle compares them. It acknowledges by its own transactions, and sometimes sleeps until it is
// cut off. Its behaviour follows from its seed.
#pragma once

#include <cstdint>
#include <string>

#include "base/ids.h"
#include "base/testing/prng.h"
#include "sim/txn/client.h"
#include "sim/txn/group.h"
#include "sim/txn/oracle.h"
#include "sim/txn/spec.h"

namespace quorate::sim {

class Follower {
 public:
  // Its name is also that of the consumer. All outlive it.
  Follower(std::string name, const Workload& workload, Group& group, Oracle& oracle,
           std::uint64_t seed);

  // Runs one turn. While `finishing`, it starts nothing new.
  void Step(bool finishing);
  const Client& client() const { return client_; }

 private:
  void Poll();
  void Want(ConsumerWrite::What what, Lsn acknowledged);

  const std::string name_;
  const RepositoryId repository_;
  Group& group_;
  Oracle& oracle_;
  Prng prng_;
  Client client_;
  int asleep_ = 0;  // Turns.
};

}  // namespace quorate::sim
