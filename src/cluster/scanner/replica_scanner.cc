#include "cluster/scanner/replica_scanner.h"

namespace quorate::cluster {
namespace {

// Each scan is charged a time. A step ends once it is charged kStepTime, and the next one begins that much later.
constexpr std::chrono::microseconds kStepTime = std::chrono::seconds(1);
constexpr std::chrono::microseconds kQuickScanTime(100);
// In a large store, reading the folders of a replica takes over a millisecond.
constexpr std::chrono::milliseconds kFolderScanTime(67);

}  // namespace

ReplicaScanner::Subscription ReplicaScanner::Subscribe(Feed feed, Offer offer) {
  const MutexLock lock(mutex_);
  subscribers_.push_back({.feed = feed, .offer = std::move(offer)});
  return subscribers_.size() - 1;
}

void ReplicaScanner::OnDeleted(std::function<void(PartitionId)> forget) {
  Subscribe(Feed::kPasses, [forget = std::move(forget)](const ScannedReplica& replica) {
    if (!replica.record && replica.partition != kMetaPartition) {
      forget(replica.partition);
    }
  });
}

void ReplicaScanner::RequestPass(Subscription subscription) {
  const MutexLock lock(mutex_);
  Subscriber& subscriber = subscribers_[subscription];
  BeginPass(subscriber);
  subscriber.requested_end = subscriber.pass_end;
}

void ReplicaScanner::RepeatPass(Subscription subscription, std::chrono::nanoseconds interval) {
  const MutexLock lock(mutex_);
  Subscriber& subscriber = subscribers_[subscription];
  if (rounds_[subscriber.is_slow()].place >= subscriber.pass_end &&
      (!subscriber.pass_begun || deps_.clock.Monotonic() - *subscriber.pass_begun >= interval)) {
    BeginPass(subscriber);
  }
}

bool ReplicaScanner::IsInPass(Subscription subscription) const {
  const MutexLock lock(mutex_);
  const Subscriber& subscriber = subscribers_[subscription];
  return rounds_[subscriber.is_slow()].place < subscriber.pass_end;
}

void ReplicaScanner::BeginPass(Subscriber& subscriber) {
  subscriber.pass_end = rounds_[subscriber.is_slow()].place;
  ++subscriber.pass_end.first;
  subscriber.pass_begun = deps_.clock.Monotonic();
}

bool ReplicaScanner::Step(Subscription subscription, bool hurries) {
  MutexLock lock(mutex_);
  const Subscriber& subscriber = subscribers_[subscription];
  const bool is_slow = subscriber.is_slow();
  Round& round = rounds_[is_slow];
  lock.Unlock();
  const MutexLock stepping(is_slow ? slow_step_ : quick_step_);
  if (!is_slow) {
    OfferChanges();
  }
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  lock.Lock();
  if (hurries ? round.place < subscriber.requested_end : now >= round.next_step) {
    lock.Unlock();
    std::chrono::microseconds charged(0);
    while (charged < kStepTime && OfferNext(is_slow, charged)) {
    }
    lock.Lock();
    round.next_step = now + std::min(charged, kStepTime);
  }
  return round.place >= subscriber.requested_end;
}

void ReplicaScanner::OfferChanges() {
  for (const PartitionId partition : deps_.changed.Take()) {
    const ScannedReplica replica = Read(partition);
    MutexLock lock(mutex_);
    const std::vector<const Offer*> offers = ListOffers([&replica](const Subscriber& one) {
      return one.feed == Feed::kPassesAndChanges || !replica.is_here();
    });
    lock.Unlock();
    for (const Offer* offer : offers) {
      (*offer)(replica);
    }
  }
}

// Advances the round by one repository, or to its next lap. Returns false if no pass is under way.
bool ReplicaScanner::OfferNext(bool is_slow, std::chrono::microseconds& charged) {
  MutexLock lock(mutex_);
  Place& place = rounds_[is_slow].place;
  const auto in_pass = [&](const Subscriber& one) {
    return one.is_slow() == is_slow && place < one.pass_end;
  };
  const std::vector<const Offer*> offers = ListOffers(in_pass);
  if (offers.empty()) {
    return false;
  }
  const std::vector<PartitionId> next = deps_.list_after(place.second, 1);
  place = next.empty() ? Place(place.first + 1, PartitionId{}) : Place(place.first, next.front());
  lock.Unlock();
  if (!next.empty()) {
    const ScannedReplica replica = Read(next.front());
    charged += is_slow && replica.is_here() ? kFolderScanTime : kQuickScanTime;
    for (const Offer* offer : offers) {
      (*offer)(replica);
    }
  }
  return true;
}

std::vector<const ReplicaScanner::Offer*> ReplicaScanner::ListOffers(
    const std::function<bool(const Subscriber&)>& wants) const {
  std::vector<const Offer*> offers;
  for (const Subscriber& subscriber : subscribers_) {
    if (wants(subscriber)) {
      offers.push_back(&subscriber.offer);
    }
  }
  return offers;
}

}  // namespace quorate::cluster
