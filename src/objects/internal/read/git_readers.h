// GitReaders: the git processes that read the store.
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

  // A process is about to start; the hold is kept until it has ended.
  Hold Enter();

  // No process that enters from now on needs these packs.
  void Retire(std::vector<std::string> packs);
  // The retired packs that no process can need any more, each once.
  std::vector<std::string> TakeUnused();
  // Of the oldest ones.
  ReplacedPacks DescribeRetired() const;

 private:
  struct Retired {
    std::weak_ptr<const void>
        readers;  // Those that entered since the packs before these were retired.
    std::vector<std::string> packs;
  };

  mutable Mutex mutex_;  // Guards what follows.
  Hold current_ = std::make_shared<int>(0);
  std::deque<Retired> retired_;  // Oldest first.
};

}  // namespace quorate::objects::internal
