// NodeCapacity knows how much data each node of the cluster has, and how much more fits on its disks. Nodes
// ask one another now and then.
//
// Safe from any thread. The space on this node's disks is that of DiskGuard's last sample, so only Refresh() blocks.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/fields.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/disk/disk_guard.h"
#include "cluster/disk/local_records.h"
#include "cluster/rpc/rpc_server.h"
#include "env/wait.h"
#include "peer/links.h"

namespace quorate::cluster {

struct NodeSpace {
  std::uint64_t held = 0;  // The bytes of the objects in the node's large replicas.
  // The number of bytes that can be written before the node refuses pushes, or nullopt if it is
  // unknown.
  std::optional<std::uint64_t> spare{};

  friend bool operator==(const NodeSpace&, const NodeSpace&) = default;
};
using NodeSpaceMap = std::map<NodeId, NodeSpace>;

// Weights has the share of the new replicas that each node should get, compared with others. A node
// that is not listed has the weight 1. The weight 0 means that the node has no space: an existing
// group places no replica there, and a new group chooses it last.
using Weights = std::map<NodeId, double>;

// Returns the amount of free space beyond which more space makes no difference: ten times what a
// node holds on average. So the size of disks counts only once they are filled to some extent.
std::uint64_t PlentyOfSpace(const NodeSpaceMap& rooms);

// Weighs the nodes for a new replica of `bytes` bytes. A node with more space gets a higher weight,
// and a node on which the replica does not fit gets 0. Choosing simply the node with the most space
// would overload it, because all groups of a lost node choose at the same time.
//
// The relatives of the replica on a node may have some of its bytes `present` already. Such a node
// is preferred according to the bytes that it saves.
Weights WeighRooms(const NodeSpaceMap& rooms, std::uint64_t bytes,
                   const std::map<NodeId, std::uint64_t>& present = {});

class NodeCapacity {
 public:
  // All dependencies outlive the NodeCapacity.
  struct Deps {
    const DiskGuard& guard;
    const LocalRecords& records;
    peer::Links& links;
  };

  explicit NodeCapacity(const Deps& deps) : deps_(deps) {}

  NodeCapacity(const NodeCapacity&) = delete;
  NodeCapacity& operator=(const NodeCapacity&) = delete;

  // Asks the other nodes for their space, without waiting. Call it every few seconds.
  void AskOthers() { static_cast<void>(SendQuestions()); }
  // Asks the other nodes for their space, and waits for the answers.
  void Refresh();
  // Sets the number of bytes of former replicas that a copy may hard-link, and that therefore count
  // as free space. Each copy checks what it really needs.
  void SetReusable(std::uint64_t bytes) { reusable_ = bytes; }
  // Answers the call kFreeSpace.
  std::string Answer() const { return EncodeFields(Here()); }

  // Returns the space of this node, and that of the others as they last reported it.
  NodeSpaceMap List() const;

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  struct Heard {
    Mutex mutex;
    NodeSpaceMap rooms QUORATE_GUARDED_BY(mutex);
  };

  std::vector<env::Future<bool>> SendQuestions();
  NodeSpace Here() const;

  const Deps deps_;
  std::atomic<std::uint64_t> reusable_ = 0;
  // The callbacks of calls share this state, because an answer may arrive late.
  const std::shared_ptr<Heard> heard_ = std::make_shared<Heard>();
};

}  // namespace quorate::cluster

namespace quorate {

template <>
struct Fields<cluster::NodeSpace> {
  static void Visit(auto& archive, auto& space) { archive(space.held, space.spare); }
};

}  // namespace quorate
