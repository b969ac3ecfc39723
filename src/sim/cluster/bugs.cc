#include "sim/cluster/bugs.h"

#include <algorithm>
#include <array>

#include "cluster/common/unsafe_options.h"

namespace quorate::sim {
namespace {

using cluster::injected_bugs;
using cluster::NodeOptions;

constexpr auto kBugs = std::to_array<ClusterBug>({
    {"early-acknowledgement", "committed is said when the leader has appended the entry", 10,
     [](ClusterRunOptions& options) {
       options.inject = [](NodeOptions& node) {
         node.transactions.testing.acknowledge_at_append = true;
       };
     }},
    {"read-at-anybody", "a follower answers reads without asking the leader", 10,
     [](ClusterRunOptions& options) {
       options.inject = [](NodeOptions& node) { node.transactions.testing.read_locally = true; };
     }},
    {"unconfirmed-fetch", "neither the capabilities nor the references have a barrier", 40,
     [](ClusterRunOptions& options) {
       options.busy = true;
       injected_bugs.list_known_refs = true;
     }},
    {"unnamed-attempt", "the repeat of a forwarded push cannot find its first attempt", 100,
     [](ClusterRunOptions& options) {
       options.busy = true;
       injected_bugs.rename_first_attempts = true;
     }},
    {"old-lfs-record", "an upload trusts the record of a file that was removed", 60,
     [](ClusterRunOptions& options) {
       options.busy = true;
       options.inject = [](NodeOptions& node) {
         node.transactions.testing.trust_known_lfs_records = true;
       };
     }},
    {"voting-read-replica", "placement takes a read replica for any other node", 30,
     [](ClusterRunOptions& options) {
       options.read_replicas = true;
       injected_bugs.place_on_read_replicas = true;
     }},
    {"stale-read-replica", "a read replica answers reads without asking the leader", 30,
     [](ClusterRunOptions& options) {
       options.read_replicas = true;
       options.inject = [](NodeOptions& node) { node.transactions.testing.read_locally = node.read_replica; };
     }},
    {"held-after-rename", "read replicas do not follow a rename", 80,
     [](ClusterRunOptions& options) {
       options.read_replicas = true;
       options.often = "rename";
       injected_bugs.overlook_renames = true;
     }},
    {"applied-twice", "a forwarded write that is repeated is taken for a new one", 200,
     [](ClusterRunOptions& options) {
       options.busy = true;
       options.lossy = true;
       options.inject = [](NodeOptions& node) {
         node.transactions.testing.forget_transaction_ids = true;
       };
     }},
    {"prune-beside-pushes", "objects are removed although a push has come to need them", 20,
     [](ClusterRunOptions& options) {
       options.often = "prune-race";
       injected_bugs.drop_wanted_objects = true;
     }},
    {"push-beside-prune", "a push builds on objects that were removed since it was checked", 20,
     [](ClusterRunOptions& options) {
       options.often = "prune-race";
       options.inject = [](NodeOptions& node) {
         node.transactions.testing.forget_point_reads = true;
       };
     }},
    {"lost-lfs-file", "the bytes of an acknowledged LFS file are removed", 10,
     [](ClusterRunOptions& /*options*/) { injected_bugs.sweep_recorded_lfs_files = true; }},
    {"pruned-lfs-file", "an LFS file is pruned although a branch points to it", 40,
     [](ClusterRunOptions& options) {
       options.often = "prune";
       injected_bugs.prune_needed_lfs_files = true;
     }},
    {"deleted-lfs-copy", "the bucket loses a copy that a repository names", 10,
     [](ClusterRunOptions& options) {
       options.lfs_bucket = true;
       injected_bugs.overlook_lfs_names = true;
     }},
    {"two-lock-owners", "a lock replaces one that was taken meanwhile", 40,
     [](ClusterRunOptions& options) {
       options.busy = true;
       options.inject = [](NodeOptions& node) {
         node.transactions.testing.forget_new_locks = true;
       };
     }},
    {"old-copy", "a copy of the state takes the place of a replica that has newer entries", 40,
     [](ClusterRunOptions& options) {
       options.often = "late-copy";
       options.inject = [](NodeOptions& node) { node.copy_bytes_per_second = 10'000; };
       injected_bugs.install_old_copies = true;
     }},
    {"unarchived-deletion", "a deletion does not wait for the archive", 200,
     [](ClusterRunOptions& options) {
       options.archives = true;
       options.often = "delete";
       injected_bugs.delete_unarchived = true;
     }},
    {"foreign-history", "the archive of one history is continued with another one", 100,
     [](ClusterRunOptions& options) {
       options.archives = true;
       options.often = "two-histories";
       injected_bugs.continue_any_archive = true;
     }},
    {"unarchived-sleeper", "a repository that sleeps is taken for archived", 200,
     [](ClusterRunOptions& options) {
       options.archives = true;
       options.often = "archive-away";
       injected_bugs.overlook_sleepers = true;
     }},
    {"lost-webhook", "a webhook that has failed is not sent again", 20,
     [](ClusterRunOptions& options) {
       options.archives = true;
       injected_bugs.give_up_webhooks = true;
     }},
    {"removed-replica", "a replica that its group has removed stays, and asks for votes", 10,
     [](ClusterRunOptions& /*options*/) { injected_bugs.keep_removed_replicas = true; }},
    {"old-directory", "an old catalog says that a repository does not exist", 40,
     [](ClusterRunOptions& options) {
       options.often = "create";
       injected_bugs.trust_old_directory = true;
     }},
    {"stuck-directory", "a node goes on with a catalog that cannot catch up", 40,
     [](ClusterRunOptions& options) {
       options.often = "long-cut";
       injected_bugs.keep_old_directory = true;
     }},
    {"old-disk", "a node takes part with an old copy of its disk", 40,
     [](ClusterRunOptions& options) {
       options.often = "old-disk";
       injected_bugs.accept_old_disks = true;
     }},
    {"lost-address", "a node that has moved is not found again", 40,
     [](ClusterRunOptions& options) {
       options.often = "move";
       injected_bugs.ignore_addresses = true;
     }},
    {"unwell-leader", "a node with a wrong clock goes on leading", 40,
     [](ClusterRunOptions& options) {
       options.often = "clock";
       injected_bugs.lead_when_unwell = true;
     }},
    {"time-goes-back", "an entry has the time of a clock that was set back", 300,
     [](ClusterRunOptions& options) {
       options.often = "clock";
       options.inject = [](NodeOptions& node) { node.transactions.testing.trust_the_clock = true; };
     }},
    {"filled-disk", "a node with a full disk goes on storing entries", 40,
     [](ClusterRunOptions& options) {
       options.often = "full-disk";
       injected_bugs.never_rest = true;
     }},
    {"needed-rests", "a node with a full disk does not help a group that needs it", 40,
     [](ClusterRunOptions& options) {
       options.often = "full-disk";
       injected_bugs.always_rest = true;
     }},
    {"left-behind", "a sleeping group leaves a member without its last entries", 40,
     [](ClusterRunOptions& options) {
       options.often = "sleep";
       injected_bugs.forget_left_behind = true;
     }},
    {"lost-source", "a group stands still while a member waits for the copy of a lost leader", 40,
     [](ClusterRunOptions& options) {
       options.often = "lost-source";
       injected_bugs.wait_for_lost_source = true;
     }},
    {"never-asleep", "idle groups stay open", 40,
     [](ClusterRunOptions& options) {
       options.often = "sleep";
       options.inject = [](NodeOptions& node) { node.idle_close_after = std::chrono::hours(1); };
     }},
    {"never-replaced", "a node that stays away keeps its replicas", 40,
     [](ClusterRunOptions& options) {
       options.often = "stay-away";
       options.inject = [](NodeOptions& node) { node.replace_after = std::chrono::hours(1); };
     }},
    {"forgotten-detour", "a node counts as away since its direct link was cut", 20,
     [](ClusterRunOptions& options) {
       options.often = "long-detour";
       injected_bugs.forget_detours = true;
     }},
    {"never-repaired", "a damaged replica stays as it is", 40,
     [](ClusterRunOptions& options) {
       options.often = "damage";
       injected_bugs.keep_damaged_replicas = true;
     }},
    {"unchecked-copy", "a copy takes packs without checking them", 60,
     [](ClusterRunOptions& options) {
       options.often = "rot";
       injected_bugs.install_unchecked = true;
     }},
    {"one-disk", "a new group counts only on the nodes that run", 60,
     [](ClusterRunOptions& options) {
       options.often = "drained-create";
       injected_bugs.begin_alone = true;
     }},
    {"deleted-alive", "only the catalog knows of a deletion", 60,
     [](ClusterRunOptions& options) {
       options.often = "split-delete";
       injected_bugs.delete_without_entry = true;
     }},
    {"renamed-away", "a node drops its replica when a name leaves the catalog", 10,
     [](ClusterRunOptions& options) {
       options.often = "rename";
       injected_bugs.drop_renamed = true;
     }},
    {"half-fork", "a fork can be found before it is whole", 60,
     [](ClusterRunOptions& options) {
       options.often = "fork";
       injected_bugs.show_unfinished_forks = true;
     }},
    {"missed-fork", "a replica stores a fork whose objects it lacks", 60,
     [](ClusterRunOptions& options) {
       options.often = "missed-fork";
       injected_bugs.store_missed_forks = true;
     }},
    {"two-histories", "replicas go on with different histories", 60,
     [](ClusterRunOptions& options) {
       options.often = "two-histories";
       options.inject = [](NodeOptions& node) { node.transactions.testing.leave_entries_unlinked = true; };
     }},
    {"recovered-intact", "a recovery takes the replicas of a group that needs none", 20,
     [](ClusterRunOptions& options) {
       options.often = "recover-some";
       injected_bugs.recover_intact_groups = true;
     }},
    {"endless-removal", "sleeping groups stay on the leaving one of two nodes", 60,
     [](ClusterRunOptions& options) {
       options.often = "replace";
       injected_bugs.wake_only_among_usable = true;
     }},
    {"short-grace", "objects are pruned after five days", 10,
     [](ClusterRunOptions& options) {
       options.year = true;
       options.inject = [](NodeOptions& node) { node.prune_grace = std::chrono::days(5); };
     }},
    {"long-grace", "objects are pruned after twenty days", 10,
     [](ClusterRunOptions& options) {
       options.year = true;
       options.inject = [](NodeOptions& node) { node.prune_grace = std::chrono::days(20); };
     }},
    {"rare-scrubbing", "packs are scrubbed every third week", 10,
     [](ClusterRunOptions& options) {
       options.year = true;
       options.inject = [](NodeOptions& node) { node.scrub_interval = std::chrono::weeks(3); };
     }},
    {"late-read-answer", "a read drops an answer that took longer than it waited", 40,
 [](ClusterRunOptions& options) {
 options.grey = true;
 options.often = "far-node";
injected_bugs.drop_late_read_answers = true;
}},
    {"behind-syncs", "heartbeat answers wait for slow syncs, and elections do not", 40,
 [](ClusterRunOptions& options) {
 options.grey = true;
 options.often = "slow-volumes";
injected_bugs.answer_behind_syncs = true;
injected_bugs.fixed_timeouts = true;
}},
    {"fixed-timeouts", "nothing waits longer for slow nodes", 40,
 [](ClusterRunOptions& options) {
 options.grey = true;
 options.often = "slow-failover";
injected_bugs.fixed_timeouts = true;
}},
    {"ready-too-early", "a node counts as caught up without its votes and replicas", 20,
     [](ClusterRunOptions& options) {
       options.often = "roll";
       injected_bugs.owe_nothing = true;
     }},
    {"filled-successor", "a node gets any votes while its takeover can be undone", 20,
     [](ClusterRunOptions& options) {
       options.often = "undo-takeovers";
       injected_bugs.fill_successors = true;
     }},
    {"member-takes-over", "a member that moves to the name of another one replaces it", 20,
     [](ClusterRunOptions& options) {
       options.often = "borrow-name";
       injected_bugs.take_over_any = true;
     }},
    {"no-detour", "a node without a link to the leader fails its clients", 40,
 [](ClusterRunOptions& options) {
 options.grey = true;
 options.often = "cut-link";
injected_bugs.take_no_detour = true;
}},
    {"far-leader", "a far node goes on leading", 40,
 [](ClusterRunOptions& options) {
 options.grey = true;
 options.often = "far-node";
injected_bugs.lead_when_unwell = true;
}},
});

}  // namespace

std::span<const ClusterBug> ClusterBugs() {
  return kBugs;
}

const ClusterBug* FindClusterBug(std::string_view name) {
  const auto at = std::ranges::find(kBugs, name, &ClusterBug::name);
  return at == kBugs.end() ? nullptr : &*at;
}

}  // namespace quorate::sim
