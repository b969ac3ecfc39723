#include "service/events/feed_webhooks.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "access/ownership.h"
#include "base/catch_exceptions.h"
#include "base/digest.h"
#include "cluster/meta/event_feed.h"
#include "hooks/refusal.h"
#include "proto/webhook.pb.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::service {
namespace {

constexpr std::string_view kFeedDeliveryKeys = "events/webhook/";

std::string DigestOfWebhook(const access::Webhook& webhook) {
  return std::string(Sha256(access::Encode(webhook)).view().substr(0, 8));
}

Status WriteFeedDelivery(txn::TransactionManager& meta, const std::string& name,
                         const access::Webhook& webhook, const FeedDelivery& delivery) {
  proto::FeedDelivery record;
  record.set_delivered(delivery.delivered);
  record.set_attempts(delivery.attempts);
  record.set_failed_unix(delivery.failed_unix);
  record.set_next_unix(delivery.next_unix);
  record.set_reason(delivery.reason);
  record.set_webhook_digest(DigestOfWebhook(webhook));
  return txn::StatusOf(txn::RunTransaction(meta, {}, [&](txn::Transaction& transaction) {
    return transaction.StageKey(std::string(kFeedDeliveryKeys) + name, std::nullopt,
                                record.SerializeAsString());
  }));
}

// The owner may have added it with a token for no more than its scope. A webhook without an owner was added through
// the socket, or before the first user.
RequestContext ReaderOfWebhook(const access::Webhook& webhook) {
  const std::optional<std::string> owner = access::FindPresentOwner(webhook.owner);
  return {.caller = {.user = owner.value_or(""),
                     .scope = owner ? webhook.scope : std::string(access::kEverything),
                     .unrestricted = !owner,
                     .on_socket = !owner}};
}

}  // namespace

// A later subscription begins after every position of an earlier one of the same name.
Result<FeedDelivery> ReadFeedDelivery(const txn::Snapshot& meta, const std::string& name,
                                      const access::Webhook& webhook) {
  proto::FeedDelivery record;
  if (!record.ParseFromString(
          QUORATE_TRY(meta.FindKey(std::string(kFeedDeliveryKeys) + name)).value_or(""))) {
    return Error(Code::kCorruption, "the position of a webhook in the feed cannot be read");
  }
  FeedDelivery delivery{.delivered = std::max(record.delivered(), webhook.feed_after)};
  if (record.webhook_digest() == DigestOfWebhook(webhook)) {  // Any change ends a pause.
    delivery.attempts = record.attempts();
    delivery.failed_unix = record.failed_unix();
    delivery.next_unix = record.next_unix();
    delivery.reason = record.reason();
  }
  return delivery;
}

FeedWebhooks::FeedWebhooks(hooks::WebhooksOptions options, const hooks::Webhooks::Deps& deps)
    : options_(std::move(options)),
      deps_(deps),
      sender_(options_.allowed, deps.clock, deps.metrics, deps.send),
      tasks_(deps.node.TasksOn(deps.pool)) {
  tasks_.Add("send_feed", {.period = std::chrono::seconds(1), .at_rest = std::chrono::seconds(30)},
             [this] { return Poll(); });
}

void FeedWebhooks::Stop() {
  stopping_ = true;
  tasks_.Stop();
  const MutexLock lock(mutex_);
  while (busy_ > 0) {
    ended_.Wait(mutex_);
  }
}

Status FeedWebhooks::Poll() {
  if (!deps_.node.meta().status().leading) {
    return Ok();
  }
  if (const std::uint64_t changes = deps_.node.access().hook_changes(); known_changes_ != changes) {
    QUORATE_TRY(UpdateSubscribers());
    known_changes_ = changes;
  }
  const MutexLock lock(mutex_);
  StartDue();
  return Ok();
}

// Also removes the positions of former subscribers. The table is at least as new as the snapshot.
Status FeedWebhooks::UpdateSubscribers() {
  const txn::Snapshot meta = QUORATE_TRY(deps_.node.meta().LocalSnapshot());
  std::map<std::string, access::Webhook> webhooks = deps_.node.access().Webhooks();
  std::erase_if(webhooks, [](const auto& named) { return named.second.feed_after.empty(); });
  std::vector<std::string> obsolete;
  QUORATE_TRY(meta.ForEachKey(kFeedDeliveryKeys, [&](std::string_view key, std::string_view) {
    if (!webhooks.contains(std::string(key.substr(kFeedDeliveryKeys.size())))) {
      obsolete.emplace_back(key);
    }
    return true;
  }));
  for (const std::string& key : obsolete) {
    QUORATE_TRY(txn::RunTransaction(deps_.node.meta(), {}, [&key](txn::Transaction& transaction) {
      return transaction.StageKey(key, std::nullopt, std::nullopt);
    }));
  }
  const MutexLock lock(mutex_);
  std::map<std::string, Subscriber> former = std::exchange(subscribers_, {});
  for (auto& [name, webhook] : webhooks) {
    if (!access::AwaitsAdoption(webhook)) {
      subscribers_[name] = {.webhook = std::move(webhook), .is_busy = former[name].is_busy};
    }
  }
  return Ok();
}

