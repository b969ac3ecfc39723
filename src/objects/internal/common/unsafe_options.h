// Ways to join packs wrongly, for the tests that show that they are noticed (base/injected_bug.h).
#pragma once

namespace quorate::objects::internal {

struct UnsafeOptions {
#ifndef QUORATE_NO_INJECTED_BUGS
  bool skip_pack_sync = false;        // A new pack takes its name before it is on disk.
  bool publish_index_first = false;   // Git finds a new pack before it is there.
  bool join_needed_packs = false;     // Also packs that a start may have to install again.
  bool index_replaced_packs = false;  // The multi-pack-index names packs that will be removed.
  bool ignore_readers = false;        // Removes packs that a running process may rely on.
  bool keep_leftovers = false;        // Of a run that was killed.
#endif
};

}  // namespace quorate::objects::internal
