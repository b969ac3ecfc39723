#include "http/api/cluster_api.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "archive/contents/restore_test_index.h"
#include "base/bytes.h"
#include "base/host_port.h"
#include "cluster/cluster_admin.h"
#include "cluster/recovery/recovery_file.h"
#include "health/checks.h"
#include "health/verdict.h"
#include "http/api/mirror_api.h"
#include "http/common/json_request.h"
#include "http/transport/uri.h"
#include "offload/lfs_bucket.h"

namespace quorate::http {
namespace {

// A summary lists so many partitions with each condition. `quorate cluster status` shows as many rows.
constexpr std::size_t kListedInSummary = 200;

Json DescribeLinks(const std::vector<cluster::LinkDescription>& links) {
  Json list = Json::array();
  for (const cluster::LinkDescription& link : links) {
    Json ports = Json::array();
    for (const cluster::PortDescription& port : link.ports) {
      ports.push_back(
          {{"protocol", port.protocol}, {"address", port.address}, {"reachable", port.reachable}});
    }
    list.push_back(
        {{"node", link.node.value},
         {"round_trip_micros", link.round_trip ? Json(link.round_trip->count()) : Json()},
         {"losses", link.losses},
         {"flapping", link.flapping},
         {"ports", std::move(ports)}});
  }
  return list;
}

Json DescribeDisk(const std::optional<cluster::DiskDescription>& disk) {
  return disk ? Json{{"used_bytes", disk->used_bytes}, {"free_bytes", disk->free_bytes}} : Json();
}

Json DescribeNode(const cluster::NodeDescription& node) {
  Json events = Json::array();
  for (const cluster::NodeEvent& event : node.events) {
    events.push_back({{"time_unix_micros", event.time}, {"what", event.what}});
  }
  Json handicaps = Json::array();
  for (const cluster::Handicap& handicap : node.handicaps) {
    handicaps.push_back({{"kind", handicap.kind}, {"what", handicap.what}});
  }
  const cluster::ReplicaFindings findings = node.findings.value_or(cluster::ReplicaFindings());
  return {{"id", node.id.value},
          {"http", node.http_address},
          {"peer", node.peer_address},
          {"zone", node.zone},
          {"outside_leader_zones", node.outside_leader_zones},
          {"release", node.process ? Json(node.process->release) : Json()},
          {"alive", node.alive},
          {"stopping", node.process && node.process->stopping},
          {"leaving", node.leaving},
          {"drained", node.drained},
          {"read_replica", node.read_replica},
          {"hold", node.hold},
          {"unanswered", node.unanswered},
          {"handicaps", std::move(handicaps)},
          {"sync_micros", node.sync_time ? Json(node.sync_time->count()) : Json()},
          {"links", DescribeLinks(node.links)},
          {"join", OrNull(node.joins)},
          {"spare_bytes", OrNull(node.spare_bytes)},
          {"disk", DescribeDisk(node.disk)},
          {"fenced_partitions", IdsJson(node.fenced)},
          {"damaged_partitions", node.findings ? Json(IdsJson(findings.damaged)) : Json()},
          {"kept_partitions", node.findings ? Json(IdsJson(findings.kept)) : Json()},
          {"disputed_partitions", node.findings ? Json(IdsJson(findings.disputed)) : Json()},
          {"scrubbed_since_unix_micros", OrNull(findings.checked)},
          {"unreachable", node.unreachable ? Json(IdsJson(*node.unreachable)) : Json()},
          {"events", std::move(events)}};
}

Json DescribeReplica(const cluster::ReplicaDescription& replica) {
  Json json = {
      {"node", replica.node.value}, {"votes", replica.votes}, {"behind", OrNull(replica.behind)}};
  if (replica.copy) {
    json["copy"] = {{"from", replica.copy->from.value},
                    {"bytes_done", replica.copy->bytes_done},
                    {"bytes", replica.copy->bytes}};
  }
  return json;
}

Json DescribePartition(const cluster::PartitionDescription& partition) {
  Json move;
  if (partition.move) {
    move = {{"from", partition.move->from.value}, {"to", partition.move->to.value}};
  }
  Json json = {{"id", partition.id.value},
               {"leader", partition.leader.value},
               {"voters", IdsJson(partition.voters)},
               {"learners", IdsJson(partition.learners)},
               {"applied", partition.applied.value},
               {"fenced", partition.fenced},
               {"repositories", partition.repositories},
               {"available", partition.available},
               {"majority", partition.majority},
               {"replicas_missing", partition.replicas_missing},
               {"replicas", ArrayJson(partition.replicas, DescribeReplica)},
               {"move", std::move(move)}};
  if (partition.count > 1 || partition.sleeps) {
    json["count"] = partition.count;
    json["sleeps"] = partition.sleeps;
  }
  return json;
}

Result<Json> DescribePageOfPartitions(const cluster::Node& node, const PageQuery& query) {
  const cluster::PartitionPage page =
      QUORATE_TRY(node.admin().DescribePartitionsAfter(query.after, query.limit));
  return Json{{"partitions", ArrayJson(page.partitions, DescribePartition)},
              {"next", page.next ? Json(page.next->value) : Json()}};
}

Json DescribeFinalization(const cluster::FinalizationDescription& finalization) {
  Json held_back_by = Json::array();
  for (const cluster::NodeBehind& behind : finalization.held_back_by) {
    held_back_by.push_back({{"node", behind.node.value}, {"reason", behind.reason}});
  }
  return {{"to", finalization.to},
          {"time_unix_micros", OrNull(finalization.time)},
          {"held_back_by", std::move(held_back_by)},
          {"waiting", finalization.waiting}};
}

Json ReasonsJson(const archive::RestoreTestSummary::Reasons& reasons) {
  Json list = Json::array();
  for (const auto& [what, reason] : reasons) {
    list.push_back({{"what", what}, {"reason", reason}});
  }
  return list;
}

// The status must also answer while this node cannot read the meta partition.
void AddRestoreTests(const Result<archive::RestoreTestSummary>& restore_tests, Json& json) {
  if (!restore_tests) {
    json["unknown"] = restore_tests.error().message();
    return;
  }
  json["not_expired"] = NullIfEmpty(restore_tests->not_expired);
  json["rehearsals"] = {{"interval_seconds", restore_tests->interval.count()},
                        {"oldest_seconds", restore_tests->oldest.count()},
                        {"pending", restore_tests->pending},
                        {"failing", ReasonsJson(restore_tests->failing)},
                        {"without_room", ReasonsJson(restore_tests->without_space)}};
}

Json DescribeCluster(const cluster::ClusterDescription& cluster,
                     const Result<archive::RestoreTestSummary>& restore_tests) {
  Json transfers = Json::array();
  for (const cluster::TransferDescription& transfer : cluster.transfers) {
    transfers.push_back({{"partition", transfer.partition.value},
                         {"from", transfer.from.value},
                         {"bytes_done", transfer.bytes_done},
                         {"bytes", transfer.bytes}});
  }
  Json json = {{"nodes", ArrayJson(cluster.nodes, DescribeNode)},
               {"partitions", ArrayJson(cluster.partitions, DescribePartition)},
               {"transfers", std::move(transfers)},
               {"version", cluster.version},
               {"id", HexEncode(cluster.id)}};
  json["replicas"] = cluster.replicas;
  json["version_rise"] =
      cluster.finalization ? DescribeFinalization(*cluster.finalization) : Json();
  if (cluster.archive) {
    json["archive"] = {{"behind_seconds", cluster.archive->seconds},
                       {"failing", ReasonsJson(cluster.archive->failing)},
                       {"unknown", NullIfEmpty(cluster.archive->unknown)},
                       {"nodes_without", IdsJson(cluster.without_archive)}};
    AddRestoreTests(restore_tests, json["archive"]);
  }
  return json;
}

// The table of nodes lacks the addresses of a node that stands alone, and may have an old one of this node.
void AddOwnAddresses(const Frontend& frontend, cluster::ClusterDescription& cluster) {
  const HttpOptions& options = frontend.options;
  for (cluster::NodeDescription& node : cluster.nodes) {
    if (node.id == frontend.services.deps.node.id()) {
      const std::string& host = options.public_host.empty() ? options.host : options.public_host;
      node.http_address = options.advertised.empty() ? JoinHostPort(host, frontend.port.load())
                                                     : options.advertised;
    }
    // A single node without the option has a default address, but does not listen there.
    if (node.peer_address.empty() || (cluster.nodes.size() == 1 && options.peer_address.empty())) {
      node.peer_address = options.peer_address;
    }
  }
}

Result<NodeId> NodeOf(const Request& request) {
  const std::optional<std::uint64_t> number = ParseNumber(request.arguments[0]);
  return number ? Result<NodeId>(NodeId{*number})
                : Error(Code::kInvalidArgument, "a node id must be a number");
}

}  // namespace

Result<Json> ShowCluster(Request& request) {
  const std::optional<PageQuery> page = QUORATE_TRY(request.QueryPage());
  const bool is_summary = QUORATE_TRY(request.QueryFlag("summary"));
  const bool judges = QUORATE_TRY(request.QueryFlag("health"));
  const bool has_mirrors = QUORATE_TRY(request.QueryFlag("mirrors", /*fallback=*/true));
  if (is_summary ? page.has_value() : judges) {
    return Error(Code::kInvalidArgument,
                 is_summary ? "a summary has no pages" : "health=true needs summary=true");
  }
  cluster::Node& node = request.node();
  if (page) {
    return DescribePageOfPartitions(node, *page);
  }
  cluster::ClusterDescription cluster =
      QUORATE_TRY(is_summary ? node.admin().SummarizeCluster(kListedInSummary)
                             : node.admin().DescribeCluster());
  const Frontend& frontend = request.frontend;
  AddOwnAddresses(frontend, cluster);
  const Result<archive::RestoreTestSummary> restore_tests =
      cluster.archive
          ? frontend.deps.restore_tests->Summarize(frontend.services.deps.clock.WallUnix())
          : archive::RestoreTestSummary();
  Json json = DescribeCluster(cluster, restore_tests);
  const cluster::Conditions conditions = health::FindConditions(
      cluster, restore_tests ? *restore_tests : archive::RestoreTestSummary());
  health::AddConditions(cluster, conditions, json);
  if (judges) {
    json["health"] = health::DescribeVerdict(cluster, conditions);
  }
  if (const offload::LfsBucket* const bucket = request.services.deps.lfs_bucket;
      bucket != nullptr && !bucket->target().empty()) {
    json["lfs_bucket"] = bucket->target();
  }
  if (Json mirrors = has_mirrors ? SummarizeMirrors(request) : Json(); !mirrors.is_null()) {
    json["mirrors"] = std::move(mirrors);
  }
  return json;
}

Result<Json> ReportInitialized(Request& /*request*/) {
  return Json{{"founded", false}, {"nodes", 0}};
}

Result<Json> TransferLeadership(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::ParseAny(request.body));
  const PartitionId partition{QUORATE_TRY(json.RequiredCount("partition"))};
  const NodeId node{QUORATE_TRY(json.RequiredCount("node"))};
  QUORATE_TRY(request.node().admin().TransferLeadership(partition, node));
  return Json{{"partition", partition.value}, {"leader", node.value}};
}

