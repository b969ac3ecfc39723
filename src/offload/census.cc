#include "offload/census.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <utility>

#include "cluster/cluster_admin.h"
#include "cluster/recovery/recovery_report.h"
#include "env/wait.h"
#include "txn/blocking.h"

namespace quorate::offload {
namespace {

using namespace std::chrono_literals;

using Witnesses = std::map<PartitionId, std::size_t>;

// An entry that is not applied yet may be committed, and may name a copy.
Result<txn::Snapshot> Settle(cluster::Node& node, const cluster::StoredRepository& stored) {
  const env::WaitLimit limit{.timeout = 3s};
  const Error late(Code::kUnavailable, "the replica does not catch up");
  const auto repository =
      QUORATE_TRY(env::Await<Result<std::shared_ptr<cluster::Repository>>>(limit, [&](auto done) {
                    node.repositories().Find(stored.name, std::move(done));
                  }).value_or(late));
  QUORATE_TRY(repository->partition() == stored.partition ? Ok() : Status(late));
  return env::Await<Result<txn::Snapshot>>(
             limit, [&](auto done) { repository->transactions().ReadSnapshot(std::move(done)); })
      .value_or(late);
}

Result<ReplicaFiles> ReadReplica(cluster::Node& node, PartitionId partition,
                                 const Question& question) {
  const cluster::StoredRepository stored = QUORATE_TRY(node.repositories().ReadStored(partition));
  // No client finds an unfinished fork. Its creator waits for its entries, or else gives it up.
  const bool settles =
      question.settles && stored.has_unapplied && !node.catalog().IsUnfinishedFork(stored.name);
  const txn::Snapshot snapshot = settles ? QUORATE_TRY(Settle(node, stored)) : stored.snapshot;
  ReplicaFiles replica{.applied = snapshot.lsn()};
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&](const txn::LfsFile& file) {
    Tally& tally = replica.tally;
    (file.is_in_bucket() ? tally.files_in_bucket : tally.files_on_disks) += file.size > 0 ? 1 : 0;
    (file.is_in_bucket() ? tally.bytes_in_bucket : tally.bytes_on_disks) += file.size;
    if (file.is_in_bucket() && (question.lists_all || question.ids.contains(file.id))) {
      replica.in_bucket.push_back(file);
    }
    return Ok();
  }));
  return replica;
}

// Returns the number of witnesses.
std::size_t VisitAnswers(const std::map<NodeId, Answer>& answers, std::size_t index,
                         PartitionId partition, const VisitReplica& visit) {
  std::vector<const ReplicaFiles*> replicas;
  for (const auto& [node, answer] : answers) {
    if (answer.replicas[index].applied != Lsn{}) {
      replicas.push_back(&answer.replicas[index]);
    }
  }
  const auto newest = std::ranges::max_element(replicas, {}, &ReplicaFiles::applied);
  for (const ReplicaFiles* replica : replicas) {
    visit(partition, *replica, replica == *newest);
  }
  return replicas.size();
}

// All nodes read a partition at about the same time, so a replica that moves cannot slip between two answers.
Result<Witnesses> AskAbout(const cluster::Node& node, const std::vector<NodeId>& nodes,
                           std::span<const PartitionId> partitions, Question& question,
                           const VisitReplica& visit, const std::stop_token& cancelled) {
  constexpr std::size_t kPartitionsPerCall = 2000;
  Witnesses witnesses;
  while (!partitions.empty()) {
    QUORATE_TRY(cancelled.stop_requested()
                    ? Status(Error(Code::kCancelled, "the search was cancelled"))
                    : Ok());
    std::size_t count = std::min(partitions.size(), kPartitionsPerCall);
    question.partitions.assign_range(partitions.first(count));
    const std::map<NodeId, Answer> answers = QUORATE_TRY(Ask(node, nodes, question));
    for (const auto& [id, answer] : answers) {
      count = std::min(count, answer.replicas.size());
    }
    for (std::size_t i = 0; i < count; ++i) {
      witnesses[partitions[i]] = VisitAnswers(answers, i, partitions[i], visit);
    }
    partitions = partitions.subspan(count);
  }
  return witnesses;
}

