// DropWatch detects whether a pack that is installed while a DropPlan exists needs an object of that plan.
//
// It examines small packs as they are installed. It only notes the names of larger packs, because examining them would
// delay their push. Safe from any thread.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "git/pack/pack_reader.h"
#include "objects/internal/common/name_set.h"

namespace quorate::objects::internal {

class DropWatch {
 public:
  using Names = std::shared_ptr<const NameSet>;

  void Begin(Names names);
  void End() { Begin(nullptr); }

  // Examines the objects of a small pack that is being installed.
  void OnObjects(git::ObjectFormat format, const std::vector<git::UnpackedObject>& objects);
  // Notes that a pack with this name was installed in objects/pack.
  void OnPack(const std::string& name);

  // Returns the packs that OnPack() has noted since the last call.
  std::vector<std::string> TakePacks() {
    const MutexLock lock(mutex_);
    return std::exchange(packs_, {});
  }
  bool needed() const { return needed_; }
  void SetNeeded() { needed_ = true; }

 private:
  std::atomic<bool> watches_{false};
  std::atomic<bool> needed_{false};
  Mutex mutex_;  // Guards what follows.
  Names names_ QUORATE_GUARDED_BY(mutex_);
  std::vector<std::string> packs_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects::internal
