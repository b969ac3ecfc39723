#include "cluster/cluster_status.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/common/replica_ids.h"
#include "cluster/rpc/calls.h"
#include "cluster/status_summary.h"
#include "cluster/testing/held_calls.h"
#include "env/testing/fake_metrics.h"

namespace quorate::cluster {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr std::uint64_t kAmpleSpace = std::uint64_t{100} << 30;

class ClusterStatusTest : public testing::Test {
 protected:
  ClusterStatusTest() {
    for (const NodeId node : {NodeId{1}, NodeId{2}, NodeId{3}}) {
      cluster_.nodes.push_back({.id = node, .http_address = "", .peer_address = "", .alive = true});
      reports_[node] = {
          .groups = {}, .copies = {}, .fenced = {}, .spare_bytes = kAmpleSpace, .joins = true};
    }
    PartitionDescription partition{.id = kPartition};
    partition.voters = {NodeId{1}, NodeId{2}, NodeId{3}};
    cluster_.partitions = {partition};
  }

  void Lose(NodeId node) {
    cluster_.nodes[node.value - 1].alive = false;
    reports_.erase(node);
  }
  PartitionDescription& partition() { return cluster_.partitions.front(); }

  static constexpr PartitionId kPartition{7};
  ClusterDescription cluster_;
  NodeReports reports_;
};

class OneStatusCall final : public HeldCalls {
 public:
  explicit OneStatusCall(Result<std::string> answer) : answer_(std::move(answer)) {}

  void Call(NodeId, peer::Channel, std::string method, std::string, std::chrono::milliseconds,
            Callback<Result<std::string>> done) override {
    EXPECT_EQ(method, internal::kDescribeNode);
    std::move(done)(Result<std::string>(answer_));
  }
  NodeReports Ask() { return AskForReports(*this, {NodeId{2}}); }

 private:
  const Result<std::string> answer_;
};

TEST_F(ClusterStatusTest, OneCallDescribesANode) {
  NodeReport sent = reports_[NodeId{2}];
  sent.archive.emplace().unknown = "it starts";
  sent.faults.unreachable = std::vector{NodeId{3}};
  sent.findings.emplace().damaged = {kPartition};
  sent.process.emplace().release = "9.9";
  const NodeReport got = OneStatusCall(EncodeWholeReport(sent, {})).Ask().at(NodeId{2});
  EXPECT_THAT(got.unanswered, IsEmpty());
  EXPECT_EQ(got.spare_bytes, kAmpleSpace);
  EXPECT_EQ(got.archive.value().unknown, "it starts");
  EXPECT_EQ(got.faults.unreachable, sent.faults.unreachable);
  EXPECT_THAT(got.findings.value().damaged, ElementsAre(kPartition));
  EXPECT_EQ(got.process.value().release, "9.9");
  EXPECT_TRUE(got.health);
}

std::vector<std::string> DescribeEach(const Conditions& conditions) {
  std::vector<std::string> lines;
  for (const Condition& one : conditions) {
    lines.push_back(std::string(NameOf(one.severity)) + " " + one.code + ": " + one.text);
  }
  return lines;
}

// Release 0.4.0 has the warnings in field 2, and the errors in field 6.
TEST(ProcessDescriptionTest, ConditionsArriveUnchangedAndAlsoAsTexts) {
  const std::string bytes =
      EncodeProcess({.conditions = {{"a_b", Severity::kError, "fails", "Fix it."},
                                    {"c_d", Severity::kWarning, "warns"}}});
  const Conditions got = DecodeProcess(bytes).value().conditions;
  EXPECT_THAT(DescribeEach(got), ElementsAre("error a_b: fails", "warning c_d: warns"));
  EXPECT_EQ(got.at(0).remedy, "Fix it.");
  EXPECT_THAT(bytes, testing::StartsWith("\x12\x05warns\x32\x05"
                                         "fails"));
}

TEST(ProcessDescriptionTest, TextsWithoutCodesKeepTheirSeverity) {
  const std::string differs = "finds that the result of the recovery differs from its plan";
  const std::string bytes =
      "\x12\x05warns\x32\x05"
      "fails\x12" +
      std::string(1, static_cast<char>(differs.size())) + differs;
  EXPECT_THAT(DescribeEach(DecodeProcess(bytes).value().conditions),
              ElementsAre("error uncoded_error: fails", "warning uncoded_warning: warns",
                          "error uncoded_error: " + differs));
}

TEST_F(ClusterStatusTest, WhatTheOneCallLacksIsUnanswered) {
  OneStatusCall partial(EncodeWholeReport(reports_[NodeId{2}], {}));
  EXPECT_THAT(partial.Ask().at(NodeId{2}).unanswered, ElementsAre("damage", "process"));
  EXPECT_TRUE(OneStatusCall(std::string("unreadable")).Ask().empty());
  EXPECT_TRUE(OneStatusCall(Error(Code::kDeadlineExceeded, "late")).Ask().empty());
}

TEST_F(ClusterStatusTest, ASummaryKeepsDamagedAndLaggingPartitionsApart) {
  for (std::uint64_t id = 11; id <= 15; ++id) {
    cluster_.partitions.push_back({.id = PartitionId{id}, .voters = partition().voters});
  }
  reports_[NodeId{2}].findings.emplace().damaged = {PartitionId{12}};
  reports_[NodeId{3}].fenced = {PartitionId{13}};
  AddReports(reports_, cluster_);
  cluster_.partitions.back().replicas.back().behind = kBehindNormally + 1;
  MergeAlike(1, cluster_);
  std::map<std::uint64_t, std::size_t> counts;
  for (const PartitionDescription& one : cluster_.partitions) {
    counts[one.id.value] = one.count;
  }
  EXPECT_EQ(counts, (decltype(counts){{kPartition.value, 1}, {11, 2}, {12, 1}, {13, 1}, {15, 1}}));
}

// Node 2 has a replica of every group, and node 3 does not answer.
class GroupCalls final : public HeldCalls {
 public:
  void Call(NodeId to, peer::Channel, std::string, std::string request, std::chrono::milliseconds,
            Callback<Result<std::string>> done) override {
    const auto asked =
        DecodeFields<internal::DescribeRequest>(request).value_or(internal::DescribeRequest());
    sizes[to].push_back(asked.size());
    std::vector<GroupReport> groups;
    for (const PartitionId partition : asked) {
      groups.emplace_back().partition = partition;
    }
    std::move(done)(to == NodeId{2} ? Result<std::string>(EncodeFields(groups))
                                    : Error(Code::kDeadlineExceeded, "late"));
  }

