// NodeOptions has the configuration of a node, and the callbacks into the program that runs it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/common/descriptions.h"
#include "cluster/common/init_request.h"
#include "cluster/common/node_env.h"
#include "kv/write_numbers.h"
#include "objects/object_store.h"
#include "peer/links.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

// Makes the links to other nodes. Sets `self.peer_address` if it is chosen only now.
using MakeLinks =
    std::function<Result<std::unique_ptr<peer::Links>>(peer::Identity& self, peer::Handlers)>;

// Finds out whether a server answers at HOST:PORT. Must not block. The callback may run on any thread, or never.
using ProbePort =
    std::function<void(std::string address, std::chrono::milliseconds timeout, Callback<bool>)>;

// OpenedStore is an open store together with the numbers of its writes.
struct OpenedStore {
  std::unique_ptr<kv::Store> store;
  const kv::WriteNumbers* writes = nullptr;
};

struct NodeOptions {
  std::string data_directory;
  // Opens the store. If the function is null, the store is RocksDB in the data directory.
  std::function<OpenedStore()> open_store{};
  // Makes the links to other nodes. If the function is null, the node always stands alone.
  MakeLinks links{};
  std::string peer_address{};  // HOST:PORT at which other nodes reach this one.
  // The zone is the node's location, as its operator names it. The replicas of a group are placed
  // in different zones if possible.
  std::string zone{};
  // A node in none of these zones leads only where no sound node in them can. If the list is empty,
  // all zones may lead.
  std::vector<std::string> leader_zones{};
  // If true, a new node joins as a read replica. The role of a member is in its record
  // (meta/node_table.h).
  bool read_replica = false;
  // A read replica has the repositories that these scopes cover (access/names.h). If the list is
  // empty, it has all repositories.
  std::vector<std::string> hold{};
  // The addresses of other nodes. A new data directory becomes part of their cluster, and a member
  // asks them for the nodes that it cannot find.
  std::vector<std::string> join{};
  // Returns all addresses of an entry of `join`. May block.
  std::function<std::vector<std::string>(const std::string&)> resolve =
      [](const std::string& entry) { return std::vector{entry}; };
  // Node::Open() calls this function repeatedly, on its own thread, while the node waits for others
  // before it can open.
  std::function<Status()> on_waiting = [] { return Ok(); };
  // A request through this object lets a new node bootstrap the cluster while it waits to join. The
  // pointer may be null. The object outlives the node.
  InitRequest* init = nullptr;
  // Checks whether an unattended request may bootstrap the cluster. May block.
  std::function<Status()> check_no_former_cluster = [] { return Ok(); };
  // A joining node waits for other nodes until this function returns true.
  std::function<bool()> cancelled = [] { return false; };
  // The node calls this function when the survivors of the cluster have decided to continue in a
  // new one. The program must then stop the node, recover it (recovery_file.h) and open it again.
  // The function runs on any thread, and must not block.
  std::function<void()> on_recovery = [] {};
  // The node calls this function when it must copy the catalog. The program must then stop the
  // node, and open it again with `copies_directory`. The function runs on any thread, and must not
  // block.
  std::function<void()> on_old_directory = [] {};
  bool copies_directory = false;
  // The node calls this function when it was started from an old copy of its disk. The function
  // ends the process and starts it again with the same options, and returns only if it cannot. It
  // runs on any thread.
  std::function<void()> on_old_copy = [] {};
  // The node calls this function when it must not continue. The function ends the process at once,
  // without an orderly stop. It runs on any thread.
  std::function<void(const Error&)> on_fatal = [](const Error&) {};
  // Returns how long a node that leaves its cluster still serves, so that load balancers notice the
  // change. It runs on any thread.
  std::function<std::chrono::milliseconds()> leave_notice = [] {
    return std::chrono::milliseconds(0);
  };
  // Describes the process for the status of the cluster. It runs on any thread, and must not block.
  std::function<ProcessDescription()> describe_process = [] { return ProcessDescription(); };
  ProbePort probe_port{};  // If the function is null, the ports of other nodes are not checked.
  // The newest cluster version that the node understands. With peer::Versions::min it behaves like the previous release.
  std::uint32_t version = peer::Versions().max;
  // The catalog's leader stores the running time at this interval, and at least hourly
  // (meta/running_time.h).
  std::chrono::microseconds running_time_tick = std::chrono::hours(1);
  // The cluster version rises by itself after this much running time since the last node was
  // upgraded.
  std::chrono::microseconds may_go_back_for = std::chrono::days(3);
  LogMode log_mode = LogMode::kRaft;
  bool accept_damaged_wal = false;  // See kv::RocksDbOptions.
  objects::ObjectStoreOptions objects{};
  txn::TransactionManagerOptions transactions{};
  // Objects that no reference has needed for this much running time are removed.
  std::chrono::microseconds prune_grace = std::chrono::days(10);
  // The node refuses pushes while one of its file systems has fewer free bytes or files than these.
  std::uint64_t free_bytes_min = 64 << 20;
  std::uint64_t free_files_min = 10'000;

  // A follower begins an election after it has not heard from its leader for one to two times this
  // timeout.
  std::chrono::milliseconds election_timeout = txn::Pace::kElectionTimeout;
  // Other nodes get the replicas of a node that is away, or has a full disk, for this long.
  std::chrono::milliseconds replace_after = std::chrono::minutes(10);
  // The limit for all copies of partitions to this node together. 0 means no limit.
  std::uint64_t copy_bytes_per_second = 0;
  // Reads are served for this long after the node has lost a majority (readiness/stale_reads.h).
  std::chrono::seconds stale_reads{0};
  // The scrubber verifies the checksums of all packs at this interval, and reads at the rate below.
  // An interval of 0 turns it off.
  std::chrono::microseconds scrub_interval = std::chrono::weeks(1);
  std::uint64_t scrub_bytes_per_second = 16 << 20;

  // The largest number of partitions that are open at once. At the limit, the partition that was
  // unused for longest is closed. If all are in use, RepositoryManager::Find() of a closed one
  // fails with kResourceExhausted.
  std::size_t open_partitions_max = 4096;
  // The largest number of repositories that are opened or deleted at once. Each takes a thread of
  // the storage pool. The number should be at most half of those threads, so that the others
  // continue applying entries.
  int openings_max = 1;
  std::chrono::nanoseconds idle_close_after = std::chrono::minutes(5);

  // Applied objects are synced after this time at the latest, so that the logs can be truncated.
  std::chrono::nanoseconds sync_interval = std::chrono::seconds(5);
};

}  // namespace quorate::cluster
