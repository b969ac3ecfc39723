// FeedWebhooks sends the feed of events to the webhooks that subscribe to it.
//
// It runs on the leader of the meta partition. A webhook gets the events of its scope that its owner
// may read, in their order and at least once. Its position is a key of the meta partition, so the next
// leader and a restored cluster continue there. A receiver that fails delays only its own events.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "access/records.h"
#include "base/mutex.h"
#include "cluster/common/periodic_tasks.h"
#include "cluster/node.h"
#include "hooks/event_sender.h"
#include "hooks/webhooks.h"
#include "service/events/read_events.h"

namespace quorate::service {

struct FeedDelivery {
  std::string delivered{};     // The position up to which no event waits.
  std::uint32_t attempts = 0;  // Failed ones for the next event.
  std::int64_t failed_unix = 0;
  std::int64_t next_unix = 0;
  std::string reason{};
};

// REQUIRES: the webhook subscribes to the feed. Blocks.
Result<FeedDelivery> ReadFeedDelivery(const txn::Snapshot& meta, const std::string& name,
                                      const access::Webhook& webhook);

class FeedWebhooks {
 public:
  // The threads that it takes from the pool at most.
  static constexpr int kThreads = 9;

  FeedWebhooks(hooks::WebhooksOptions options, const hooks::Webhooks::Deps& deps);

  void Start() { tasks_.Start(); }
  // Ends the deliveries that are under way. Blocks. It must precede the destructor.
  void Stop();

 private:
  // What this leader knows of a subscriber.
  struct Subscriber {
    access::Webhook webhook;
    bool is_busy = false;
    Lsn seen{};              // The webhook has all events up to this entry.
    std::string examined{};  // It may be beyond the stored position.
    std::int64_t due_unix = 0;
  };

  Status Poll();
  Status UpdateSubscribers();
  void StartDue() QUORATE_REQUIRES(mutex_);
  void Serve(const std::string& name, Subscriber subscriber);
  Status Deliver(const std::string& name, Subscriber& subscriber);
  Result<FeedPage> ReadNext(const txn::Snapshot& meta, const access::Webhook& webhook,
                            const std::string& after) const;
  bool Send(const std::string& name, const access::Webhook& webhook, const FeedItem& item,
            FeedDelivery& delivery);
  std::int64_t Now() const { return deps_.node.wall_clock().NowSeconds(); }

  const hooks::WebhooksOptions options_;
  const hooks::Webhooks::Deps deps_;
  hooks::EventSender sender_;
  std::atomic<bool> stopping_ = false;
  std::optional<std::uint64_t> known_changes_;  // AccessTable::hook_changes(). Only Poll() uses it.

  Mutex mutex_;
  ConditionVariable ended_;
  std::map<std::string, Subscriber> subscribers_ QUORATE_GUARDED_BY(mutex_);
  std::string last_started_ QUORATE_GUARDED_BY(mutex_);
  int busy_ QUORATE_GUARDED_BY(mutex_) = 0;
  cluster::PeriodicTasks tasks_;
};

}  // namespace quorate::service
