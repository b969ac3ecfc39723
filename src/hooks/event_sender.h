// EventSender makes the event for one reference and sends it to a webhook.
//
// Safe from any thread. Calls block.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "access/records.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/metrics.h"
#include "hooks/allowed_hosts.h"
#include "hooks/delivery.h"
#include "hooks/push_event.h"

namespace quorate::hooks {

class EventSender {
 public:
  // `clock` and `metrics` outlive it.
  EventSender(AllowedHosts allowed, const env::Clock& clock, env::Metrics& metrics,
              SendDelivery send = hooks::Send);

  struct Event {
    const std::string& webhook_name;
    const access::Webhook& webhook;
    const PushedRef& push;
    const FindObject& find;
    // An error of the disk may pass. So it fails a first attempt, and costs a later one only details.
    bool first_attempt = true;
    std::string proxy{};  // Delivery::proxy
  };
  // Ok: the receiver answered with 2xx. After another answer, `retry_after` has the seconds that it asked for.
  Status Send(const Event& event, const std::atomic<bool>& stopping, std::int64_t& retry_after);
  // The same for an event of the feed. `id` is the same in every attempt.
  Status SendFeedEvent(const access::Webhook& webhook, std::string_view id, std::string body,
                       std::string proxy, const std::atomic<bool>& stopping,
                       std::int64_t& retry_after);

 private:
  Result<http_client::Response> Post(const access::Webhook& webhook, Delivery delivery,
                                     const std::atomic<bool>& stopping);
  Result<std::string> Render(const Event& event, const EventLimits& limits);
  Result<http_client::Response> SendWithin(const EventLimits& limits, const Event& event,
                                           const std::atomic<bool>& stopping);

  const AllowedHosts allowed_;
  const SendDelivery send_;
  const env::Clock& clock_;
  env::Metrics& metrics_;

  Mutex mutex_;
  ConditionVariable rendered_;
  int rendering_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::hooks
