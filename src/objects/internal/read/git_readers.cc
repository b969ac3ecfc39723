#include "objects/internal/read/git_readers.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace quorate::objects::internal {

GitReaders::Hold GitReaders::Enter() {
  const MutexLock lock(mutex_);
  return current_;
}

void GitReaders::Retire(std::vector<std::string> packs) {
  const MutexLock lock(mutex_);
  const Hold before = std::exchange(current_, std::make_shared<int>(0));
  retired_.push_back({.readers = before, .packs = std::move(packs)});
}

ReplacedPacks GitReaders::DescribeRetired() const {
  const MutexLock lock(mutex_);
  if (retired_.empty()) {
    return ReplacedPacks::kNone;
  }
  return retired_.front().readers.expired() ? ReplacedPacks::kUnused : ReplacedPacks::kStillRead;
}

std::vector<std::string> GitReaders::TakeUnused() {
  const MutexLock lock(mutex_);
  std::vector<std::string> unused;
  // A reader that holds older packs may have newer ones open, too.
  while (!retired_.empty() && retired_.front().readers.expired()) {
    std::ranges::move(retired_.front().packs, std::back_inserter(unused));
    retired_.pop_front();
  }
  // One that came again and was retired once more waits for its later readers.
  for (const Retired& waiting : retired_) {
    std::erase_if(unused, [&waiting](const std::string& pack) {
      return std::ranges::contains(waiting.packs, pack);
    });
  }
  return unused;
}

}  // namespace quorate::objects::internal