// Returns the partitions that are not being deleted, and whether each is ready.
Result<std::map<PartitionId, bool>> ListCurrentPartitions(const cluster::Node& node,
                                                          const std::stop_token& cancelled) {
  std::map<PartitionId, bool> partitions;
  for (const auto& [name, record] :
       QUORATE_TRY(cluster::ReadCatalog(QUORATE_TRY(txn::AwaitSnapshot(node.meta(), cancelled))))) {
    if (record.state != cluster::CatalogRecord::State::kDeleting) {
      partitions.emplace(record.partition, record.state == cluster::CatalogRecord::State::kReady);
    }
  }
  return partitions;
}

}  // namespace

std::vector<ReplicaFiles> ReadReplicas(cluster::Node& node, const env::Clock& clock,
                                       const Question& question) {
  constexpr std::size_t kFilesPerAnswer = 100'000;
  const std::chrono::nanoseconds end = clock.Monotonic() + 5s;
  std::vector<ReplicaFiles> replicas;
  std::size_t files = 0;
  for (const PartitionId partition : question.partitions) {
    Result<ReplicaFiles> replica = ReadReplica(node, partition, question);
    files += replicas.emplace_back(replica ? *std::move(replica) : ReplicaFiles()).in_bucket.size();
    if (files >= kFilesPerAnswer || clock.Monotonic() > end) {
      break;
    }
  }
  return replicas;
}

Result<LfsIds> FindHolds(const cluster::Node& node) {
  LfsIds held;
  for (auto& [id, answer] : QUORATE_TRY(Ask(node, ListNodes(node, Asked::kVoters), {}))) {
    held.merge(answer.held);
  }
  return held;
}

// A fork may take over a name after it was read, and its origin may then drop the name before it is read. So later
// passes read the repositories that were new or unfinished in the first, and those that lacked witnesses.
Status TakeCensus(const cluster::Node& node, Question question, const VisitReplica& visit,
                  const std::stop_token& cancelled) {
  question.settles = true;
  std::set<PartitionId> known;
  env::Retry retry({.pause = 200ms, .attempts = 5, .cancelled = env::OnStop(cancelled)});
  for (bool is_first = true;; is_first = false) {
    std::map<PartitionId, bool> open = QUORATE_TRY(ListCurrentPartitions(node, cancelled));
    std::erase_if(open, [&known](const auto& one) { return known.contains(one.first); });
    const auto partitions = open | std::views::keys | std::ranges::to<std::vector>();
    const std::size_t majority = node.membership().CountReplicasKept() / 2 + 1;
    std::optional<PartitionId> doubtful;
    for (const auto& [partition, count] : QUORATE_TRY(AskAbout(
             node, ListNodes(node, Asked::kVoters), partitions, question, visit, cancelled))) {
      if (open.at(partition) && count >= majority) {
        known.insert(partition);
      } else if (open.at(partition)) {
        doubtful = partition;
      }
    }
    if (!is_first && !doubtful) {
      return Ok();
    }
    if (doubtful && !retry.Pause()) {
      return Error(Code::kUnavailable,
                   fmt::format("too few replicas of partition {} can be read", doubtful->value));
    }
  }
}

Result<std::size_t> Survey(const cluster::Node& node, Question question,
                           const VisitReplica& visit) {
  std::vector<PartitionId> partitions =
      node.catalog().ListPartitionsAfter(kMetaPartition, node.catalog().size());
  std::erase_if(partitions,
                [&node](PartitionId partition) { return node.catalog().IsDeleted(partition); });
  const Witnesses witnesses = QUORATE_TRY(
      AskAbout(node, ListNodes(node, Asked::kLiveVoters), partitions, question, visit, {}));
  return static_cast<std::size_t>(std::ranges::count(witnesses | std::views::values, 0U));
}

bool HasReplicasSetAside(const cluster::Node& node, PartitionId ignored) {
  const auto counts = [ignored](const cluster::RecoveryReport::SetAside& replica) {
    return replica.partition != kMetaPartition && replica.partition != ignored;
  };
  return std::ranges::any_of(node.admin().DescribeRecovery(), [&counts](const auto& one) {
    return !one.second || std::ranges::any_of(one.second->set_aside, counts);
  });
}

}  // namespace quorate::offload