  std::map<NodeId, std::vector<std::size_t>> sizes;
};

TEST_F(ClusterStatusTest, ManyGroupsAreAskedForInPieces) {
  std::vector<PartitionId> partitions = {kPartition};
  while (partitions.size() < 4500) {
    partitions.push_back(partitions.back().Next());
  }
  GroupCalls links;
  AskForGroups(links, NodeId{1}, partitions, reports_);
  EXPECT_THAT(links.sizes[NodeId{2}], ElementsAre(2000, 2000, 500));
  EXPECT_THAT(links.sizes[NodeId{3}], ElementsAre(2000));
  EXPECT_EQ(reports_[NodeId{2}].groups.size(), partitions.size());
  EXPECT_THAT(reports_[NodeId{3}].unanswered, ElementsAre("partitions"));
}

TEST_F(ClusterStatusTest, EachUnreadablePartIsShown) {
  NodeReport sent = reports_[NodeId{2}];
  sent.findings.emplace();
  sent.process.emplace();
  const ClusterDescription before = cluster_;
  const NodeReports others = {*reports_.find(NodeId{1}), *reports_.find(NodeId{3})};
  for (const auto& [name, topic] :
       {std::pair("describe-archive/1", "archive"),
        std::pair("describe-archive-doubt/1", "archive"), std::pair("describe-faults/1", "links"),
        std::pair("describe-findings/1", "damage"), std::pair("describe-process/1", "process"),
        std::pair("health/2", "health"), std::pair("describe/1", "everything")}) {
    auto parts =
        DecodeFields<std::map<std::string, std::string>>(EncodeWholeReport(sent, {})).value();
    parts.at(name) = "\xff";
    cluster_ = before;
    reports_ = OneStatusCall(EncodeFields(parts)).Ask();
    reports_.insert(others.begin(), others.end());
    AddReports(reports_, cluster_);
    EXPECT_THAT(cluster_.nodes[1].unanswered, ElementsAre(topic)) << name;
  }
}

TEST_F(ClusterStatusTest, TheArchiveIsUnknownWithoutTheLeaderOfTheCatalog) {
  for (auto& [node, report] : reports_) {
    report.archive.emplace();
  }
  reports_[NodeId{3}].groups.push_back({.partition = kMetaPartition,
                                        .leader = NodeId{3},
                                        .voters = partition().voters,
                                        .learners = {},
                                        .behind = {},
                                        .applied = {}});
  ClusterDescription whole = cluster_;
  AddReports(reports_, whole);
  EXPECT_EQ(whole.archive.value().unknown, "");

  Lose(NodeId{3});
  AddReports(reports_, cluster_);
  EXPECT_EQ(cluster_.archive.value().unknown, "no leader of the catalog answers");
}

TEST_F(ClusterStatusTest, ANodeThatSaysNothingOfItsArchiveIsNotTakenToHaveNone) {
  reports_[NodeId{1}].archive = reports_[NodeId{3}].archive = ArchiveDescription();
  reports_[NodeId{2}].unanswered = {"archive"};
  AddReports(reports_, cluster_);
  EXPECT_THAT(cluster_.without_archive, IsEmpty());
  EXPECT_EQ(cluster_.archive.value().unknown, "a node does not answer");
}

TEST_F(ClusterStatusTest, TheLeaderKnowsHowFarTheOthersAre) {
  partition().voters = {NodeId{1}};  // This node has an old replica.
  reports_[NodeId{2}].groups = {{.partition = kPartition,
                                 .leader = NodeId{2},
                                 .voters = {NodeId{1}, NodeId{2}},
                                 .learners = {NodeId{3}},
                                 .behind = {{NodeId{1}, 5}, {NodeId{2}, 0}, {NodeId{3}, 90}}}};
  reports_[NodeId{3}].copies = {
      {.partition = kPartition, .from = NodeId{2}, .bytes_done = 1, .bytes = 4}};
  AddReports(reports_, cluster_);

  EXPECT_EQ(partition().leader, NodeId{2});
  EXPECT_EQ(partition().replicas_missing, 1U);
  ASSERT_EQ(partition().replicas.size(), 3U);
  EXPECT_EQ(partition().replicas[0].behind, 5U);
  EXPECT_EQ(partition().replicas[2].behind, 90U);
  EXPECT_FALSE(partition().replicas[2].votes);
  ASSERT_TRUE(partition().replicas[2].copy);
  EXPECT_EQ(partition().replicas[2].copy->bytes_done, 1U);
}

TEST_F(ClusterStatusTest, AChangeOfVotersNeedsTheFormerMajorityToo) {
  consensus::ConfState members;
  members.voters = {FirstReplicaId(NodeId{1}), FirstReplicaId(NodeId{2}),
                    FirstReplicaId(NodeId{3})};
  members.voters_outgoing = {FirstReplicaId(NodeId{1}), FirstReplicaId(NodeId{2}),
                             FirstReplicaId(NodeId{4})};
  const auto is_alive = [this](NodeId node) { return reports_.contains(node); };
  ShowStalledChange(members, is_alive, partition());
  EXPECT_THAT(partition().voters, ElementsAre(NodeId{1}, NodeId{2}, NodeId{3}));

  Lose(NodeId{2});
  ShowStalledChange(members, is_alive, partition());

  AddReports(reports_, cluster_);
  EXPECT_FALSE(partition().available);
  EXPECT_THAT(partition().learners, ElementsAre(NodeId{3}));
}

TEST(ClusterMetricsTest, CountReplicasThatAreFarBehind) {
  env::FakeMetrics metrics;
  const GroupReport group{.partition = PartitionId{7},
                          .leader = NodeId{1},
                          .voters = {},
                          .learners = {},
                          .behind = {{NodeId{1}, 0}, {NodeId{2}, 100}, {NodeId{3}, 101}}};
  UpdateMetrics({group, group}, 3, metrics);
  EXPECT_EQ(metrics.Value("quorate_partitions_led"), 2);
  EXPECT_EQ(metrics.Value("quorate_replicas_behind"), 2);
  EXPECT_EQ(metrics.Value("quorate_partition_copies"), 3);
}

}  // namespace
}  // namespace quorate::cluster
