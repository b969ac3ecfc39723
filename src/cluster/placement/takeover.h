// Takeover lets a node with a new data directory replace its former id (docs/decisions/0076).
//
//   1. Another member advertises this node's name. No node reaches it, and most voters of the catalog report that.
//   2. This node marks it as replaced, so its groups move their replicas. It is a member again if it returns.
//   3. Once each repository with a vote there has moved it or has one here, this node marks it as removed.
//
// Until step 3 the former disk can return, so placement gives this node only the votes of that id (FindNamesakes()).
//
// A node takes over only from the ids that had its name when it joined, and from those that joined under that name later.
// The second kind undoes a takeover. A member that moves to the name of another one replaces none (docs/decisions/0086).
//
// Each step is derived from the catalog and a NameRecord, so a restart continues with the next one.
// One thread at a time may call it. Calls block, and Poll() also waits for other nodes.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/common/node_events.h"
#include "cluster/disk/local_records.h"
#include "cluster/disk/name_record.h"
#include "cluster/liveness/peer_table.h"
#include "cluster/meta/node_table.h"
#include "cluster/partition/group_survey.h"
#include "peer/links.h"

namespace quorate::cluster {

// Returns whether HOST:PORT identifies one node. An IP address or `localhost` does not, because it
// passes from one node to the next.
bool IsNameOfNode(std::string_view address);

// Maps each full node that shares its name to the other nodes with that name. Such nodes are the
// two sides of a takeover that can still be undone.
using Namesakes = std::map<NodeId, std::vector<NodeId>>;
Namesakes FindNamesakes(const NodeTable::Nodes& nodes);

// Returns kUnavailable if the group may still need the disk of `former`. `replicas` is the number
// of voters that the group keeps.
Status CheckHasLeft(const SurveyedGroup& group, NodeId former, NodeId successor,
                    std::size_t replicas);

class Takeover {
 public:
  // The referenced objects must outlive the Takeover.
  struct Deps {
    NodeId self;
    std::string address;  // The address that this node advertises.
    const NodeEnv& env;
    kv::Store& store;
    const LocalRecords& records;
    NodeEvents& events;
    NodeTable& nodes;
    txn::TransactionManager& meta;
    const PeerTable& peers;
    const GroupSurvey& survey;
    const peer::Links& links;
  };
  explicit Takeover(Deps deps) : deps_(std::move(deps)) {}

  bool has_name() const { return IsNameOfNode(deps_.address); }
  // Decides which of the ids with this node's name it may take over from. REQUIRES: the catalog has passed a read barrier.
  Status FollowName();
  // Returns the ids that FollowName() has selected, except for those that this node can reach.
  // Removed ids are included.
  NodeTable::Nodes ListFormerIds() const;

  // Takes the next step. Must be called twice a second. Step 3 surveys all groups, so it waits
  // until `has_caught_up` is true.
  Status Poll(bool has_caught_up);

 private:
  struct Absence {
    std::chrono::nanoseconds due;  // The time of the next step.
    std::chrono::nanoseconds pause = std::chrono::milliseconds(500);
    std::string reason{};  // The reason that was logged last.
  };

  bool IsMissedByMost(NodeId former) const;
  Status Replace(NodeId former);
  Status RemoveIfEmptied(NodeId former);

  const Deps deps_;
  std::optional<NameRecord> name_;  // FollowName() sets this record.
  std::map<NodeId, Absence> absences_;
};

}  // namespace quorate::cluster