Result<Json> MoveReplica(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::ParseAny(request.body));
  const PartitionId partition{QUORATE_TRY(json.RequiredCount("partition"))};
  const NodeId from{QUORATE_TRY(json.RequiredCount("from"))};
  const NodeId to{QUORATE_TRY(json.RequiredCount("to"))};
  QUORATE_TRY(request.node().admin().MoveReplica(partition, from, to));
  return Json{{"partition", partition.value}, {"from", from.value}, {"to", to.value}};
}

Result<Json> SetReplicas(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"replicas"}));
  const std::uint64_t replicas = QUORATE_TRY(json.RequiredCount("replicas"));
  QUORATE_TRY(request.node().admin().SetReplicas(replicas));
  return Json{{"replicas", replicas}};
}

Result<Json> Finalize(Request& request) {
  const cluster::FinalizeReport done = QUORATE_TRY(request.node().admin().Finalize());
  return Json{{"before", done.before}, {"version", done.version}};
}

Result<Json> ShowRecovery(Request& request) {
  Json summaries = Json::array();
  for (const std::string& summary : QUORATE_TRY(request.node().admin().AskForRecovery())) {
    summaries.push_back(Json::parse(summary));
  }
  return Json{{"summaries", std::move(summaries)}};
}

Result<Json> BeginRecovery(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::ParseAny(request.body));
  std::vector<NodeId> survivors;
  for (const std::uint64_t node : QUORATE_TRY(json.RequiredCounts("survivors"))) {
    survivors.push_back(NodeId{node});
  }
  if (survivors.empty()) {
    return Error(Code::kInvalidArgument, "\"survivors\" must list node ids");
  }
  const std::vector<cluster::HistoryChoice> choices = QUORATE_TRY(cluster::ParseChoices(
      QUORATE_TRY(json.Texts("histories")).value_or(std::vector<std::string>())));
  const std::string id =
      QUORATE_TRY(request.node().admin().BeginRecovery(std::move(survivors), choices));
  return Json{{"id", HexEncode(id)}};
}

