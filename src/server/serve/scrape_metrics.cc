#include "server/serve/scrape_metrics.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <utility>

#include "cluster/cluster_admin.h"
#include "health/checks.h"
#include "server/process/version.h"

namespace quorate::server {
namespace {

double SecondsOf(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

double CountOpenFiles() {
  double count = 0;
  std::error_code failed;
  for (std::filesystem::directory_iterator file("/proc/self/fd", failed), end;
       !failed && file != end; file.increment(failed)) {
    ++count;
  }
  return count;
}

}  // namespace

ScrapeMetrics::ScrapeMetrics(const env::Clock& clock, env::Metrics& metrics)
    : clock_(clock), metrics_(metrics) {
  metrics_
      .GetGauge("quorate_build_info", "Always 1. The label names the release.",
                {{"version", kVersion}})
      .Set(1);
  Set("process_start_time_seconds", "When the node started, in seconds since 1970.",
      std::chrono::duration<double>(clock_.WallUnix()).count());
}

void ScrapeMetrics::Set(const char* name, const char* help, double value) {
  metrics_.GetGauge(name, help, {}).Set(value);
}

void ScrapeMetrics::Update(const cluster::Node& node, archive::RestoreTestIndex& restore_tests,
                           bool ready) {
  const MutexLock lock(mutex_);
  Set("quorate_ready", "1 if /readyz answers 200.", ready ? 1 : 0);
  Set("quorate_leaving", "1 while this node hands over its replicas to leave the cluster.",
      node.membership().FindState() == cluster::Membership::State::kLeaves ? 1 : 0);
  Set("quorate_read_replica", "1 if this node is a read replica.",
      node.membership().is_read_replica() ? 1 : 0);
  UpdateProcess();
  UpdatePeers(node.membership());
  // Each open or irregular replica costs a read of the store. With very many, that takes 2 % of the time at most.
  constexpr std::chrono::milliseconds kCheap(100);
  constexpr int kPauseFactor = 50;
  const std::chrono::nanoseconds begun = clock_.Monotonic();
  if (begun >= groups_due_) {
    const cluster::ClusterDescription cluster = node.admin().SummarizeLocally();
    UpdateGroups(cluster);
    UpdateConditions(cluster, restore_tests);
    const std::chrono::nanoseconds took = clock_.Monotonic() - begun;
    groups_due_ = took < kCheap ? begun : begun + kPauseFactor * took;
  }
}

void ScrapeMetrics::UpdateProcess() {
  rusage usage{};
  if (::getrusage(RUSAGE_SELF, &usage) == 0) {
    const double seconds =
        std::max(cpu_seconds_, SecondsOf(usage.ru_utime) + SecondsOf(usage.ru_stime));
    metrics_.GetCounter("process_cpu_seconds_total", "Processor time of the process.", {})
        .Add(seconds - std::exchange(cpu_seconds_, seconds));
  }
  double virtual_pages = 0;
  double resident_pages = 0;
  if (std::ifstream memory("/proc/self/statm"); memory >> virtual_pages >> resident_pages) {
    const auto page = static_cast<double>(::sysconf(_SC_PAGESIZE));
    Set("process_virtual_memory_bytes", "Virtual memory of the process.", virtual_pages * page);
    Set("process_resident_memory_bytes", "Resident memory of the process.", resident_pages * page);
  }
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    Set("process_open_fds", "Open file descriptors.", CountOpenFiles());
    Set("process_max_fds", "The limit of open file descriptors.",
        static_cast<double>(files.rlim_cur));
  }
}

void ScrapeMetrics::UpdatePeers(const cluster::Membership& membership) {
  using Seconds = std::chrono::duration<double>;
  auto outdated = std::exchange(peer_gauges_, {});
  decltype(outdated) current;
  const auto set = [&](const char* name, const char* help, NodeId peer, double value) {
    const env::Labels labels = {{"peer", std::to_string(peer.value)}};
    metrics_.GetGauge(name, help, labels).Set(value);
    outdated.erase(*current.emplace(name, labels).first);
  };
  cluster::NodeDescription self;
  for (const cluster::NodeDescription& one : membership.DescribeNodes()) {
    if (one.id == membership.self()) {
      self = one;
    } else if (one.sync_time) {
      set("quorate_peer_sync_seconds", "The typical sync that another node reports.", one.id,
          Seconds(*one.sync_time).count());
    }
  }
  for (const cluster::LinkDescription& link : self.links) {
    set("quorate_peer_recent_losses", "Losses of contact with another node within five minutes.",
        link.node, link.losses);
    if (link.round_trip) {
      set("quorate_peer_round_trip_seconds", "The round trip to another node.", link.node,
          Seconds(*link.round_trip).count());
    }
    if (!link.ports.empty()) {
      set("quorate_peer_ports_unreachable",
          "HTTP and gRPC ports of another node that do not answer.", link.node,
          static_cast<double>(
              std::ranges::count(link.ports, false, &cluster::PortDescription::reachable)));
    }
  }
  for (const auto& [name, labels] : outdated) {
    metrics_.RemoveGauge(name, labels);
  }
  using cluster::Handicap;
  for (const char* kind :
       {Handicap::kSlow, Handicap::kFar, Handicap::kFlapping, Handicap::kRecovering}) {
    metrics_
        .GetGauge("quorate_node_handicap",
                  "1 if this node leaves leading to others for that reason.", {{"kind", kind}})
        .Set(cluster::HasHandicap(self.handicaps, kind) ? 1 : 0);
  }
  peer_gauges_ = std::move(current);
}

void ScrapeMetrics::UpdateConditions(const cluster::ClusterDescription& cluster,
                                     archive::RestoreTestIndex& restore_tests) {
  for (auto& [labels, count] : conditions_) {
    count = 0;
  }
  const auto summary =
      cluster.archive ? restore_tests.Summarize(clock_.WallUnix()) : archive::RestoreTestSummary();
  for (const cluster::Condition& one :
       health::FindConditions(cluster, summary ? *summary : archive::RestoreTestSummary())) {
    ++conditions_[{one.code, one.severity}];
  }
  for (const auto& [labels, count] : conditions_) {
    metrics_
        .GetGauge("quorate_conditions",
                  "Conditions that this node finds without asking other nodes.",
                  {{"code", labels.first}, {"severity", cluster::NameOf(labels.second)}})
        .Set(count);
  }
}

void ScrapeMetrics::UpdateGroups(const cluster::ClusterDescription& cluster) {
  Set("quorate_nodes", "Members of the cluster.", static_cast<double>(cluster.nodes.size()));
  Set("quorate_replicas_wanted", "Voters that each repository should have: 3 or 5.",
      static_cast<double>(cluster.replicas));
  Set("quorate_nodes_unreachable", "Members that this node does not reach.",
      static_cast<double>(
          std::ranges::count(cluster.nodes, false, &cluster::NodeDescription::alive)));
  const auto count = [&cluster](auto matches) {
    std::size_t sum = 0;
    for (const cluster::PartitionDescription& one : cluster.partitions) {
      sum += matches(one) ? one.count : 0;
    }
    return static_cast<double>(sum);
  };
  Set("quorate_partitions_unavailable",
      "Partitions with a replica here of whose voters this node reaches no majority.",
      count([](const auto& one) { return !one.available; }));
  Set("quorate_partitions_short_of_replicas", "Partitions with a replica here that lack a voter.",
      count([](const auto& one) { return one.replicas_missing > 0; }));
  Set("quorate_partitions_without_leader", "Open partitions whose replica here knows no leader.",
      count([](const auto& one) { return one.leader == NodeId{}; }));
}

}  // namespace quorate::server
