// GroupSurvey gathers what the nodes that can be reached know of all groups: who their members are, and
// who leads them. No node has a replica of every group, and the catalog's descriptors may be old.
//
// Safe from any thread. Everything blocks.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/fields.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/descriptors.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/rpc/rpc_server.h"
#include "consensus/conf_state.h"
#include "peer/links.h"

namespace quorate::cluster {

// A group, as one of its replicas knows it.
struct SurveyedGroup {
  PartitionId partition;
  std::vector<NodeId> voters{};
  std::vector<NodeId> learners{};
  NodeId leader{};  // That runs; 0 if the group has none.
  Lsn known_at{};   // Of reports about one group, that with the highest one has the members.
  std::uint64_t bytes = 0;    // Of a large replica's objects. Only with AddSizes().
  bool stays = false;         // Balancer moves none of its replicas.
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
    peer::Links& links;
  };

  explicit GroupSurvey(const Deps& deps) : deps_(deps) {}

  GroupSurvey(const GroupSurvey&) = delete;
  GroupSurvey& operator=(const GroupSurvey&) = delete;

  // Answers the call kListGroups: the groups that have a replica here.
  std::string Answer() const;

  // A group is missing if none of its replicas can be reached.
  Groups Ask() const;
  // Answers the call kListSizes.
  std::string AnswerSizes() const { return EncodeFields(deps_.records.sizes()); }
  // Each of a group's replicas knows about how large all of them are. Nodes of earlier releases do not answer.
  void AddSizes(Groups& groups) const;
  // Of every group, as above.
  Status CheckCanLose(NodeId node) const;

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  std::vector<SurveyedGroup> ListHere() const;
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
};

}  // namespace quorate::cluster

namespace quorate {

template <>
struct Fields<cluster::SurveyedGroup> {
  static void Visit(auto& archive, auto& report) {
    archive(report.partition, report.voters, report.learners, report.leader, report.known_at);
  }
};

}  // namespace quorate
