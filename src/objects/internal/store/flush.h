// Flush: writes the recent objects as one pack, where git finds them.
//
// Safe from any thread; one at a time writes, the others wait. Nothing is synced: the log keeps the
// entries until a sync of the file system has covered the pack.
#pragma once

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"

namespace quorate::objects::internal {

struct StoreContext;

class Flush {
 public:
  explicit Flush(StoreContext& context) : context_(context) {}

  // After Ok() all objects that were recent at the call are in files. Returns the newest entry
  // whose objects Run() ever wrote. The objects stay readable in memory until their pack is.
  Result<Lsn> Run();

 private:
  StoreContext& context_;
  Mutex mutex_;  // Held while a pack is written.
  Lsn newest_;
};

}  // namespace quorate::objects::internal
