// The checks turn the description of a cluster into its conditions. All functions are pure.
#pragma once

#include <string>

#include "archive/contents/restore_test_records.h"
#include "cluster/common/condition.h"
#include "cluster/common/descriptions.h"

namespace quorate::health {

// Returns the conditions that the nodes have raised, and those that only the whole description shows. The most urgent
// come first.
cluster::Conditions FindConditions(const cluster::ClusterDescription& cluster,
                                   const archive::RestoreTestSummary& restore_tests);

// Returns Condition::subject for a node.
std::string SubjectOf(NodeId node);
// Returns a label such as "2 (git3.example.org:7081)", because an id alone does not identify a machine.
std::string LabelOf(const cluster::NodeDescription& node);
// Returns the name of the partition's repository, or "the catalog".
std::string NameOf(const cluster::PartitionDescription& partition);
// Returns whether the node has sent its report. A node that is connected may still be starting.
bool Answers(const cluster::NodeDescription& node);

}  // namespace quorate::health
