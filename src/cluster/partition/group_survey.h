// GroupSurvey collects the members and the leader of each group from all reachable nodes. A survey
// is needed because no node has a replica of every group, and the catalog's descriptors may be out
// of date.
//
// Safe from any thread. All calls block.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/fields.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/descriptors.h"
#include "cluster/partition/changed_groups.h"
#include "cluster/partition/lagging_replicas.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/rpc/rpc_server.h"
#include "consensus/conf_state.h"
#include "peer/links.h"

namespace quorate::cluster {

// Describes a group as one of its replicas knows it. A node without a replica reports only
// `too_large_for`.
struct SurveyedGroup {
  PartitionId partition;
  std::vector<NodeId> voters{};
  std::vector<NodeId> learners{};
  NodeId leader{};  // The running leader, or 0 if the group has none.
  // Among the reports about one group, the one with the highest `known_at` supplies the members.
  Lsn known_at{};
  // The size of the group's largest replica, or 0 if all replicas are small.
  std::uint64_t bytes = 0;
  // The part of `bytes` that a node with related repositories stores only once.
  std::uint64_t shared = 0;
  PartitionId family{};  // The result of Catalog::FindFirstOrigin(), if the group shares any bytes.
  NodeId too_large_for{};     // A node that has given up its copy for lack of space.
  bool leader_stays = false;  // True if Balancer must not move the group's leadership.

  bool HasMember(NodeId node) const {
    return std::ranges::contains(voters, node) || std::ranges::contains(learners, node);
  }
};

using Groups = std::map<PartitionId, SurveyedGroup>;

// Returns the nodes of the voters. In a joint configuration the group still needs the outgoing
// voters, so they are included.
std::vector<NodeId> DecidingNodes(const consensus::ConfState& members);

// Adds the reports of another node to `groups`.
void MergeReports(std::vector<SurveyedGroup> reports, Groups& groups);

// Returns kConflict if the group has a member on `node` and most of its voters are not `alive`. The
// members of such a group cannot be changed, and if `node` were given up, the group could never
// commit again. `group` names the group in the error message.
Status CheckCanLose(const SurveyedGroup& report, const std::string& group, NodeId node,
                    const std::vector<NodeId>& alive);

class GroupSurvey {
 public:
  // The referenced objects must outlive the GroupSurvey.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    const Descriptors& descriptors;
    const LaggingReplicas& lagging;
    peer::Links& links;
  };

  explicit GroupSurvey(const Deps& deps) : deps_(deps) {}

  GroupSurvey(const GroupSurvey&) = delete;
  GroupSurvey& operator=(const GroupSurvey&) = delete;

  // Surveys all groups. The result lacks a group if none of its replicas can be reached.
  Groups Ask() const;
  Groups AskAbout(const std::set<PartitionId>& partitions) const;
  // Asks this node and `nodes`. Returns kUnavailable if one of them has not answered.
  Result<Groups> AskEach(const std::vector<NodeId>& nodes,
                         const std::vector<PartitionId>& ascending) const;

  // AskWhichChanged() returns the groups that are open on any node, or have changed since the last
  // call with these cursors. It returns `nullopt` if any group may have changed.
  using Cursors = std::map<NodeId, ChangeCursor>;
  std::optional<std::set<PartitionId>> AskWhichChanged(Cursors& cursors) const;
  // Records that these replicas of this node were closed or have changed in size.
  void NoteChanged(const std::vector<PartitionId>& partitions) { changes_.Add(partitions); }

  // Applies the free function CheckCanLose() to every group.
  Status CheckCanLose(NodeId node) const;

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  std::vector<PartitionId> ListAll() const;
  std::vector<NodeId> ListOthers() const;
  std::optional<SurveyedGroup> ReportHere(PartitionId partition) const;
  std::vector<SurveyedGroup> ListHere(const std::vector<PartitionId>& partitions) const;
  ChangedGroups ListChangedHere(const ChangeCursor& cursor) const;
  struct Survey {
    Groups groups{};
    NodeId silent{};  // One of the nodes that have not answered.
  };
  Survey AskInPieces(std::vector<NodeId> others, const std::vector<PartitionId>& ascending) const;
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
  GroupChangeLog changes_{deps_.env.random.Next() | 1};
};

}  // namespace quorate::cluster

namespace quorate {

template <>
struct Fields<cluster::SurveyedGroup> {
  static void Visit(auto& archive, auto& report) {
    archive(report.partition, report.voters, report.learners, report.leader, report.known_at,
            report.bytes, report.shared, report.too_large_for);
  }
};

}  // namespace quorate
