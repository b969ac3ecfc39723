#include "sim/cluster/bugs.h"

#include <algorithm>
#include <array>

#include "cluster/common/unsafe_options.h"

namespace quorate::sim {
namespace {

using cluster::mistakes;
using cluster::NodeOptions;

constexpr auto kBugs = std::to_array<StoryBug>({
    {"early-acknowledgement", "committed is said when the leader has appended the entry", 10,
     [](StoryOptions& options) {
       options.plant = [](NodeOptions& node) {
         node.transactions.testing.acknowledge_at_append = true;
       };
     }},
    {"read-at-anybody", "a follower answers reads without asking the leader", 10,
     [](StoryOptions& options) {
       options.plant = [](NodeOptions& node) { node.transactions.testing.read_locally = true; };
     }},
    {"applied-twice", "a forwarded write that is repeated is taken for a new one", 200,
     [](StoryOptions& options) {
       options.busy = true;
       options.lossy = true;
       options.plant = [](NodeOptions& node) {
         node.transactions.testing.forget_transaction_ids = true;
       };
     }},
    {"prune-beside-pushes", "objects are removed although a push has come to need them", 60,
     [](StoryOptions& options) {
       options.busy = true;
       options.often = "prune";
       mistakes.drop_wanted_objects = true;
     }},
    {"push-beside-prune", "a push builds on objects that were removed since it was checked", 150,
     [](StoryOptions& options) {
       options.busy = true;
       options.often = "prune";
       options.plant = [](NodeOptions& node) {
         node.transactions.testing.forget_point_reads = true;
       };
     }},
    {"lost-lfs-file", "the bytes of an acknowledged LFS file are removed", 10,
     [](StoryOptions& /*options*/) { mistakes.sweep_recorded_lfs_files = true; }},
    {"pruned-lfs-file", "an LFS file is pruned although a branch points to it", 40,
     [](StoryOptions& options) {
       options.often = "prune";
       mistakes.prune_needed_lfs_files = true;
     }},
    {"two-lock-owners", "a lock replaces one that was taken meanwhile", 40,
     [](StoryOptions& options) {
       options.busy = true;
       options.plant = [](NodeOptions& node) { node.transactions.testing.forget_new_locks = true; };
     }},
    {"old-copy", "a copy of the state takes the place of a replica that has newer entries", 40,
     [](StoryOptions& options) {
       options.often = "late-copy";
       options.plant = [](NodeOptions& node) { node.copy_bytes_per_second = 10'000; };
       mistakes.install_old_copies = true;
     }},
    {"unarchived-deletion", "a deletion does not wait for the archive", 200,
     [](StoryOptions& options) {
       options.archives = true;
       options.often = "delete";
       mistakes.delete_unarchived = true;
     }},
    {"foreign-history", "the archive of one history is continued with another one", 100,
     [](StoryOptions& options) {
       options.archives = true;
       options.often = "two-histories";
       mistakes.continue_any_archive = true;
     }},
    {"unarchived-sleeper", "a repository that sleeps is taken for archived", 200,
     [](StoryOptions& options) {
       options.archives = true;
       options.often = "archive-away";
       mistakes.overlook_sleepers = true;
     }},
    {"lost-webhook", "a webhook that has failed is not sent again", 20,
     [](StoryOptions& options) {
       options.archives = true;
       mistakes.give_up_webhooks = true;
     }},
    {"removed-replica", "a replica that its group has removed stays, and asks for votes", 10,
     [](StoryOptions& /*options*/) { mistakes.keep_removed_replicas = true; }},
    {"old-directory", "an old directory says that a repository does not exist", 40,
     [](StoryOptions& options) {
       options.often = "create";
       mistakes.trust_old_directory = true;
     }},
    {"stuck-directory", "a node goes on with a directory that cannot catch up", 40,
     [](StoryOptions& options) {
       options.often = "long-cut";
       mistakes.keep_old_directory = true;
     }},
    {"old-disk", "a node takes part with an old copy of its disk", 40,
     [](StoryOptions& options) {
       options.often = "old-disk";
       mistakes.accept_old_disks = true;
     }},
    {"lost-address", "a node that has moved is not found again", 40,
     [](StoryOptions& options) {
       options.often = "move";
       mistakes.ignore_addresses = true;
     }},
    {"unwell-leader", "a node with a wrong clock goes on leading", 40,
     [](StoryOptions& options) {
       options.often = "clock";
       mistakes.lead_when_unwell = true;
     }},
    {"time-goes-back", "an entry has the time of a clock that was set back", 40,
     [](StoryOptions& options) {
       options.often = "clock";
       options.plant = [](NodeOptions& node) { node.transactions.testing.trust_the_clock = true; };
     }},
    {"filled-disk", "a node with a full disk goes on storing entries", 40,
     [](StoryOptions& options) {
       options.often = "full-disk";
       mistakes.never_rest = true;
     }},
    {"needed-rests", "a node with a full disk does not help a group that needs it", 40,
     [](StoryOptions& options) {
       options.often = "full-disk";
       mistakes.always_rest = true;
     }},
    {"left-behind", "a sleeping group leaves a member without its last entries", 40,
     [](StoryOptions& options) {
       options.often = "sleep";
       mistakes.forget_left_behind = true;
     }},
    {"lost-source", "a group stands still while a member waits for the copy of a lost leader", 40,
     [](StoryOptions& options) {
       options.often = "lost-source";
       mistakes.wait_for_lost_source = true;
     }},
    {"never-asleep", "idle groups stay open", 40,
     [](StoryOptions& options) {
       options.often = "sleep";
       options.plant = [](NodeOptions& node) { node.idle_close_after = std::chrono::hours(1); };
     }},
    {"never-replaced", "a node that stays away keeps its replicas", 40,
     [](StoryOptions& options) {
       options.often = "stay-away";
       options.plant = [](NodeOptions& node) { node.replace_after = std::chrono::hours(1); };
     }},
    {"never-repaired", "a damaged replica stays as it is", 40,
     [](StoryOptions& options) {
       options.often = "damage";
       mistakes.keep_damaged_replicas = true;
     }},
    {"unchecked-copy", "a copy takes packs without checking them", 60,
     [](StoryOptions& options) {
       options.often = "rot";
       mistakes.install_unchecked = true;
     }},
    {"one-disk", "a new group counts only on the nodes that run", 60,
     [](StoryOptions& options) {
       options.often = "drained-create";
       mistakes.begin_alone = true;
     }},
    {"deleted-alive", "only the directory knows of a deletion", 60,
     [](StoryOptions& options) {
       options.often = "split-delete";
       mistakes.delete_without_entry = true;
     }},
    {"renamed-away", "a node drops its replica when a name leaves the directory", 10,
     [](StoryOptions& options) {
       options.often = "rename";
       mistakes.drop_renamed = true;
     }},
    {"half-fork", "a fork can be found before it is whole", 60,
     [](StoryOptions& options) {
       options.often = "fork";
       mistakes.show_unfinished_forks = true;
     }},
    {"missed-fork", "a replica stores a fork whose objects it lacks", 60,
     [](StoryOptions& options) {
       options.often = "missed-fork";
       mistakes.store_missed_forks = true;
     }},
    {"two-histories", "replicas go on with different histories", 60,
     [](StoryOptions& options) {
       options.often = "two-histories";
       mistakes.leave_entries_unlinked = true;
     }},
    {"recovered-intact", "a recovery takes the replicas of a group that needs none", 60,
     [](StoryOptions& options) {
       options.often = "recover";
       mistakes.recover_intact_groups = true;
     }},
    {"endless-removal", "sleeping groups stay on the leaving one of two nodes", 60,
     [](StoryOptions& options) {
       options.often = "replace";
       mistakes.wake_only_among_usable = true;
     }},
});

}  // namespace

std::span<const StoryBug> StoryBugs() {
  return kBugs;
}

const StoryBug* FindStoryBug(std::string_view name) {
  const auto at = std::ranges::find(kBugs, name, &StoryBug::name);
  return at == kBugs.end() ? nullptr : &*at;
}

}  // namespace quorate::sim
