// GroupSurvey gathers what the nodes that can be reached know of all groups: who their members are, and
// who leads them. No node has a replica of every group, and the catalog's descriptors may be old.
//
// Safe from any thread. Everything blocks.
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

// A group, as one of its replicas knows it. A node without a replica reports only `too_large_for`.
struct SurveyedGroup {
  PartitionId partition;
  std::vector<NodeId> voters{};
  std::vector<NodeId> learners{};
  NodeId leader{};  // That runs; 0 if the group has none.
  Lsn known_at{};   // Of reports about one group, that with the highest one has the members.
  std::uint64_t bytes = 0;    // Of its largest replica. 0 if all are small.
  std::uint64_t shared = 0;   // The part of them that a node with relatives stores only once.
  PartitionId family{};       // Catalog::FindFirstOrigin(), if it shares anything.
  NodeId too_large_for{};     // A node that has given up its copy for lack of space.
  bool leader_stays = false;  // Balancer does not move its leadership.

  bool HasMember(NodeId node) const {
    return std::ranges::find(voters, node) != voters.end() ||
           std::ranges::find(learners, node) != learners.end();
  }
};

using Groups = std::map<PartitionId, SurveyedGroup>;

// The nodes of the voters. In a joint configuration the group still needs those that leave, so they count.
std::vector<NodeId> DecidingNodes(const consensus::ConfState& members);

// Adds what another node reports.
void MergeReports(std::vector<SurveyedGroup> reports, Groups& groups);

// kConflict: most voters of a group that has a member on `node` are not `alive`. Its members could not be
// changed, and if `node` were given up, the group could never decide again. `group` names it in the
// message.
Status CheckCanLose(const SurveyedGroup& report, const std::string& group, NodeId node,
                    const std::vector<NodeId>& alive);

class GroupSurvey {
 public:
  // All references outlive it.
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

  // A group is missing if none of its replicas can be reached.
  Groups Ask() const;
  Groups AskAbout(const std::set<PartitionId>& partitions) const;
  // Asks this node and `nodes`. kUnavailable: one of them has not answered.
  Result<Groups> AskEach(const std::vector<NodeId>& nodes,
                         const std::vector<PartitionId>& ascending) const;

  // The groups that are open anywhere, or have changed since the last call with these cursors. Nothing: any may have.
  using Cursors = std::map<NodeId, ChangeCursor>;
  std::optional<std::set<PartitionId>> AskWhichChanged(Cursors& cursors) const;
  // These replicas of this node were closed, or have another size.
  void NoteChanged(const std::vector<PartitionId>& partitions) { changes_.Add(partitions); }

  // Of every group, as above.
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
