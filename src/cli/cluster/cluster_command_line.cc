#include "cli/cluster/cluster_command_line.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "cli/cluster/cluster_commands.h"
#include "cli/cluster/cluster_health.h"
#include "cli/cluster/cluster_replicas.h"
#include "cli/cluster/cluster_room.h"
#include "cli/cluster/cluster_status.h"
#include "cli/cluster/cluster_top.h"

namespace quorate::cli {
namespace {

constexpr const char* kRoomHelp = "Change nothing, and exit with 0 if the data would fit.";

struct ClusterArguments {
  std::uint64_t partition = 0;
  std::uint64_t node = 0;
  std::uint64_t target = 0;  // Another node.
  std::uint64_t replicas = 0;
  bool undo = false;
  bool dry_run = false;
  bool json = false;
  bool all = false;
  std::size_t rows = 10;
};

void AddClusterHealth(CommandLine& line, CLI::App& cluster) {
  auto& arguments = line.NewArguments<HealthArguments>();
  CLI::App* health =
      line.AddClientCommand(cluster, "health",
                            "Exit with 0 if all nodes answer and all repositories have their "
                            "replicas. Shows which node may be stopped.",
                            ClusterHealth, arguments);
  const std::map<std::string, std::int64_t> units = {{"s", 1}, {"m", 60}, {"h", 3600}};
  health
      ->add_option_function<std::int64_t>(
          "--wait",
          [&arguments](std::int64_t seconds) { arguments.wait = std::chrono::seconds(seconds); },
          "Wait for a good answer, for so many seconds at most, or for 10m or 1h. Without a value: "
          "300.")
      ->expected(0, 1)
      ->default_str("300")
      ->transform(CLI::AsNumberWithUnit(units).description(""))
      ->check(CLI::Range(0, 1'000'000).description(""));
  health
      ->add_option("--stop", arguments.stop,
                   "Exit with 0 if this node may be stopped now, healthy or not.")
      ->check(CLI::PositiveNumber);
  health->add_flag("--json", arguments.json, "Print the verdict and the conditions as JSON.");
}

void AddClusterReplicas(CommandLine& line, CLI::App& cluster, ClusterArguments& arguments) {
  CLI::App* replicas = line.AddClientCommand(
      cluster, "replicas",
      "Show or set the number of voters of every repository. 3 survive the failure of one "
      "node, and 5 of two.",
      [&arguments](ApiClient& c) {
        return arguments.dry_run ? CheckRoom(c, {.replicas = arguments.replicas})
                                 : ClusterReplicas(c, arguments.replicas);
      });
  CLI::Option* number =
      replicas
          ->add_option("NUMBER", arguments.replicas,
                       "5 needs five nodes that can vote, and finishes an upgrade.")
          ->check(CLI::IsMember({"3", "5"}));
  replicas->add_flag("--dry-run", arguments.dry_run, kRoomHelp)->needs(number);
}

void AddClusterReplace(CommandLine& line, CLI::App& cluster, ClusterArguments& arguments) {
  CLI::App* replace = line.AddClientCommand(
      cluster, "replace",
      "Re-replicate the data of an unreachable node now, without waiting ten minutes.",
      [&arguments](ApiClient& c) { return ClusterReplace(c, arguments.node); });
  replace->add_option("NODE", arguments.node, "The id of the node.")->required();
  CLI::App* move = line.AddClientCommand(
      cluster, "move-replica", "Move one replica to another node.", [&arguments](ApiClient& c) {
        return ClusterMoveReplica(c, arguments.partition, arguments.node, arguments.target);
      });
  move->add_option("PARTITION", arguments.partition, "Its id, as `cluster status` shows it.")
      ->required();
  move->add_option("FROM", arguments.node, "The node that has the replica.")->required();
  move->add_option("TO", arguments.target, "The node that gets it.")->required();
}

}  // namespace

CLI::App& AddClusterCommands(CommandLine& line) {
  auto& arguments = line.NewArguments<ClusterArguments>();
  CLI::App* cluster = AddGroup(line.app(), "cluster", "Monitor and manage the cluster.");
  line.AddClientCommand(
      *cluster, "init",
      "Bootstrap a new cluster. Run it once, on one node, when all nodes of `join` are waiting.",
      ClusterInit);
  CLI::App* status = line.AddClientCommand(
      *cluster, "status", "Show nodes, partitions and their leaders.",
      [&arguments](ApiClient& c) { return ClusterStatus(c, arguments.json, arguments.all); });
  status->add_flag("--json", arguments.json, "Print JSON.");
  status->add_flag("--all", arguments.all, "List every partition, also beyond 200.");
  AddClusterHealth(line, *cluster);
  AddClusterReplicas(line, *cluster, arguments);
  CLI::App* top = line.AddClientCommand(
      *cluster, "top", "Show which callers and repositories use the nodes now.",
      [&arguments](ApiClient& c) { return ClusterTop(c, arguments.json, arguments.rows); });
  top->add_flag("--json", arguments.json, "Print JSON, with up to 100 of each for every node.");
  top->add_option("--limit", arguments.rows, "So many rows of each table. Default: 10.")
      ->check(CLI::Range(1, 100));
  line.AddClientCommand(*cluster, "finalize",
                        "Finish an upgrade by raising the cluster version. All nodes must run the "
                        "new release, and cannot be downgraded afterwards.",
                        ClusterFinalize);
  CLI::App* transfer =
      line.AddClientCommand(*cluster, "transfer-leader",
                            "Transfer the leadership of a partition to another node. Balancing "
                            "leaves it there for a day.",
                            [&arguments](ApiClient& c) {
                              return ClusterTransferLeader(c, arguments.partition, arguments.node);
                            });
  transfer->add_option("PARTITION", arguments.partition, "Its id, as `cluster status` shows it.")
      ->required();
  transfer->add_option("NODE", arguments.node, "Its id.")->required();
  CLI::App* remove = line.AddClientCommand(
      *cluster, "remove-node",
      "Remove a node permanently. A running node first moves its replicas to others.",
      [&arguments](ApiClient& c) {
        if (arguments.dry_run) {
          return CheckRoom(c, {.without = arguments.node});
        }
        return arguments.undo ? ClusterKeepNode(c, arguments.node)
                              : ClusterRemoveNode(c, arguments.node);
      });
  remove->add_option("NODE", arguments.node, "Its id.")->required();
  remove->add_flag("--undo", arguments.undo, "Cancel a removal that is in progress.");
  remove->add_flag("--dry-run", arguments.dry_run, kRoomHelp)->excludes("--undo");
  CLI::App* drain = line.AddClientCommand(
      *cluster, "drain",
      "Move all leaderships and replicas away from a running node. It stays a member.",
      [&arguments](ApiClient& c) {
        return arguments.undo ? ClusterEndDrain(c, arguments.node)
                              : ClusterDrain(c, arguments.node);
      });
  drain->add_option("NODE", arguments.node, "Its id.")->required();
  drain->add_flag("--undo", arguments.undo, "End the drain.");
  AddClusterReplace(line, *cluster, arguments);
  CLI::App* discard = line.AddClientCommand(
      *cluster, "discard",
      "Delete the former replicas that a node keeps because they have pushes which their "
      "repositories lack, or because a recovery has set them aside. Their LFS files go with them, "
      "and `git clone` does not copy those: first run `git lfs fetch --all` in the clone, or "
      "`quorate export --set-aside`.",
      [&arguments](ApiClient& c) { return ClusterDiscard(c, arguments.node); });
  discard->add_option("NODE", arguments.node, "Its id.")->required();
  return *cluster;
}

}  // namespace quorate::cli
