// GitReaders tracks the `git` processes that read the store.
//
// A process may rely on every file that was there when it started, so a file that was replaced is
// removed only after all processes that started before have ended. Safe from any thread.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "objects/repack.h"

namespace quorate::objects::internal {

class GitReaders {
 public:
  using Hold = std::shared_ptr<const void>;

  // Registers a process that is about to start. The caller keeps the hold until the process has ended.
  Hold Enter();

  // Notes that no process that enters from now on needs these packs.
  void Retire(std::vector<std::string> packs);
  // Returns the retired packs that no process can need any more, and forgets them.
  std::vector<std::string> TakeUnused();
  // Returns whether there are retired packs, and whether a process may still read the oldest ones.
  ReplacedPacks DescribeRetired() const;

 private:
  struct Retired {
    // The hold of the processes that entered between the previous Retire() and this one.
    std::weak_ptr<const void> readers;
    std::vector<std::string> packs;
  };

  mutable Mutex mutex_;  // Guards what follows.
  Hold current_ = std::make_shared<int>(0);
  std::deque<Retired> retired_;  // The oldest element is first.
};

}  // namespace quorate::objects::internal
