// Flush writes the recent objects as one pack into objects/pack, where Git finds them.
//
// Safe from any thread: one caller writes at a time, and the others wait. Flush syncs nothing, because the log keeps
// the entries until a sync of the file system has covered the pack.
#pragma once

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"

namespace quorate::objects::internal {

struct StoreContext;

class Flush {
 public:
  explicit Flush(StoreContext& context) : context_(context) {}

  // Writes all objects that are in memory at the time of the call. Returns the newest log entry whose objects Run() has
  // ever written. The objects stay readable in memory until their pack is readable.
  Result<Lsn> Run();

 private:
  StoreContext& context_;
  Mutex mutex_;  // The mutex is held while a pack is written.
  Lsn newest_;
};

}  // namespace quorate::objects::internal
