// UnsafeOptions injects bugs into the repack, so that tests can show that they detect them (base/injected_bug.h).
#pragma once

namespace quorate::objects::internal {

struct UnsafeOptions {
#ifndef QUORATE_NO_INJECTED_BUGS
  bool skip_pack_sync = false;       // A new pack takes its name before it is on disk.
  bool publish_index_first = false;  // Git finds a new pack before it is there.
  // The repack also merges packs that the redo may have to install again.
  bool repack_needed_packs = false;
  bool index_replaced_packs = false;  // The multi-pack-index names packs that will be removed.
  bool ignore_readers = false;  // The repack removes packs that a running process may rely on.
  bool keep_leftovers = false;  // The repack keeps the temporary files of a run that was killed.
#endif
};

}  // namespace quorate::objects::internal
