#include "cli/cluster/cluster_status.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string_view>
#include <utility>

#include "cli/cluster/cluster_replicas.h"
#include "cli/cluster/fetch_status.h"
#include "cli/common/long_lists.h"
#include "cli/common/terminal.h"
#include "cli/integrations/mirror_commands.h"
#include "cli/lfs/bucket_commands.h"

namespace quorate::cli {
namespace {

constexpr std::uint64_t kArchivedSeconds = 15;  // Changes arrive in pieces.
constexpr std::size_t kRowsMax = 200;

std::string Gibibytes(const Json& node, const char* field) {
  const auto found = node.find(field);
  const bool known = found != node.end() && found->is_number_unsigned();
  constexpr double kGibibyte = 1 << 30;
  return known ? fmt::format("{:.1f} GiB", found->get<double>() / kGibibyte) : "-";
}

// "3:15": the replica on node 3 lacks 15 entries.
std::string Behind(const Json& partition) {
  std::string text;
  for (const Json& replica : partition.value("replicas", Json::array())) {
    const auto behind = replica.find("behind");
    if (behind != replica.end() && behind->is_number_unsigned() && *behind > 0) {
      text += (text.empty() ? "" : ",") + Text(replica, "node") + ":" + behind->dump();
    }
  }
  return text.empty() ? "-" : text;
}

void PrintNodes(const Json& nodes) {
  constexpr const char* kRow = "{:>6}  {:<24} {:<24} {:<6} {:<10} {:<8} {:<16} {}\n";
  Print(kRow, "NODE", "HTTP", "PEER", "ALIVE", "SPARE", "STATE", "RELEASE", "ZONE");
  for (const Json& node : nodes) {
    const std::string_view state = node.value("leaving", false)        ? "leaves"
                                   : node.value("drained", false)      ? "drained"
                                   : node.value("read_replica", false) ? "reads"
                                                                       : "member";
    const std::string zone = Text(node, "zone");
    Print(kRow, Text(node, "id"), Text(node, "http"), Text(node, "peer"), Text(node, "alive"),
          Gibibytes(node, "spare_bytes"), state, Text(node, "release"), zone.empty() ? "-" : zone);
  }
}

std::string MillisecondsOf(const Json& object, const char* field) {
  const Json micros = object.value(field, Json());
  return micros.is_number() ? fmt::format("{:.1f} ms", micros.get<double>() / 1000) : "unknown";
}

void PrintMeasurements(const Json& nodes) {
  const char* gap = "\n";
  for (const Json& node : nodes) {
    std::string links;
    for (const Json& link : node.value("links", Json::array())) {
      links += fmt::format("{}{} to node {}", links.empty() ? "" : ", ",
                           MillisecondsOf(link, "round_trip_micros"), Text(link, "node"));
      if (const int losses = link.value("losses", 0); losses > 0) {
        links += fmt::format(" (recent losses: {})", losses);
      }
    }
    if (!links.empty()) {
      fmt::print("{}", std::exchange(gap, ""));
      Print("On node {}: sync {}; round trip {}.\n", LabelOfNode(node),
            MillisecondsOf(node, "sync_micros"), links);
    }
    for (const Json& handicap : node.value("handicaps", Json::array())) {
      Print("  It leaves leading to others: {}.\n", Text(handicap, "what"));
    }
  }
}

void PrintPartitionHeads() {
  Print("\n{:>9}  {:>6}  {:<10} {:<10} {:>10}  {:<10} {:<6} {}\n", "PARTITION", "LEADER", "VOTERS",
        "LEARNERS", "APPLIED", "BEHIND", "FENCED", "REPOSITORIES");
}

void PrintPartition(const Json& partition) {
  Print("{:>9}  {:>6}  {:<10} {:<10} {:>10}  {:<10} {:<6} {}\n", Text(partition, "id"),
        Text(partition, "leader"), List(partition, "voters"), List(partition, "learners"),
        Text(partition, "applied"), Behind(partition), Text(partition, "fenced"),
        partition.value("id", 0) == 1 ? "(catalog)" : List(partition, "repositories"));
}

// Reads them in pages unless the status has them all.
Status VisitPartitions(ApiClient& client, const Json& status, const ItemVisitor& visit) {
  if (!ListsAllPartitions(status)) {
    return ForEachPartition(client, visit);
  }
  for (const Json& partition : MemberOf(status, "partitions")) {
    visit(partition);
  }
  return Ok();
}

// Of many partitions it shows the catalog and the first ones that have a condition.
void PrintSummary(const Json& partitions, const Json& health) {
  std::set<std::uint64_t> with_condition;
  for (const Json& partition : MemberOf(health, "partitions")) {
    with_condition.insert(NumberOf(partition, "id"));
  }
  std::size_t shown = 0;
  std::size_t affected = 0;
  for (const Json& partition : partitions) {
    const bool has_condition = with_condition.contains(NumberOf(partition, "id"));
    affected += has_condition ? CountOf(partition) : 0;
    if (shown == 0 || (has_condition && shown < kRowsMax)) {
      PrintPartition(partition);
      ++shown;
    }
  }
  const std::uint64_t all = CountPartitions(partitions);
  Print("\n{} partitions, {} of them in trouble. {} are not shown; `--all` lists them.\n", all,
        affected, all - shown);
}

void PrintCopies(const Json& partitions) {
  for (const Json& partition : partitions) {
    for (const Json& replica : partition.value("replicas", Json::array())) {
      if (const auto copy = replica.find("copy"); copy != replica.end()) {
        Print("\ncopying partition {} from node {} to node {}: {} of {} MiB\n",
              Text(partition, "id"), Text(*copy, "from"), Text(replica, "node"),
              copy->value("bytes_done", std::uint64_t{0}) >> 20,
              copy->value("bytes", std::uint64_t{0}) >> 20);
      }
    }
  }
}

void PrintShortage(const Json& partitions) {
  const auto is_short = [](const Json& partition) {
    return partition.value("replicas_missing", 0) > 0;
  };
  if (const auto count = CountPartitions(partitions, is_short); count > 0) {
    Print("\n{} of {} partitions are short of replicas.\n", count, CountPartitions(partitions));
  }
}

void PrintEvents(const Json& nodes) {
  const char* gap = "\n";
  for (const Json& node : nodes) {
    for (const Json& event : node.value("events", Json::array())) {
      fmt::print("{}", std::exchange(gap, ""));
      Print("{}  Node {} {}.\n", EventTime(event), Text(node, "id"), Text(event, "what"));
    }
  }
}

void PrintReasons(std::string_view title, const Json& reasons) {
  constexpr std::size_t kNamed = 5;
  for (std::size_t i = 0; i < std::min(reasons.size(), kNamed); ++i) {
    Print("{}: {} ({}).\n", title, Text(reasons[i], "what"), Text(reasons[i], "reason"));
  }
  if (reasons.size() > kNamed) {
    Print("{}: {} more.\n", title, reasons.size() - kNamed);
  }
}

void PrintRestoreTests(const Json& archive) {
  if (!archive.contains("rehearsals")) {
    return;
  }
  const Json& tests = archive.at("rehearsals");
  const Json failing = tests.value("failing", Json::array());
  const Json without_space = tests.value("without_room", Json::array());
  const std::size_t unproven =
      tests.value("pending", std::size_t{0}) + failing.size() + without_space.size();
  const auto days = std::chrono::ceil<std::chrono::days>(
                        std::chrono::seconds(tests.value("oldest_seconds", std::int64_t{0})))
                        .count();
  const std::string age = days > 1 ? fmt::format("{} days", days) : "day";
  if (tests.value("interval_seconds", std::int64_t{0}) == 0) {
    Print("Restores are not rehearsed.\n");
  } else if (unproven == 0) {
    Print("The restore of every repository was rehearsed within the last {}.\n", age);
  } else {
    Print("{} {} yet to pass a rehearsal. Any others passed within the last {}.\n", unproven,
          unproven == 1 ? "repository has" : "repositories have", age);
  }
  PrintReasons("Cannot be restored", failing);
  PrintReasons("No space to rehearse", without_space);
  if (archive.value("not_expired", Json()).is_string()) {
    Print("Old files do not expire: {}.\n", Text(archive, "not_expired"));
  }
}

}  // namespace

std::string DescribeVersion(const Json& status) {
  std::string text = fmt::format("Cluster version {}.", Text(status, "version"));
  const Json finalization = status.value("version_rise", Json());
  if (!finalization.is_object()) {
    return text + "\n";
  }
  const std::string to = Text(finalization, "to");
  const Json held_back_by = finalization.value("held_back_by", Json::array());
  if (held_back_by.empty()) {
    text += fmt::format(
        " It rises to {} at {} UTC, or with `quorate cluster finalize`. Until then the nodes can "
        "go "
        "back to the former release.\n",
        to, EventTime(finalization));
  } else {
    text += fmt::format(
        " It rises to {} three days after the last node was upgraded, if all nodes run.\n", to);
  }
  for (const Json& behind : held_back_by) {
    text += fmt::format("Node {} {}.\n", Text(behind, "node"), Text(behind, "reason"));
  }
  text += fmt::format("These protections wait for version {}:\n", to);
  for (const Json& protection : finalization.value("waiting", Json::array())) {
    text += fmt::format("  {}\n", protection.get<std::string>());
  }
  return text;
}

std::string DescribeScrubbing(const Json& status, std::chrono::system_clock::time_point now) {
  constexpr const char* kSince = "scrubbed_since_unix_micros";
  std::chrono::hours oldest(0);
  for (const Json& node : status.value("nodes", Json::array())) {
    if (!node.value(kSince, Json()).is_number()) {
      return fmt::format(
          "\nThe age of the oldest check of packs is unknown: node {} has not reported a complete "
          "one.\n",
          Text(node, "id"));
    }
    const std::chrono::microseconds since(node.at(kSince).get<std::int64_t>());
    oldest =
        std::max(oldest, std::chrono::ceil<std::chrono::hours>(now.time_since_epoch() - since));
  }
  return fmt::format("\nAll packs were checked within the last {}.\n",
                     oldest.count() > 1 ? fmt::format("{} hours", oldest.count()) : "hour");
}

Status ClusterStatus(ApiClient& client, bool json, bool all) {
  const Json document = QUORATE_TRY(FetchCluster(client, {.mirrors = true, .health = !json}));
  if (json) {
    return PrintJsonWithList(document, "partitions", [&](const ItemVisitor& visit) {
      return VisitPartitions(client, document, visit);
    });
  }
  const Json partitions = document.value("partitions", Json::array());
  PrintNodes(document.value("nodes", Json::array()));
  PrintPartitionHeads();
  if (all || CountPartitions(partitions) <= kRowsMax) {
    QUORATE_TRY(VisitPartitions(client, document, PrintPartition));
  } else {
    PrintSummary(partitions, MemberOf(document, "health"));
  }
  PrintCopies(partitions);
  PrintShortage(partitions);
  if (document.value("nodes", Json::array()).size() > 1) {
    Print("\n");
    PrintReplicas(document);
  }
  PrintMeasurements(document.value("nodes", Json::array()));
  PrintEvents(document.value("nodes", Json::array()));
  fmt::print("{}", DescribeScrubbing(document, std::chrono::system_clock::now()));
  if (document.contains("mirrors")) {
    PrintMirrorSummary(document.at("mirrors"));
  }
  if (document.contains("lfs_bucket")) {
    PrintLfsBucketSummary(client);
  }
  if (const auto archive = document.find("archive"); archive != document.end()) {
    Print("\n{}\n", DescribeArchive(*archive));
    PrintRestoreTests(*archive);
  }
  Print("\nCluster id {}.\n", Text(document, "id"));
  fmt::print("{}", DescribeVersion(document));
  for (const Json& advice : document.value("advice", Json::array())) {
    Print("\n{}\n", advice.get<std::string>());
  }
  return Ok();
}

std::string DescribeArchive(const Json& archive) {
  constexpr std::uint64_t kMinute = 60;
  const auto behind = archive.value("behind_seconds", std::uint64_t{0});
  if (!archive.value("failing", Json::array()).empty()) {
    return "The archive is not complete.";
  }
  if (!archive.value("rehearsals", Json::object()).value("failing", Json::array()).empty()) {
    return "The archive has failed a rehearsal.";
  }
  if (const Json unknown = archive.value("unknown", Json()); unknown.is_string()) {
    return fmt::format("The state of the archive is unknown: {}.", unknown.get<std::string>());
  }
  return behind < kArchivedSeconds ? "The archive is up to date."
         : behind < 2 * kMinute
             ? fmt::format("The archive lacks the changes of the last {} seconds.", behind)
             : fmt::format("The archive lacks the changes of the last {} minutes.",
                           behind / kMinute);
}

}  // namespace quorate::cli
