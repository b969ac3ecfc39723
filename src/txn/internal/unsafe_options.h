// Mistakes that a TransactionManager can be told to make, for the tests that show that each is
// noticed (base/injected_bug.h, sim/txn/injected_bugs.h).
#pragma once

namespace quorate::txn::internal {

struct UnsafeOptions {
#ifndef QUORATE_NO_INJECTED_BUGS
  // Verification
  bool forget_point_reads = false;      // A serializable transaction's reads of single names,
  bool forget_prefix_reads = false;     // and of ranges, are not checked.
  bool forget_assertions = false;       // VerifyRef() holds whatever the reference is.
  bool forget_new_locks = false;        // A lock replaces one that was taken after its snapshot.
  bool forget_transaction_ids = false;  // A retry is admitted while its first attempt is under way.

  bool forget_term_fence = false;  // A new leader verifies before its first entry is applied.

  // The conflict window
  bool evict_behind_floor = false;    // Forgets entries without answering "snapshot too old".
  bool keep_lost_proposals = false;   // Keeps proposals in the window after a loss of leadership.
  bool forget_others_writes = false;  // Entries of another leader's are not in it.

  // Answers
  bool acknowledge_at_append = false;
  bool refuse_unknown = false;           // Answers "nothing was done" after a loss of leadership.
  bool answer_unchanged = false;         // Without a barrier.
  bool read_before_apply = false;        // A barrier's reader does not wait for its entries.
  bool read_locally = false;             // CurrentLsn() ignores that other replicas could commit.
  bool trust_known_lfs_records = false;  // An upload takes a record for current without a barrier.

  // Apply and the life of the log
  bool apply_last_twice = false;      // A start applies the last entry again.
  bool install_after_apply = false;   // References become visible before their objects.
  bool skip_object_sync = false;      // Objects are called durable, and are not.
  bool forget_config_events = false;  // The history has no changes of the configuration.

  bool forgets_checks() const {
    return forget_point_reads || forget_prefix_reads || forget_assertions || forget_new_locks;
  }
  bool leave_entries_unlinked = false;  // Replicas have no running hash to compare.
  bool trust_the_clock = false;         // An entry may have an earlier time than the one before it.
#endif
};

}  // namespace quorate::txn::internal
