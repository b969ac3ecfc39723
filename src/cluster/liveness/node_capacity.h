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
  std::uint64_t held = 0;  // The objects of its large replicas.
  std::optional<std::uint64_t>
      spare{};  // What can be written before it refuses pushes; nothing if unknown.

  friend bool operator==(const NodeSpace&, const NodeSpace&) = default;
};
using NodeSpaceMap = std::map<NodeId, NodeSpace>;

// How many of the new replicas a node should get, compared with others. A node that is not listed has 1. With 0
// it has no space: a group that exists goes without rather than there, and a new one takes it last.
using Weights = std::map<NodeId, double>;

// As much space as makes no difference: ten times what a node has on average. So the size of disks counts
// only once they are filled to some extent.
std::uint64_t PlentyOfSpace(const NodeSpaceMap& rooms);

// For a new replica of so many bytes: the more space a node has, the more of them it gets. Not simply the node with
// the most, because all groups of a lost node choose at the same time. 0: it does not fit there.
// The relatives of the replica on a node may have some of its bytes `present`. That node is preferred by what it saves.
Weights WeighRooms(const NodeSpaceMap& rooms, std::uint64_t bytes,
                   const std::map<NodeId, std::uint64_t>& present = {});

class NodeCapacity {
 public:
  // All outlive it.
  struct Deps {
    const DiskGuard& guard;
    const LocalRecords& records;
    peer::Links& links;
  };

  explicit NodeCapacity(const Deps& deps) : deps_(deps) {}

  NodeCapacity(const NodeCapacity&) = delete;
  NodeCapacity& operator=(const NodeCapacity&) = delete;

  // Every few seconds.
  void AskOthers() { static_cast<void>(SendQuestions()); }
  // The same, and waits for the answers.
  void Refresh();
  // A copy may link so many bytes of a former replica, so they count as space. Each copy checks what it really needs.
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
  const std::shared_ptr<Heard> heard_ = std::make_shared<Heard>();  // Shared with late answers.
};

}  // namespace quorate::cluster

namespace quorate {

template <>
struct Fields<cluster::NodeSpace> {
  static void Visit(auto& archive, auto& space) { archive(space.held, space.spare); }
};

}  // namespace quorate