Result<Json> ShowRecoveryResult(Request& request) {
  Json nodes = Json::array();
  for (const auto& [node, report] : request.node().admin().DescribeRecovery()) {
    if (!report) {
      nodes.push_back({{"id", node.value}, {"error", report.error().message()}});
      continue;
    }
    Json set_aside = Json::array();
    for (const cluster::RecoveryReport::SetAside& one : report->set_aside) {
      set_aside.push_back({{"partition", one.partition.value},
                           {"repository", one.repository},
                           {"path", one.path},
                           {"unchosen", one.unchosen}});
    }
    Json differences = Json::array();
    for (const cluster::RecoveryReport::Difference& one : report->differences) {
      differences.push_back(
          {{"partition", one.partition.value}, {"repository", one.repository}, {"what", one.what}});
    }
    nodes.push_back({{"id", node.value},
                     {"set_aside", std::move(set_aside)},
                     {"unchecked", report->unchecked},
                     {"differences", std::move(differences)}});
  }
  return Json{{"nodes", std::move(nodes)}};
}

Result<Json> ShowNode(Request& request) {
  const NodeId node = QUORATE_TRY(NodeOf(request));
  const cluster::NodeLoad load = QUORATE_TRY(request.node().admin().DescribeLoad(node));
  Json waits = Json::array();
  for (const cluster::RemovalWait& wait : load.waits_for) {
    waits.push_back({{"reason", wait.reason}, {"repositories", wait.repositories}});
  }
  return Json{{"id", node.value},
              {"replicas", load.replicas},
              {"bytes", load.bytes},
              {"shared_bytes", load.shared_bytes},
              {"leads", load.leads},
              {"replicas_can_move", load.replicas_can_move},
              {"waits_for", std::move(waits)}};
}