// Subscribers take turns, because there may be more of them than threads.
void FeedWebhooks::StartDue() {
  const Lsn applied = deps_.node.meta().status().applied;
  const std::int64_t now = Now();
  auto next = subscribers_.upper_bound(last_started_);
  for (std::size_t left = subscribers_.size(); left > 0 && busy_ < kThreads - 1 && !stopping_;
       --left, ++next) {
    next = next == subscribers_.end() ? subscribers_.begin() : next;
    auto& [name, subscriber] = *next;
    tasks_.rest().DisturbIf(subscriber.due_unix > now && subscriber.due_unix < now + 60);
    const bool pauses =
        subscriber.due_unix > now && subscriber.due_unix <= now + hooks::kPauseSecondsMax;
    if (!subscriber.is_busy && subscriber.seen < applied && !pauses) {
      subscriber.is_busy = true;
      busy_ += 1;
      last_started_ = name;
      deps_.pool.Post([this, name, subscriber] { Serve(name, subscriber); });
    }
  }
}

void FeedWebhooks::Serve(const std::string& name, Subscriber subscriber) {
  constexpr std::int64_t kRetrySeconds = 5;
  if (const Status served = CatchExceptions([&] { return Deliver(name, subscriber); }); !served) {
    deps_.logger.Warn("cannot follow the feed of events",
                      {{"webhook", name}, {"reason", served.error().message()}});
    subscriber.due_unix = Now() + kRetrySeconds;
  }
  const MutexLock lock(mutex_);
  if (const auto found = subscribers_.find(name); found != subscribers_.end()) {
    if (access::Encode(found->second.webhook) == access::Encode(subscriber.webhook)) {
      found->second = std::move(subscriber);
    }
    found->second.is_busy = false;
  }
  busy_ -= 1;
  if (deps_.node.meta().status().leading) {
    StartDue();
  }
  ended_.NotifyAll();
}

Result<FeedPage> FeedWebhooks::ReadNext(const txn::Snapshot& meta, const access::Webhook& webhook,
                                        const std::string& after) const {
  constexpr std::size_t kEventsAtOnce = 100;
  if (const std::string start = QUORATE_TRY(cluster::FindStartOfFeed(meta)); after < start) {
    const access::Event missed{.type = "feed.missed",
                               .time_unix_micros = deps_.node.wall_clock().Now().count()};
    return FeedPage{.items = {{start, missed}}, .next = start, .has_more = true};
  }
  FeedPage page =
      QUORATE_TRY(ReadFeed(deps_.node.metadata(), meta, ReaderOfWebhook(webhook),
                           {.after = after, .scope = webhook.scope, .limit = kEventsAtOnce}));
  // As with pushes, a scope that is wider than a storage of GitLab does not reach into it.
  const access::AccessTable& table = deps_.node.access();
  std::erase_if(page.items, [&](const FeedItem& item) {
    return table.IsInStorage(item.event.scope) && !table.IsInStorage(webhook.scope);
  });
  return page;
}

Status FeedWebhooks::Deliver(const std::string& name, Subscriber& subscriber) {
  constexpr std::chrono::seconds kTurn(10);
  const access::Webhook& webhook = subscriber.webhook;
  const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(deps_.node.meta()));
  FeedDelivery delivery = QUORATE_TRY(ReadFeedDelivery(meta, name, webhook));
  // A pause that began under a clock that was ahead is over.
  subscriber.due_unix = delivery.failed_unix > Now() ? 0 : delivery.next_unix;
  if (subscriber.due_unix > Now()) {
    return Ok();
  }
  const std::string stored = delivery.delivered;
  const FeedPage page = QUORATE_TRY(ReadNext(meta, webhook, std::max(stored, subscriber.examined)));
  const std::chrono::nanoseconds deadline = deps_.clock.Monotonic() + kTurn;
  const std::uint64_t changes = deps_.node.access().hook_changes();
  const bool is_whole = std::ranges::all_of(page.items, [&](const FeedItem& item) {
    return deps_.clock.Monotonic() < deadline && changes == deps_.node.access().hook_changes() &&
           Send(name, webhook, item, delivery);
  });
  if (is_whole) {
    delivery = {.delivered = subscriber.examined = page.next};
    subscriber.seen = page.has_more ? Lsn{} : meta.lsn();
  }
  subscriber.due_unix = delivery.next_unix;
  // Events of other scopes cause no write, unless the next leader would think that it has missed some.
  const bool is_far_ahead = cluster::IsFarBehindInFeed(stored, delivery.delivered);
  return stopping_ || (page.items.empty() && !is_far_ahead)
             ? Ok()
             : WriteFeedDelivery(deps_.node.meta(), name, webhook, delivery);
}

// Returns false if the event must be sent again.
bool FeedWebhooks::Send(const std::string& name, const access::Webhook& webhook,
                        const FeedItem& item, FeedDelivery& delivery) {
  std::int64_t retry_after = 0;
  const Status sent = sender_.SendFeedEvent(
      webhook, name + " " + item.position,
      FeedItemJson(item).dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace),
      hooks::ProxyFor(webhook, options_.proxy, options_.allowed, deps_.node.access()), stopping_,
      retry_after);
  if (sent || (webhook.skips_refused && hooks::IsRefusal(sent.error()))) {
    delivery = {.delivered = item.position};
    return true;
  }
  delivery.failed_unix = Now();
  delivery.next_unix = delivery.failed_unix + hooks::PauseAfter(delivery.attempts, retry_after,
                                                                std::hash<std::string>()(name));
  delivery.attempts += 1;
  delivery.reason = sent.error().message();
  deps_.logger.Warn("event not delivered", {{"webhook", name},
                                            {"position", item.position},
                                            {"attempts", delivery.attempts},
                                            {"reason", delivery.reason}});
  return false;
}

}  // namespace quorate::service
