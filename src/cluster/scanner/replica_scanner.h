// ReplicaScanner reads the stored replicas of this node, and offers each to all subscribers that want it. It opens no replica.
//
// A subscriber can ask for a *pass*, which offers it every repository of the catalog once. Passes go round the partition
// ids, and a new one joins at the present position, so that passes which overlap share their reads. Subscribers that read
// folders have a slower round of their own, and the status never waits for that round. Without a pass or a change, the scanner
// reads nothing.
//
// Safe from any thread. The scanner has no thread of its own: offers run inside Continue() and CatchUp(), which block.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/meta/catalog_record.h"
#include "consensus/conf_state.h"
#include "env/clock.h"
#include "log/log_store.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

// Holds the data of the catalog and the store about one repository. The results are kNotFound if
// this node has no replica.
struct ScannedReplica {
  // A replica whose records cannot be read counts as present.
  bool is_here() const { return member || member.error().code() != Code::kNotFound; }
  bool is_ready() const { return record && record->state == CatalogRecord::State::kReady; }

  PartitionId partition;
  StorageId storage_id{};
  std::string name{};
  std::optional<CatalogRecord> record{};  // The record is empty once the deletion has begun.
  Result<log::Member> member = Error(Code::kNotFound, "the repository was deleted");
  Result<consensus::ConfState> members = member.error();
  Result<txn::Snapshot> snapshot = member.error();
};

// ChangedReplicas collects the repositories that the scanner has yet to offer because their record
// or members have changed, or their replica was opened or closed. It holds each repository once.
// Safe from any thread.
class ChangedReplicas {
 public:
  void Add(PartitionId partition) {
    const MutexLock lock(mutex_);
    changed_.insert(partition);
  }
  std::set<PartitionId> Take() {
    const MutexLock lock(mutex_);
    return std::exchange(changed_, {});
  }

 private:
  Mutex mutex_;
  std::set<PartitionId> changed_ QUORATE_GUARDED_BY(mutex_);
};

class ReplicaScanner {
 public:
  // The references outlive the scanner.
  struct Deps {
    const env::Clock& clock;
    ChangedReplicas& changed;
    std::function<std::vector<PartitionId>(PartitionId after, std::size_t count)> list_after;
    std::function<ScannedReplica(PartitionId)> read;
  };
  // With each feed, a subscriber is also offered a replica that has left this node.
  enum class Feed : std::uint8_t {
    kSlowPasses,  // The only feed whose subscribers may read folders.
    kPasses,
    kPassesAndChanges,
  };
  using Offer = std::function<void(const ScannedReplica&)>;
  using Subscription = std::size_t;

  explicit ReplicaScanner(Deps deps) : deps_(std::move(deps)) {}

  // `offer` must stay callable as long as anything calls the scanner.
  Subscription Subscribe(Feed feed, Offer offer);
  // Calls `forget` for each deleted repository, and again when its replica closes. Tables that are
  // keyed by partition use it to erase their entries.
  void OnDeleted(std::function<void(PartitionId)> forget);
  // Begins a pass, in place of one that is under way.
  void RequestPass(Subscription subscription);
  // Begins a pass if none is under way or has begun within `interval`. CatchUp() does not wait for it.
  void RepeatPass(Subscription subscription, std::chrono::nanoseconds interval);

  // Offers the changes and the next replicas of the subscriber's round. The pace does not depend on the number of callers.
  void Continue(Subscription subscription) { Step(subscription, /*hurries=*/false); }
  // Works like Continue(), but ignores the pace until the requested pass has ended. Returns whether
  // the pass has ended.
  bool CatchUp(Subscription subscription) { return Step(subscription, /*hurries=*/true); }
  bool IsInPass(Subscription subscription) const;

  ScannedReplica Read(PartitionId partition) const { return deps_.read(partition); }

 private:
  using Place = std::pair<std::uint64_t, PartitionId>;  // A lap, and a partition in it.
  struct Subscriber {
    bool is_slow() const { return feed == Feed::kSlowPasses; }

    Feed feed;
    Offer offer;
    Place pass_end{};
    Place requested_end{};  // The end of the last pass that RequestPass() has begun.
    std::optional<std::chrono::nanoseconds> pass_begun{};
  };
  struct Round {
    Place place{};
    std::chrono::nanoseconds next_step{0};
  };

  void BeginPass(Subscriber& subscriber) QUORATE_REQUIRES(mutex_);
  bool Step(Subscription subscription, bool hurries);
  void OfferChanges();
  bool OfferNext(bool is_slow, std::chrono::microseconds& charged);
  std::vector<const Offer*> ListOffers(const std::function<bool(const Subscriber&)>& wants) const
      QUORATE_REQUIRES(mutex_);

  const Deps deps_;
  // Each of these mutexes is held during a step of its round, so that an older reading is never
  // offered after a newer one.
  Mutex quick_step_;
  Mutex slow_step_;
  mutable Mutex mutex_;  // The mutex is never held during an offer.
  std::deque<Subscriber> subscribers_ QUORATE_GUARDED_BY(mutex_);
  std::array<Round, 2> rounds_ QUORATE_GUARDED_BY(mutex_);  // The index is is_slow().
};

}  // namespace quorate::cluster
