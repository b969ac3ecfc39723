// UnsafeOptions lists the bugs that tests can inject into the nodes of this process, to show that
// each is noticed (base/injected_bug.h, sim/cluster/bugs.h). Each comment describes the wrong
// behaviour.
#pragma once

#include "base/injected_bug.h"

namespace quorate::cluster {

struct UnsafeOptions {
#ifndef QUORATE_NO_INJECTED_BUGS
  bool install_old_copies = false;  // A copy takes the place of a replica that has newer entries.
  bool keep_removed_replicas = false;  // A replica that its group has removed stays.
  // A node answers "not found" without asking whether its catalog is current.
  bool trust_old_directory = false;
  bool drop_wanted_objects = false;       // Removes objects although a push has come to need them.
  bool prune_needed_lfs_files = false;    // Removes LFS files although a blob points to them.
  bool sweep_recorded_lfs_files = false;  // Removes the bytes of LFS files that have a record.
  bool overlook_lfs_names = false;  // The collector of the LFS bucket finds no name of a copy.
  bool keep_old_directory = false;  // A node continues with a catalog that cannot catch up.
  bool accept_old_disks = false;    // Accepts a node that has forgotten writes.
  bool ignore_addresses = false;    // Looks for nodes only where the catalog lists them.
  bool lead_when_unwell = false;    // A node leads with a slow or full disk, or with a wrong clock.
  bool never_rest = false;          // A replica stores entries on a full disk.
  // A replica stores no entries on a full disk, even if the group needs them stored.
  bool always_rest = false;
  bool forget_left_behind = false;  // Wakes no group for a member that lacks entries.
  bool take_no_detour = false;      // Sends nothing around a cut link.
  // A node counts as away since its link was cut, although a detour works.
  bool forget_detours = false;
  bool keep_damaged_replicas = false;
  bool take_over_any = false;    // A member takes over from each id that has its name.
  bool fill_successors = false;  // A node gets any votes before its former id is removed.
  // A copy waits for its lost source, although another node leads now.
  bool wait_for_lost_source = false;
  bool install_unchecked = false;       // A copy takes packs without checking them.
  bool begin_alone = false;             // A new group counts only on the nodes that run.
  bool place_on_read_replicas = false;  // A read replica counts as any other node.
  bool overlook_renames = false;        // A read replica holds what its prefixes covered before.
  bool show_unfinished_forks = false;   // The record of a fork does not name its origin.
  bool delete_without_entry = false;    // Only the catalog knows of a deletion.
  bool store_missed_forks = false;  // A replica stores the entry of a fork whose objects it lacks.
  bool wake_only_among_usable = false;  // With one usable node, no sleeping group leaves the other.
  bool recover_intact_groups = false;   // A recovery leaves every group one voter.
  bool delete_unarchived = false;       // A deletion does not wait for the archive.
  bool continue_any_archive = false;    // A writer does not compare the archive with its history.
  bool overlook_sleepers = false;  // The archiver assumes that a closed repository is archived.
  bool give_up_webhooks = false;   // A delivery that has failed is not repeated.
  bool drop_renamed = false;       // A node mistakes a name that leaves the catalog for a deletion.
  bool list_known_refs = false;    // ls-refs has no read barrier, like the capabilities.
  bool rename_first_attempts = false;   // Only the repeats of a forwarded push have its id.
  bool drop_late_read_answers = false;  // A read counts only the answer to its newest question.
  bool answer_behind_syncs =
      false;                    // A follower's heartbeat answers and questions wait for its disk.
  bool fixed_timeouts = false;  // Elections and requests do not wait longer for slow nodes.
  bool owe_nothing = false;     // A node that has started does not wait for its votes and replicas.
#endif
};

// A test changes these options before it opens the first node.
inline UnsafeOptions injected_bugs;

}  // namespace quorate::cluster
