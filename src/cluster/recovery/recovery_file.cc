#include "cluster/recovery/recovery_file.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/bytes.h"
#include "base/digest.h"
#include "cluster/disk/local_records.h"

namespace quorate::cluster {
namespace {

using Json = nlohmann::json;

constexpr int kFormat = 1;
constexpr std::size_t kClusterBytes = 16;

std::string PathIn(const std::string& data) {
  return data + "/recovery";
}

Json ToJson(const std::vector<ListedRepository>& repositories, bool compared) {
  Json list = Json::array();
  for (const ListedRepository& repository : repositories) {
    list.push_back({{"partition", repository.partition.value}, {"name", repository.name}});
    if (compared) {
      list.back()["identity"] = repository.identity;
    }
  }
  return list;
}

Json ToJson(const ReplicaHistory& history) {
  return {{"marks", EncodeMarks(history.marks)},
          {"complete_from", history.complete_from.value},
          {"committed", history.committed.value},
          {"changed_unix_micros", history.changed_unix_micros},
          {"changed_by", history.changed_by}};
}

Json ToJson(const NodeSummary& summary) {
  Json replicas = Json::array();
  for (const ReplicaSummary& replica : summary.replicas) {
    Json voters = Json::array();
    for (const ReplicaId voter : replica.voters) {
      voters.push_back(voter.value);
    }
    replicas.push_back({{"partition", replica.partition.value},
                        {"replica", replica.replica.value},
                        {"term", replica.last.term.value},
                        {"lsn", replica.last.lsn.value},
                        {"voters", voters},
                        {"damage", Printable(replica.damage)}});
    if (summary.detailed) {
      replicas.back().update({{"applied", replica.applied.value},
                              {"fenced", replica.fenced},
                              {"set_aside", replica.set_aside}});
    }
    if (summary.compared) {
      replicas.back().update(
          {{"identity", replica.identity}, {"history", ToJson(replica.history)}});
    }
    if (replica.serves_damaged) {
      replicas.back()["serves_damaged"] = true;
    }
    if (replica.suspected) {
      replicas.back()["suspected"] = true;
    }
  }
  Json nodes = Json::array();
  for (const ListedNode& node : summary.nodes) {
    nodes.push_back(
        {{"id", node.node.value}, {"incarnation", node.incarnation}, {"peer", node.address}});
    if (node.read_replica) {
      nodes.back()["read_replica"] = true;
    }
  }
  Json json = {{"format", kFormat},
               {"cluster", HexEncode(summary.cluster)},
               {"node", summary.node.value},
               {"incarnation", summary.incarnation},
               {"replicas", std::move(replicas)},
               {"nodes", std::move(nodes)},
               {"repositories", ToJson(summary.repositories, summary.compared)}};
  if (summary.detailed) {
    json["detailed"] = true;
  }
  if (summary.compared) {
    json.update({{"compared", true},
                 {"unfinished", ToJson(summary.unfinished, true)},
                 {"next_partition", summary.next_partition.value}});
  }
  if (summary.knows_damage) {
    json["knows_damage"] = true;
  }
  return json;
}

// These throw what the JSON library throws if a field is missing or has another type.
std::vector<ListedRepository> RepositoriesFromJson(const Json& list) {
  std::vector<ListedRepository> repositories;
  for (const Json& one : list) {
    repositories.push_back({.partition = PartitionId{one.at("partition").get<std::uint64_t>()},
                            .name = one.at("name").get<std::string>(),
                            .identity = one.value("identity", std::uint64_t{0})});
  }
  return repositories;
}

Result<ReplicaHistory> HistoryFromJson(const Json& json) {
  std::vector<HistoryMark> marks = QUORATE_TRY(DecodeMarks(json.at("marks").get<std::string>()));
  return ReplicaHistory{.marks = std::move(marks),
                        .complete_from = Lsn{json.at("complete_from").get<std::uint64_t>()},
                        .committed = Lsn{json.at("committed").get<std::uint64_t>()},
                        .changed_unix_micros = json.at("changed_unix_micros").get<std::int64_t>(),
                        .changed_by = json.at("changed_by").get<std::string>()};
}

Result<NodeSummary> FromJson(const Json& json) {
  const auto number = [](const Json& object, const char* field) {
    return object.at(field).get<std::uint64_t>();
  };
  NodeSummary summary{.cluster = HexDecode(json.at("cluster").get<std::string>()).value_or(""),
                      .node = NodeId{number(json, "node")},
                      .incarnation = number(json, "incarnation"),
                      .replicas = {},
                      .nodes = {},
                      .repositories = RepositoriesFromJson(json.at("repositories")),
                      .detailed = json.value("detailed", false),
                      .compared = json.value("compared", false),
                      .knows_damage = json.value("knows_damage", false)};
  if (summary.compared) {
    summary.unfinished = RepositoriesFromJson(json.at("unfinished"));
    summary.next_partition = PartitionId{number(json, "next_partition")};
  }
  for (const Json& replica : json.at("replicas")) {
    ReplicaSummary& read = summary.replicas.emplace_back();
    read = {.partition = PartitionId{number(replica, "partition")},
            .replica = ReplicaId{number(replica, "replica")},
            .last = {.lsn = Lsn{number(replica, "lsn")}, .term = Term{number(replica, "term")}},
            .voters = {},
            .damage = replica.at("damage").get<std::string>(),
            .applied = Lsn{replica.value("applied", std::uint64_t{0})},
            .fenced = replica.value("fenced", false),
            .set_aside = replica.value("set_aside", false),
            .serves_damaged = replica.value("serves_damaged", false),
            .suspected = replica.value("suspected", false)};
    for (const Json& voter : replica.at("voters")) {
      read.voters.push_back(ReplicaId{voter.get<std::uint64_t>()});
    }
    if (summary.compared) {
      read.identity = number(replica, "identity");
      read.history = QUORATE_TRY(HistoryFromJson(replica.at("history")));
    }
  }
  for (const Json& node : json.at("nodes")) {
    summary.nodes.push_back({.node = NodeId{number(node, "id")},
                             .incarnation = number(node, "incarnation"),
                             .address = node.at("peer").get<std::string>(),
                             .read_replica = node.value("read_replica", false)});
  }
  return summary;
}

bool HasSuspects(const NodeSummary& summary) {
  return std::ranges::any_of(summary.replicas, [](const ReplicaSummary& replica) {
    return replica.serves_damaged || replica.suspected;
  });
}

Error OtherRelease() {
  return Error(Code::kInvalidArgument, "was written by another release");
}

}  // namespace

std::string EncodeSummary(const NodeSummary& summary) {
  return ToJson(summary).dump(1, ' ', false, Json::error_handler_t::replace);
}

Status Survivors::Add(std::string_view text) {
  try {
    const Json json = Json::parse(text);
    if (json.at("format").get<int>() != kFormat) {
      return OtherRelease();
    }
    nodes_.push_back(QUORATE_TRY(FromJson(json)));
    texts_.push_back(json.dump());
    return Ok();
  } catch (const Json::exception&) {
    return Error(Code::kInvalidArgument,
                 "is not a summary; `quorate recover summary DATA > FILE` makes one");
  }
}

Status Survivors::Choose(std::vector<HistoryChoice> choices) {
  const RecoveryPlan plan = QUORATE_TRY(PlanRecovery(nodes_, choices));
  choices_ = std::move(choices);
  chosen_.clear();
  for (const RecoveryPlan::Fork& fork : plan.forks) {
    if (fork.chosen) {
      AppendBigEndian64(chosen_, fork.partition.value);
      AppendBigEndian64(chosen_, *fork.chosen);
    }
  }
  return Ok();
}

const NodeSummary* Survivors::Find(NodeId node) const {
  const auto found = std::ranges::find(nodes_, node, &NodeSummary::node);
  return found == nodes_.end() ? nullptr : &*found;
}

std::string Survivors::cluster() const {
  std::vector<std::string> sorted = texts_;
  std::ranges::sort(sorted);
  Sha256Hasher hasher;
  for (const std::string& text : sorted) {
    hasher.Update(text);
  }
  // These members change the plan, so they change the id of the new cluster too.
  if (std::ranges::all_of(nodes_, &NodeSummary::compared)) {
    hasher.Update("compared" + chosen_);
  }
  if (std::ranges::all_of(nodes_, &NodeSummary::knows_damage) &&
      std::ranges::any_of(nodes_, HasSuspects)) {
    hasher.Update("damage");
  }
  return std::string(hasher.Finish().view().substr(0, kClusterBytes));
}

Result<std::vector<HistoryChoice>> ParseChoices(const std::vector<std::string>& texts) {
  std::vector<HistoryChoice> choices;
  choices.reserve(texts.size());
  for (const std::string& text : texts) {
    choices.push_back(QUORATE_TRY(HistoryChoice::Parse(text)));
  }
  return choices;
}

std::string EncodeRecovery(const StoredRecovery& recovery) {
  Json json = {{"format", kFormat},
               {"coordinator", recovery.coordinator.value},
               {"decided", recovery.decided},
               {"summaries", recovery.survivors.texts()}};
  for (const HistoryChoice& choice : recovery.survivors.choices()) {
    json["histories"].push_back(choice.ToString());
  }
  return json.dump(1) + "\n";
}

Result<StoredRecovery> DecodeRecovery(std::string_view text) {
  try {
    const Json json = Json::parse(text);
    if (json.at("format").get<int>() != kFormat) {
      return OtherRelease();
    }
    StoredRecovery recovery{.coordinator = NodeId{json.at("coordinator").get<std::uint64_t>()},
                            .decided = json.at("decided").get<bool>()};
    for (const Json& summary : json.at("summaries")) {
      QUORATE_TRY(recovery.survivors.Add(summary.get<std::string>()));
    }
    if (json.contains("histories")) {
      QUORATE_TRY(recovery.survivors.Choose(
          QUORATE_TRY(ParseChoices(json.at("histories").get<std::vector<std::string>>()))));
    }
    return recovery;
  } catch (const Json::exception&) {
    return Error(Code::kInvalidArgument, "is damaged");
  }
}

Result<std::optional<StoredRecovery>> LoadRecovery(const std::string& data,
                                                   env::FileSystem& files) {
  const std::string path = PathIn(data);
  if (!files.Exists(path)) {
    return std::optional<StoredRecovery>();
  }
  Result<StoredRecovery> recovery = DecodeRecovery(QUORATE_TRY(files.ReadFile(path)));
  if (!recovery) {
    return Error(Code::kCorruption, path + " " + recovery.error().message());
  }
  return std::optional<StoredRecovery>(*std::move(recovery));
}

Status SaveRecovery(const StoredRecovery& recovery, const std::string& data,
                    env::FileSystem& files) {
  // Synced before it gets its name: a power cut may not replace a promise by an empty file.
  const std::string next = PathIn(data) + ".new";
  QUORATE_TRY(files.WriteFile(next, EncodeRecovery(recovery)));
  QUORATE_TRY(files.Sync(next));
  QUORATE_TRY(files.Rename(next, PathIn(data)));
  return files.Sync(data);
}

Status RemoveRecovery(const std::string& data, env::FileSystem& files) {
  QUORATE_TRY(files.RemoveAll(PathIn(data)));
  return files.Sync(data);
}

Status FinishRecovery(const Survivors& survivors, kv::Store& store, const log::LogStore& logs,
                      env::Logger& logger) {
  LocalRecords records(store);
  QUORATE_TRY(records.Load());
  const NodeIdentity now = records.identity().value_or(NodeIdentity());
  const NodeSummary* const given = survivors.Find(now.node);
  if (given == nullptr || given->cluster != now.cluster) {
    return Ok();
  }
  // Its own logs may have grown since the summary, by entries that no other node has taken. Those of
  // chosen replicas are kept.
  const RecoveryPlan plan = QUORATE_TRY(survivors.Plan());
  QUORATE_TRY(Recover(plan, survivors.cluster(), store, logs));
  logger.Info("recovered", {{"node", now.node.value},
                            {"cluster", HexEncode(survivors.cluster())},
                            {"given_up", plan.abandoned.size()}});
  return Ok();
}

}  // namespace quorate::cluster
