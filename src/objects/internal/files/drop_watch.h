// DropWatch: whether the packs that are installed while a DropPlan exists need one of its objects.
//
// Small packs are looked at as they come. Larger ones are only noted, because that would delay their push. Safe from
// any thread.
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

  // These are installed.
  void OnObjects(git::ObjectFormat format, const std::vector<git::UnpackedObject>& objects);
  // The pack with this name in objects/pack.
  void OnPack(const std::string& name);

  // Those noted since the last call.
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
