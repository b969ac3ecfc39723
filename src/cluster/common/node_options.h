// How a node is set up.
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

// A store, with the numbers of its writes.
struct OpenedStore {
  std::unique_ptr<kv::Store> store;
  const kv::WriteNumbers* writes = nullptr;
};

struct NodeOptions {
  std::string data_directory;
  // Null: the store is RocksDB, in the data directory.
  std::function<OpenedStore()> open_store{};
  // Null: the node stands alone for ever.
  MakeLinks links{};
  std::string peer_address{};  // HOST:PORT at which other nodes reach this one.
  // Where the node is, as its operator names it. Replicas of a group are in different zones if they can.
  std::string zone{};
  // A node in none of these zones leads only where no sound node in them can. Empty: all zones lead.
  std::vector<std::string> leader_zones{};
  // A new node joins as a read replica. The role of a member is in its record (meta/node_table.h).
  bool read_replica = false;
  // A read replica has the repositories that these scopes cover (access/names.h). Empty: all.
  std::vector<std::string> hold{};
  // Other nodes. A new data directory becomes part of their cluster, and a member asks them for nodes that it misses.
  std::vector<std::string> join{};
  // Returns all addresses of an entry of `join`. May block.
  std::function<std::vector<std::string>(const std::string&)> resolve =
      [](const std::string& entry) { return std::vector{entry}; };
  // The node waits for others before it can open. Called again and again, on the thread of Node::Open().
  std::function<Status()> on_waiting = [] { return Ok(); };
  // Lets a new node found the cluster while it waits to join. May be null. Outlives the node.
  InitRequest* init = nullptr;
  // Whether a request without an operator behind it may found the cluster. May block.
  std::function<Status()> check_no_former_cluster = [] { return Ok(); };
  // Joining waits for other nodes until this says otherwise.
  std::function<bool()> cancelled = [] { return false; };
  // The survivors of the cluster have decided to continue in a new one: the node is to be stopped, recovered
  // (recovery_file.h) and opened again. Any thread; must not block.
  std::function<void()> on_recovery = [] {};
  // The catalog must be copied: the node is to be stopped, and opened again with `copies_directory`. The same threads.
  std::function<void()> on_old_directory = [] {};
  bool copies_directory = false;
  // This node was started from an old copy of its disk: the process is to end, and to start again with the same
  // options. Returns only if it cannot. Any thread.
  std::function<void()> on_old_copy = [] {};
  // The node must not continue: the process is to end at once, without an orderly stop. Any thread.
  std::function<void(const Error&)> on_fatal = [](const Error&) {};
  // How long a node that leaves its cluster still serves, so that load balancers notice it. Any thread.
  std::function<std::chrono::milliseconds()> leave_notice = [] {
    return std::chrono::milliseconds(0);
  };
  // For the status of the cluster. Any thread; must not block.
  std::function<ProcessDescription()> describe_process = [] { return ProcessDescription(); };
  ProbePort probe_port{};  // Null: the ports of other nodes are not checked.
  // The newest cluster version that the node understands. With peer::Versions::min it behaves like the previous release.
  std::uint32_t version = peer::Versions().max;
  // The catalog's leader stores the running time so often, and at least hourly (meta/running_time.h).
  std::chrono::microseconds running_time_tick = std::chrono::hours(1);
  // The cluster version rises by itself after so much running time since the last node was upgraded.
  std::chrono::microseconds may_go_back_for = std::chrono::days(3);
  LogMode log_mode = LogMode::kRaft;
  bool accept_damaged_wal = false;  // kv::RocksDbOptions
  objects::ObjectStoreOptions objects{};
  txn::TransactionManagerOptions transactions{};
  // Objects that no reference has needed for so much running time are removed.
  std::chrono::microseconds prune_grace = std::chrono::days(10);
  // With less space on one of its file systems, the node refuses pushes.
  std::uint64_t free_bytes_min = 64 << 20;
  std::uint64_t free_files_min = 10'000;

  // A follower begins an election after one to two times this without its leader.
  std::chrono::milliseconds election_timeout = txn::Pace::kElectionTimeout;
  // Other nodes get the replicas of a node that is away, or has a full disk, for so long.
  std::chrono::milliseconds replace_after = std::chrono::minutes(10);
  // Of all copies of partitions to this node together. 0: no limit.
  std::uint64_t copy_bytes_per_second = 0;
  // Reads are served for so long after the node has lost a majority (readiness/stale_reads.h).
  std::chrono::seconds stale_reads{0};
  // All packs are read against their checksums so often (0: never), and so fast.
  std::chrono::microseconds scrub_interval = std::chrono::weeks(1);
  std::uint64_t scrub_bytes_per_second = 16 << 20;

  // Partitions open at once. Beyond, the one that was unused for longest is closed; if all are in
  // use, FindRepository() of a closed one is refused with kResourceExhausted.
  std::size_t open_partitions_max = 4096;
  // So many repositories are opened or deleted at once, each on a thread of the storage pool: at
  // most half of them, so that the others continue applying.
  int openings_max = 1;
  std::chrono::nanoseconds idle_close_after = std::chrono::minutes(5);

  // Objects applied are made durable, so that logs can be truncated, after that time or that many
  // bytes of log.
  std::chrono::nanoseconds sync_interval = std::chrono::seconds(5);
  std::size_t sync_bytes = 64 << 20;
};

}  // namespace quorate::cluster
