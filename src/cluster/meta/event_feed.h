// EventFeed keeps the cluster's events in the meta partition, in the order of their commits. docs/formats/catalog.md#events.
//
// A change of the meta partition stages its events in its own transaction. A change of another
// partition is announced first, and concluded afterwards. If its node fails in between, Poll()
// publishes the announcement as an event with an unknown outcome.
//
// The feed records nothing before cluster version 7. Safe from any thread. Calls block.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "access/events.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/meta/cluster_version.h"
#include "env/logger.h"
#include "env/wall_clock.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

// Every key of the feed begins with this.
inline constexpr std::string_view kFeedKeys = "events/";
// The keys that follow this prefix are positions. Later events have greater ones.
inline constexpr std::string_view kEventKeys = "events/at/";
// Those keys name partitions, so a restore leaves them out.
inline constexpr std::string_view kHeldEventKeys = "events/held/";
inline constexpr std::size_t kEventsKept = 100'000;

bool IsFeedPosition(std::string_view text);
// Returns the part of a position that the events of one transaction share. As a position, it precedes them.
std::string_view EntryOf(std::string_view position);
// Returns whether `later` is of another era, or many entries ahead.
bool IsFarBehindInFeed(std::string_view position, std::string_view later);
// Returns a position that every later event follows, and no event of the snapshot.
Result<std::string> FindEndOfFeed(const txn::Snapshot& meta);
// Returns the position of the newest event that was removed, which precedes all others.
Result<std::string> FindStartOfFeed(const txn::Snapshot& meta);
// Visits the events that follow a position, until `visit` returns false.
using VisitEvent = std::function<bool(std::string_view position, access::Event event)>;
Status ForEachEventAfter(const txn::Snapshot& meta, std::string_view position,
                         const VisitEvent& visit);

// Logs an applied event if this node has recorded it.
void LogOwnEvent(const txn::KeyUpdate& update, NodeId self, env::Logger& logger);

class EventFeed {
 public:
  struct Deps {
    NodeId self;
    std::string cluster_id;
    txn::TransactionManager& meta;
    const ClusterVersion& version;
    const env::WallClock& clock;
  };
  explicit EventFeed(Deps deps) : deps_(std::move(deps)) {}

  bool is_on() const { return deps_.version.in_use() >= kVersionOfEventFeed; }

  // Adds an event to a transaction of the meta partition.
  Status Stage(txn::Transaction& transaction, access::Event event) const;
  // Commits an event alone.
  Status Publish(const access::Event& event) const;

  // A repository's held event waits until the repository becomes visible, or its deletion begins.
  // Any node may commit those steps. A new event replaces the held one, and nullopt removes it.
  Status StageHeld(txn::Transaction& transaction, PartitionId partition,
                   const std::optional<access::Event>& event) const;
  Status Hold(PartitionId partition, const std::optional<access::Event>& event) const;
  // Removes the held event, and returns it.
  Result<std::optional<access::Event>> TakeHeld(txn::Transaction& transaction,
                                                PartitionId partition) const;

  enum class Outcome : std::uint8_t { kNothingDone, kCommitted, kUnknown };
  // Runs a change of another partition, and records `event` unless nothing was done. Fails, without
  // running the change, if it cannot announce it.
  Status RecordAround(access::Event event, const std::function<Outcome()>& change);

  // Publishes abandoned announcements. On the leader it also removes the events before the newest `kept`.
  Status Poll(std::size_t kept = kEventsKept);

 private:
  Result<std::string> StageEra(txn::Transaction& transaction) const;
  Status Commit(const std::function<Status(txn::Transaction&)>& stage) const;
  bool IsAbandoned(const std::string& key, const access::Event& event, bool leads) const;
  Status PublishAbandoned(const txn::Snapshot& meta, bool leads);
  Status Trim(const txn::Snapshot& meta, std::size_t kept);

  const Deps deps_;
  std::atomic<Lsn> trimmed_at_;
  mutable Mutex mutex_;
  // The keys of the announcements whose changes this process is running.
  std::set<std::string> running_ QUORATE_GUARDED_BY(mutex_);
};

template <class T>
EventFeed::Outcome OutcomeOfChange(const Result<T>& result) {
  if (result) {
    return EventFeed::Outcome::kCommitted;
  }
  return result.error().code() == Code::kOutcomeUnknown ? EventFeed::Outcome::kUnknown
                                                        : EventFeed::Outcome::kNothingDone;
}

}  // namespace quorate::cluster
