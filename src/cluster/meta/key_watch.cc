#include "cluster/meta/key_watch.h"

#include <algorithm>

namespace quorate::cluster {
namespace {

std::size_t BytesOfUpdate(const txn::KeyUpdate& update) {
  return sizeof(update) + update.key.size() + (update.value ? update.value->size() : 0) +
         (update.before ? update.before->size() : 0);
}

}  // namespace

void AddDifference(KeyDifferences& differences, const std::string& key, KeyDifference later) {
  const auto found =
      differences.try_emplace(key, KeyDifference{.before = std::move(later.before)}).first;
  found->second.after = std::move(later.after);
  if (found->second.before == found->second.after) {
    differences.erase(found);
  }
}

std::optional<KeyDifferences> KeyWatch::AdvanceTo(Lsn lsn) {
  const MutexLock lock(mutex_);
  const bool is_known = read_ && missed_ <= *read_ && *read_ <= lsn;
  read_ = lsn;
  missed_ = std::max(missed_, lsn);
  KeyDifferences differences;
  // Updates arrive before snapshots have them, so later ones stay.
  for (; !updates_.empty() && updates_.front().first <= lsn; updates_.pop_front()) {
    txn::KeyUpdate& update = updates_.front().second;
    bytes_ -= BytesOfUpdate(update);
    AddDifference(differences, update.key,
                  {.before = std::move(update.before), .after = std::move(update.value)});
  }
  return is_known ? std::optional(std::move(differences)) : std::nullopt;
}

void KeyWatch::Add(Lsn lsn, const std::vector<txn::KeyUpdate>& updates) {
  const MutexLock lock(mutex_);
  for (const txn::KeyUpdate& update : updates) {
    if (filter_(update.key)) {
      bytes_ += BytesOfUpdate(update);
      updates_.emplace_back(lsn, update);
    }
  }
  if (bytes_ > kBytesMax) {
    updates_.clear();
    bytes_ = 0;
    missed_ = lsn;
  }
}

std::shared_ptr<KeyWatch> KeyWatches::Watch(KeyWatch::Filter filter) {
  const MutexLock lock(mutex_);
  std::erase_if(watches_, [](const auto& watch) { return watch.expired(); });
  auto watch = std::make_shared<KeyWatch>(filter, newest_);
  watches_.push_back(watch);
  return watch;
}

void KeyWatches::OnKeys(Lsn lsn, const std::vector<txn::KeyUpdate>& updates) {
  const MutexLock lock(mutex_);
  if (lsn <= newest_) {
    return;  // Entries come again after a failed write.
  }
  newest_ = lsn;
  for (const std::weak_ptr<KeyWatch>& weak : watches_) {
    if (const std::shared_ptr<KeyWatch> watch = weak.lock()) {
      watch->Add(lsn, updates);
    }
  }
}

}  // namespace quorate::cluster