Result<Json> ShowRoom(Request& request) {
  constexpr std::uint64_t kNumberMax = ~std::uint64_t{0};
  const NodeId without{QUORATE_TRY(request.QueryNumber("without", 0, 1, kNumberMax))};
  const std::uint64_t replicas = QUORATE_TRY(request.QueryNumber("replicas", 0, 1, kNumberMax));
  const cluster::RoomForecast room =
      QUORATE_TRY(request.node().admin().ForecastRoom(without, replicas));
  return Json{{"bytes", room.bytes},
              {"missing_bytes", room.missing_bytes},
              {"short_nodes", IdsJson(room.short_nodes)},
              {"unknown_nodes", IdsJson(room.unknown_nodes)},
              {"unknown_repositories", room.unknown_repositories}};
}

Result<Json> ChangeNodeWith(const Request& request,
                            Status (cluster::ClusterAdmin::*change)(NodeId)) {
  const NodeId node = QUORATE_TRY(NodeOf(request));
  QUORATE_TRY((request.node().admin().*change)(node));
  return Json{{"node", node.value}};
}

Result<Json> DiscardKept(Request& request) {
  const NodeId node = QUORATE_TRY(NodeOf(request));
  const std::size_t replicas = QUORATE_TRY(request.node().admin().DiscardKept(node));
  return Json{{"node", node.value}, {"replicas", replicas}};
}

}  // namespace quorate::http
